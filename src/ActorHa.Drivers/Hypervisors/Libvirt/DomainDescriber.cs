using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>Has <see cref="DomainDefinitionManager"/> work with the daemon, one call at a time, and limits the wait for it.</summary>
internal sealed class DomainDescriber(LibvirtContext libvirt)
{
    private readonly SingleFlightWorker<IReadOnlyList<VmDescription>> _look = new(() => libvirt.Client.Ask(libvirt.Definitions.Look));
    private SingleFlightWorker<bool>? _autostarter;
    private volatile IReadOnlyList<VmName> _autostart = [];

    internal async Task<IReadOnlyList<VmDescription>> DescribeAsync(CancellationToken cancel)
    {
        if (libvirt.Definitions.IsIdle) return [];
        try
        {
            // The timeout is long: no start waits for this call, and libvirt's first probe of a QEMU binary takes seconds.
            return await _look.RunAsync().WaitAsync(libvirt.Options.CallTimeout * 4, cancel);
        }
        catch (TimeoutException)
        {
            return libvirt.Definitions.DescribeAll(LibvirtClient.NoAnswerMessage, isDaemonHung: true);
        }
        catch (IOException e)
        {
            return libvirt.Definitions.DescribeAll(e.Message, isDaemonHung: false);
        }
    }

    internal async Task<string?> GiveBackAsync(IReadOnlyList<VmName> autostart, CancellationToken cancel)
    {
        if (!libvirt.Definitions.IsIdle) await _look.RunAsync().WaitAsync(libvirt.Options.CallTimeout * 4, cancel);
        if (libvirt.Definitions.Taken is { Count: > 0 } left)
            return $"libvirt has not taken back the definition of {string.Join(", ", left)} yet";
        if (autostart.Count == 0) return null;
        _autostart = autostart;
        _autostarter ??= new(() => libvirt.Client.Ask(connection => libvirt.Definitions.RestoreAutostart(connection, _autostart)));
        var isDone = await _autostarter.RunAsync().WaitAsync(libvirt.Options.CallTimeout * 4, cancel);
        return isDone ? null : "autostart is not turned on without quorum";
    }
}
