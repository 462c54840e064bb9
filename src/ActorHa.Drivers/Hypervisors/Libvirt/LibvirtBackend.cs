using System.Collections.Concurrent;
using System.Globalization;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Migration;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Storage;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// The backend for libvirt, which starts domains from the cluster's definitions. A persistent definition exists only on the VM's own host,
/// and only if the hook guards it. This class knows which domains are the cluster's, and passes the work on to its parts.
/// </summary>
internal sealed class LibvirtBackend : IHypervisorBackend
{
    private readonly LibvirtContext _libvirt;
    private readonly DomainFileInventory _files;
    private readonly DomainDescriber _describer;
    private readonly DomainGuestChecks _checks;

    /// <summary>Every VM that has had this driver since the agent started.</summary>
    private readonly ConcurrentDictionary<VmName, bool> _ours = new();

    // Begin sets these.
    private IVmProcessMonitor _processes = null!;
    private DomainLifecycle _lifecycle = null!;
    private DomainOperations _operations = null!;

    /// <param name="options">The libvirt driver's settings.</param>
    /// <param name="host">This host's name.</param>
    /// <param name="runtimeDirectory">Where this host's VMs have their folders.</param>
    internal LibvirtBackend(LibvirtOptions options, MemberName host, string runtimeDirectory)
    {
        _libvirt = new(options, host, runtimeDirectory, OnDomainEvent, (vm, news) => _processes.Publish(vm, news));
        _files = new(options, Driver);
        _describer = new(_libvirt);
        _checks = new(options, _libvirt.Client);
    }

    /// <inheritdoc/>
    public string Driver => LibvirtContext.Driver;

    /// <inheritdoc/>
    public IMigrationBackend Migration => _libvirt.Migration;

    /// <summary>At each of its starts, the daemon gives this folder to the user that <c>qemu.conf</c> names.</summary>
    public uint? Account => RootSquashFileAccess.UserOf(_libvirt.Options.SaveDirectory);

    /// <inheritdoc/>
    public void Begin(IVmProcessMonitor processes)
    {
        _processes = processes;
        _lifecycle = new(_libvirt, processes);
        _operations = new(_libvirt, _lifecycle);
    }

    /// <inheritdoc/>
    public void Know(ManagedGuests managed)
    {
        var definitions = managed.Definitions;
        _libvirt.Ids.KnowNames(managed.Names);
        // No VM is removed here: one that has left the cluster may still be running, and have to be stopped.
        foreach (var vm in definitions.Keys) _ours[vm] = true;
        _libvirt.Ids.Know(definitions);
        _libvirt.Tracker.Know(definitions);
        _libvirt.Definitions.Know(definitions);
    }

    /// <inheritdoc/>
    public void KnowGivenBack(IReadOnlyDictionary<VmName, GivenBackVm> givenBack)
    {
        _libvirt.Ids.KnowReleased(givenBack.Where(vm => vm.Value.Release is not null).Select(vm => vm.Key));
        _libvirt.Definitions.Know(givenBack);
    }

    /// <inheritdoc/>
    public void KnowPlaces(IReadOnlyDictionary<VmName, VmPlace> places)
    {
        _operations.Know(places);
        if (_libvirt.Definitions.Know(places)) _ = DescribeAsync(CancellationToken.None);
    }

    /// <inheritdoc/>
    public void Confirm(bool isCurrent) => _libvirt.Definitions.Confirm(isCurrent);

    /// <inheritdoc/>
    public IReadOnlyList<HostGuest> ListGuests() =>
        [.. _files.List(_libvirt.Definitions.Vms).Select(guest => VmOf(guest) is null ? guest : guest with { CopyOf = null })];

    /// <inheritdoc/>
    public VmName? VmOf(HostGuest guest)
    {
        var byUuid = Guid.TryParse(guest.Identity, out var uuid) ? _libvirt.Ids.VmOf(uuid) : null;
        var named = new VmName(guest.Id);
        if (!_libvirt.Definitions.Vms.ContainsKey(named)) return byUuid;
        return byUuid is null && _libvirt.Namesakes.Exists(named) ? null : named;
    }

    /// <inheritdoc/>
    public bool IsOtherGuest(VmProcess process) => _libvirt.Namesakes.IsOther(process);

    /// <inheritdoc/>
    public bool IsOtherGuest(VmName vm, HookCall hook) => _libvirt.Namesakes.IsOther(vm, LibvirtDomain.Read(hook.Definition, out _));

    /// <inheritdoc/>
    public VmProcess? Claim(VmProcess process, IReadOnlyList<string> arguments)
    {
        // libvirt gives its QEMU monitor this ID in every process.
        foreach (var argument in arguments)
            if (argument.StartsWith("socket,id=charmonitor,", StringComparison.Ordinal))
                return _libvirt.Ids.Claim(process, arguments) with { Driver = Driver };
        return null;
    }

    /// <inheritdoc/>
    public VmName? OwnerOf(int pid)
    {
        if (!Directory.Exists(_libvirt.Options.RuntimeDirectory)) return null;
        var number = pid.ToString(CultureInfo.InvariantCulture);
        foreach (var file in Directory.EnumerateFiles(_libvirt.Options.RuntimeDirectory, "*.pid"))
            if (ProcessTable.ReadFile(file) is { } text && System.Text.Encoding.UTF8.GetString(text).Trim() == number)
                return _libvirt.Ids.VmOf(Path.GetFileNameWithoutExtension(file)) is var vm && !_libvirt.Namesakes.Exists(vm) ? vm : null;
        return null;
    }

    /// <inheritdoc/>
    public Task RefreshAsync(VmProcess process)
    {
        NoteRun(process);
        return _libvirt.Tracker.RefreshAsync(process);
    }

    /// <inheritdoc/>
    public void OnScanned(VmProcess process)
    {
        NoteRun(process);
        _libvirt.Tracker.Poll(process);
    }

    private void NoteRun(VmProcess process)
    {
        if (_ours.ContainsKey(process.Vm)) _libvirt.Migrated.NoteRun(process.Vm, process.Id ?? process.Vm.Value);
    }

    /// <inheritdoc/>
    public Task<StartAnswer> StartAsync(StartOrder order, CancellationToken cancelStart)
    {
        _ours[order.Vm] = true;
        return _lifecycle.StartAsync(order, cancelStart);
    }

    /// <inheritdoc/>
    public async Task<string?> SettleAsync(VmName vm, CancellationToken cancel)
    {
        // Each driver's VM is settled with all backends: libvirt must not delay those of others.
        if (!_ours.ContainsKey(vm)) return null;
        return await _lifecycle.SettleAsync(vm, cancel);
    }

    /// <inheritdoc/>
    public Task<bool> PressPowerButtonAsync(WatchedVm vm, CancellationToken cancel) => _lifecycle.PressPowerButtonAsync(vm, cancel);

    /// <inheritdoc/>
    public Task<IReadOnlyDictionary<VmName, VmActivity>> ActivitiesAsync(TimeSpan readTimeout) => _operations.ActivitiesAsync(readTimeout);

    /// <inheritdoc/>
    public Task<HypervisorTask?> EndedByAsync(VmProcess process) => _operations.EndedByAsync(process);

    /// <inheritdoc/>
    public Task<string?> WhyEndedAsync(VmProcess process) => _operations.WhyEndedAsync(process);

    /// <inheritdoc/>
    public Task<MigrationExit> DepartureAsync(VmProcess process) => _operations.DepartureAsync(process);

    /// <inheritdoc/>
    public RequestStart Identify(VmName vm, HookCall hook) => _operations.Identify(vm, hook);

    /// <inheritdoc/>
    public Task<IReadOnlyList<VmDescription>> DescribeAsync(CancellationToken cancel) => _describer.DescribeAsync(cancel);

    /// <inheritdoc/>
    public Task<string?> GiveBackAsync(IReadOnlyList<VmName> autostart, CancellationToken cancel) =>
        _describer.GiveBackAsync(autostart, cancel);

    /// <inheritdoc/>
    public Task<ProbeAnswer> PingGuestAgentAsync(WatchedVm vm, TimeSpan timeout, CancellationToken cancel) =>
        _checks.PingGuestAgentAsync(vm, timeout, cancel);

    /// <inheritdoc/>
    public Task<bool> ResumeAfterIoErrorAsync(WatchedVm vm, CancellationToken cancel) => _checks.ResumeAfterIoErrorAsync(vm, cancel);

    /// <inheritdoc/>
    public VmStorageParts StorageOf(VmName vm, string definition) => _libvirt.Storage.StorageOf(vm, definition);

    /// <inheritdoc/>
    public void LocateDisks(VmName vm, string definition) => _libvirt.Storage.LocateDisks(vm, definition);

    /// <inheritdoc/>
    public LiveDisks? DisksOf(VmName vm) => _libvirt.Tracker.Of(vm)?.Disks;

    /// <inheritdoc/>
    public Task<bool> IsInertAsync(WatchedVm vm) => _libvirt.Migration.IsInertAsync(vm);

    /// <inheritdoc/>
    public bool HadAutostart(VmName vm) => _libvirt.Definitions.HadAutostart(vm);

    /// <inheritdoc/>
    public string? WhyNoStart(VmName vm, string definition) => _libvirt.Namesakes.Exists(vm)
        ? DomainNameConflicts.Obstacle(vm)
        : _libvirt.Client.Ask(connection => new LibvirtPreflight(_libvirt.Host).WhyNot(connection, vm, definition));

    /// <inheritdoc/>
    public IEnumerable<string> UncheckedNeedsOf(VmName vm, string definition) =>
    [
        .. UncheckedNeeds.Of(DomainXmlBuilder.Read(definition, vm, _libvirt.Host, Epoch.None)),
        .. UncheckedNeeds.OfImages(StorageOf(vm, definition).Paths, Account),
    ];

    /// <inheritdoc/>
    public string Lacks(VmName vm, string definition)
    {
        var needs = new HostPrerequisiteCheck { IsProvidedAtStart = _processes.IsProvidedAtStart };
        var (obstacle, isDaemonHung) = _libvirt.Definitions.ObstacleTo(vm);
        LibvirtConnection? connection = null;
        try
        {
            var domain = DomainXmlBuilder.Read(definition, vm, _libvirt.Host, Epoch.None);
            LibvirtConnection? Connect() => isDaemonHung ? null : connection ??= LibvirtConnection.Open(_libvirt.Options.Uri);
            new DomainPrerequisites(needs, Connect).Check(domain);
        }
        catch (Exception e) when (e is IOException or FormatException)
        {
            obstacle = e.Message;
        }
        finally
        {
            connection?.Dispose();
        }

        // libvirt's own refusal often has the same cause as what was found, in less clear words.
        return needs.AreMet && obstacle is not null ? $"a libvirt that can start it ({obstacle})" : needs.ToString();
    }

    /// <inheritdoc/>
    public string StartConditions(VmName vm, string definition) =>
        LibvirtPreflight.HostVersion(DomainXmlBuilder.Read(definition, vm, _libvirt.Host, Epoch.None));

    /// <summary>Handles a domain's event, on the thread of libvirt's event loop.</summary>
    private void OnDomainEvent(DomainEvent domainEvent)
    {
        var vm = _libvirt.Ids.VmOf(domainEvent.Domain);
        if (!_ours.ContainsKey(vm) || (domainEvent.Domain == vm.Value && _libvirt.Namesakes.Exists(vm))) return;
        if (domainEvent.Kind == DomainEventKind.Reset && _libvirt.Tracker.Of(vm)?.Resets.ShouldReport() == true)
            _processes.Publish(vm, GuestEvent.Reset(byGuest: domainEvent.Detail == 1));
        if (domainEvent.Kind == DomainEventKind.PowerButton
            && DomainStatus.Read(_libvirt.Options.RuntimeDirectory, domainEvent.Domain) is { IsRebooting: true })
            domainEvent = domainEvent with { Kind = DomainEventKind.Reset };
        if (domainEvent.Kind == DomainEventKind.IoError)
            _processes.Publish(vm, new(VmNoticeKind.IoError, $"I/O error on {domainEvent.Text}"));
        else _libvirt.Tracker.Changed(domainEvent.Domain);
        _libvirt.ExitReasons.OnEvent(vm, domainEvent);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _libvirt.Dispose();
        return ValueTask.CompletedTask;
    }
}
