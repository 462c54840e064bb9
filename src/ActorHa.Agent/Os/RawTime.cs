using System.Runtime.InteropServices;

namespace ActorHa.Agent.Os;

/// <summary>
/// Takes its timestamps from the kernel's CLOCK_MONOTONIC_RAW (clock_gettime(2)), whose speed no time daemon changes. Its timers are
/// .NET's own. They run on CLOCK_MONOTONIC, which a daemon may slew by up to 10 %.
/// </summary>
public sealed partial class RawTime : TimeProvider
{
    private const int MonotonicRaw = 4;

    private RawTime()
    {
    }

    /// <summary>This clock on Linux, and .NET's own on other systems.</summary>
    public static TimeProvider Instance { get; } = OperatingSystem.IsLinux() ? new RawTime() : System;

    /// <inheritdoc/>
    public override long TimestampFrequency => 1_000_000_000;

    /// <inheritdoc/>
    public override long GetTimestamp() => ClockGetTime(MonotonicRaw, out var at) == 0
        ? (at.Seconds * TimestampFrequency) + at.Nanoseconds
        : throw new InvalidOperationException("the kernel has no CLOCK_MONOTONIC_RAW");

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int ClockGetTime(int clock, out TimeSpec at);

    [StructLayout(LayoutKind.Sequential)]
    private struct TimeSpec
    {
        public long Seconds;
        public long Nanoseconds;
    }
}
