using System.Collections.Concurrent;
using System.ComponentModel;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>The part of a guest's QEMU arguments that depends on the host's QEMU and processor.</summary>
/// <param name="Machine">The machine type; null = QEMU's default.</param>
/// <param name="Accelerator"><c>kvm</c> or <c>tcg</c>.</param>
/// <param name="Cpu">The value of <c>-cpu</c>; null = QEMU's default.</param>
internal sealed record VirtualHardware(string? Machine, string Accelerator, string? Cpu)
{
    /// <summary>The arguments for a machine without a name, disks or network, which never runs.</summary>
    internal string[] Arguments =>
    [
        "-no-user-config", "-nodefaults", "-display", "none", "-S", "-m", "16", "-monitor", "stdio", "-accel", Accelerator,
        .. Machine is null ? [] : new[] { "-machine", Machine },
        .. Cpu is null ? [] : new[] { "-cpu", Cpu },
    ];
}

/// <summary>
/// Asks this host's QEMU whether it can create a guest's machine and processor. Each answer is kept until QEMU or <c>/dev/kvm</c> changes.
/// </summary>
/// <param name="program">The path of QEMU.</param>
/// <param name="kvmDevice">The path of <c>/dev/kvm</c>.</param>
internal sealed class QemuTrials(string program, string kvmDevice)
{
    private const int MaxAnswers = 1000, MaxErrorBytes = 64 << 10;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly ConcurrentDictionary<(string Version, VirtualHardware Hardware), Lazy<string?>> _answers = new();

    /// <summary>Changes whenever an answer may.</summary>
    internal string Version => FileVersions.Of(program, kvmDevice);

    /// <summary>Names what this host lacks; null if nothing, or if QEMU does not say. The first call for a hardware blocks.</summary>
    internal string? Ask(VirtualHardware hardware)
    {
        if (_answers.Count > MaxAnswers) _answers.Clear();
        return _answers.GetOrAdd((Version, hardware), _ => new(() => Try(hardware))).Value;
    }

    /// <summary>The answer to an earlier <see cref="Ask"/>, for callers that must not wait; null without one.</summary>
    internal string? Known(VirtualHardware hardware) =>
        _answers.GetValueOrDefault((Version, hardware)) is { IsValueCreated: true } answer ? answer.Value : null;

    private string? Try(VirtualHardware hardware) => RefusalOf(hardware) switch
    {
        null => null,
        { Lack: HostLack.MachineType } => $"the machine type {hardware.Machine} (its QEMU does not have it)",
        var refusal => $"{refusal.Noun} ({refusal.Words})",
    };

    private HostRefusal? RefusalOf(VirtualHardware hardware)
    {
        try
        {
            var runner = new ProcessRunner(Timeout) { Input = "quit\n", MaxErrorBytes = MaxErrorBytes };
            var run = runner.Run(ProcessRunner.Isolated(program, hardware.Arguments, []));
            return run.ExitCode is null or 0 ? null : HostRefusal.In(run.ReadErrors());
        }
        catch (Win32Exception)
        {
            // A QEMU that is not installed refuses no particular guest.
            return null;
        }
    }
}
