using System.Runtime.InteropServices;

namespace ActorHa.Drivers.Fencing;

/// <summary>
/// The kernel's CLOCK_BOOTTIME (clock_gettime(2)). Unlike .NET's clock (CLOCK_MONOTONIC), it keeps counting while the machine is suspended,
/// so a fencer that wakes up sees how old its power-off command is.
/// </summary>
internal sealed class BootClock : TimeProvider
{
    private const int Boottime = 7;

    /// <summary>This clock on Linux, and .NET's own on other systems.</summary>
    public static TimeProvider Instance { get; } = OperatingSystem.IsLinux() ? new BootClock() : System;

    public override long TimestampFrequency => 1_000_000_000;

    public override long GetTimestamp() => ClockGetTime(Boottime, out var at) == 0
        ? (at.Seconds * TimestampFrequency) + at.Nanoseconds
        : throw new InvalidOperationException("the kernel has no CLOCK_BOOTTIME");

    [DllImport("libc", EntryPoint = "clock_gettime")]
    private static extern int ClockGetTime(int clock, out TimeSpec at);

    [StructLayout(LayoutKind.Sequential)]
    private struct TimeSpec
    {
        public long Seconds;
        public long Nanoseconds;
    }
}
