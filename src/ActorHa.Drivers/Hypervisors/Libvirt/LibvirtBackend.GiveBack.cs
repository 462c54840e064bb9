using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

// Giving all domains back to libvirt.
internal sealed partial class LibvirtBackend
{
    private SingleFlightWorker<bool>? _autostarter;
    private volatile IReadOnlyList<VmName> _autostart = [];

    /// <inheritdoc/>
    public async Task<string?> GiveBackAsync(IReadOnlyList<VmName> autostart, CancellationToken cancel)
    {
        if (!_definitions.IsIdle) await _look.RunAsync().WaitAsync(_options.CallTimeout * 4, cancel);
        if (_definitions.Taken is { Count: > 0 } left) return $"libvirt has not taken back the definition of {string.Join(", ", left)} yet";
        if (autostart.Count == 0) return null;
        _autostart = autostart;
        _autostarter ??= new(() => _client.Ask(connection => _definitions.RestoreAutostart(connection, _autostart)));
        var isDone = await _autostarter.RunAsync().WaitAsync(_options.CallTimeout * 4, cancel);
        return isDone ? null : "autostart is not turned on without quorum";
    }

    /// <inheritdoc/>
    public void KnowGivenBack(IReadOnlyDictionary<VmName, GivenBackVm> givenBack)
    {
        _ids.KnowReleased(givenBack.Where(vm => vm.Value.Release is not null).Select(vm => vm.Key));
        _definitions.Know(givenBack);
    }

    /// <inheritdoc/>
    public bool HadAutostart(VmName vm) => _definitions.HadAutostart(vm);
}
