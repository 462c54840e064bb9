using System.Collections.Concurrent;
using System.ComponentModel;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Storage;
using ActorHa.Drivers.Storage.Zfs;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Proxmox.Replication;

/// <summary>Guests whose ZFS volumes Proxmox replicates. The node that has the configuration has the current data.</summary>
internal sealed class ProxmoxReplicator : IReplicatesDisks, IHoldsDisks
{
    private readonly ProxmoxContext _pve;
    private readonly ProxmoxMigrations _migrations;
    private readonly ReplicationPreconditions _checks;
    private readonly ReplicaTakeover _takeover;
    private readonly ZfsPools _zfs;
    private readonly ZfsCopier _copier;
    private readonly KeptZfsCopies _kept;
    private readonly ZfsHolds _holds;
    private readonly ReplicaVolumes _volumes;
    private readonly ReplicationStepWaiter _waits;
    private readonly ConcurrentDictionary<string, SingleFlightWorker<ReplicationFacts>> _replicaLooks = new();
    private readonly ConcurrentDictionary<string, Lock> _steps = new();

    /// <summary>The guests whose disks are being kept. That step can take hours, and holds them itself.</summary>
    private readonly ConcurrentDictionary<string, bool> _keeping = new();

    internal ProxmoxReplicator(ProxmoxContext pve, IProxmoxGuests guests, ProxmoxMigrations migrations)
    {
        _pve = pve;
        _migrations = migrations;
        _zfs = new(new StorageSystem(), pve.Options.Zfs);
        _copier = new(_zfs, pve.ZfsCopyLock, pve.Log);
        _kept = new(_zfs, _copier, pve.Self, pve.Log);
        _holds = new(pve.Files, _zfs, pve.Self, pve.Log);
        _volumes = new(_zfs, _kept, pve.Self);
        _waits = new(pve.Options);
        _checks = new(pve, guests, _waits);
        _takeover = new(pve, _zfs, _holds, _waits, _checks);
    }

    /// <inheritdoc/>
    public async Task<ReplicationFacts> LookAtReplicationAsync(VmName vm, VmDefinition definition, CancellationToken cancel)
    {
        try
        {
            return await _replicaLooks.GetOrAdd(definition.Text, id => new(() => FactsOf(id))).RunAsync()
                .WaitAsync(_pve.Options.CallTimeout, cancel);
        }
        catch (Exception e) when (e is TimeoutException or UnauthorizedAccessException)
        {
            throw new IOException(e is TimeoutException ? HostStorage.NoAnswerMessage : e.Message, e);
        }
    }

    /// <inheritdoc/>
    public Task<ReplicationAnswer> ReplicateAsync(VmName vm, ReplicationOrder order, CancellationToken cancel) => HostStorage.OnThread(() =>
    {
        try
        {
            lock (_steps.GetOrAdd(order.Definition, _ => new())) return Execute(order.Definition, order.Step, cancel);
        }
        catch (Exception e)
            when (e is IOException or UnauthorizedAccessException or Win32Exception or TimeoutException or OperationCanceledException)
        {
            return new ReplicationAnswer(PlainText.Short(e.Message, 400));
        }
        finally
        {
            _zfs.Forget();
        }
    });

    /// <inheritdoc/>
    public Task HoldDisksAsync(VmDefinition definition, CancellationToken cancel) => OnThreadAsync(() =>
    {
        var step = _steps.GetOrAdd(definition.Text, _ => new());
        while (!step.TryEnter(TimeSpan.FromSeconds(1)))
            if (_keeping.ContainsKey(definition.Text)) return;
        try
        {
            _holds.Hold(_pve.ReplicationOf(definition.Text));
        }
        finally
        {
            step.Exit();
        }
    }, cancel);

    /// <inheritdoc/>
    public Task EndHoldsAsync(Func<string, bool> isNeeded, CancellationToken cancel) => OnThreadAsync(() =>
    {
        // A host without Proxmox has no holds.
        if (!Directory.Exists(_pve.Options.Directory)) return;
        _holds.EndUnless(isNeeded);
        _copier.RemoveLeftovers(_pve.Files.ZfsPoolsOf(_pve.Self).Select(_zfs.FindIfWorking).OfType<ZfsPool>());
    }, cancel);

    private static async Task OnThreadAsync(Action work, CancellationToken cancel)
    {
        try
        {
            await HostStorage.OnThread(() =>
            {
                work();
                return true;
            }).WaitAsync(cancel);
        }
        catch (UnauthorizedAccessException e)
        {
            throw new IOException(e.Message, e);
        }
    }

    private ReplicationFacts FactsOf(string id)
    {
        var isCurrent = _pve.Describer.AreFilesCurrent;
        var vm = _pve.ReplicationOf(id);
        _pve.Network.Seen(id, isHere: vm.File.Node == _pve.Self);
        return new ReplicationFacts
        {
            HasLocalDisks = vm.HasLocalDisks,
            HasSharedDisks = vm.HasSharedDisks,
            Unreplicated = vm.Unreplicated,
            Immovable = vm.Immovable,
            Jobs = _pve.Jobs.Of(vm),
            Snapshot = vm.CommonSnapshot(_zfs),
            LacksDisk = vm.Disks.Exists(disk => disk.In(_zfs) is null),
            Kept = _kept.Of(vm),
            LacksRoomForCopy = _kept.LacksRoomForCopy(vm),
            Volumes = _volumes.Of(vm),
            // The configuration may have moved while zfs was running.
            Home = isCurrent && _pve.Files.Find(id)?.Node == vm.File.Node ? vm.File.Node : null,
        };
    }

    private ReplicationAnswer Execute(string id, ReplicationStep step, CancellationToken cancel)
    {
        _waits.AwaitChanges(id, cancel);
        _zfs.Forget();
        if (step.Action == ReplicationAction.TakeOver) return _takeover.TakeOver(id, step, cancel);
        // A failure must not be reported while an earlier agent's migration can still succeed.
        while (step.Action == ReplicationAction.Migrate && _pve.Tasks.IsMigratingAsync(id).GetAwaiter().GetResult())
            Task.Delay(ProxmoxMigrations.ProgressEvery, cancel).GetAwaiter().GetResult();

        var vm = _checks.CurrentReplicationOf(id, cancel);
        var jobs = vm.Jobs.FindAll(job => step.Jobs.Contains(job.Id));
        switch (step.Action)
        {
            case ReplicationAction.Migrate when step.Peer is { } target:
                return new(vm.File.Node == target ? null : MigrateStopped(vm, target, cancel));
            case ReplicationAction.Send when step.Peer is { } target:
                return Send(vm, target);
            case ReplicationAction.Keep:
                return Keep(vm, step, cancel);
            case ReplicationAction.Discard:
                _kept.Discard(vm, step.Copy);
                return ReplicationAnswer.Done;
            case ReplicationAction.DisableJobs:
                return new(_pve.Jobs.Disable(jobs));
            case ReplicationAction.EnableJobs:
                return new(vm.WhyNotOn(_pve.Self) ?? _pve.Jobs.Enable(vm, jobs));
            default:
                return new($"the step {step.Action} is incomplete or unknown");
        }
    }

    /// <summary>See <see cref="ReplicationAction.Keep"/>.</summary>
    private ReplicationAnswer Keep(ReplicatedVm vm, ReplicationStep step, CancellationToken cancel)
    {
        _checks.MustBeStopped(vm.Id);
        try
        {
            _keeping[vm.Id] = true;
            var answer = _kept.Keep(vm, step, () => _holds.HoldUnlessHeld(vm), cancel);
            // The hold of a disk that has kept its name would make the job fail.
            if (answer.Failure is null) _holds.End(vm);
            return answer;
        }
        catch (OperationCanceledException)
        {
            return new("the copying was stopped, because these disks may be needed");
        }
        finally
        {
            _keeping.TryRemove(vm.Id, out _);
        }
    }

    /// <summary>See <see cref="ReplicationAction.Migrate"/>. Returns null, or why the VM is not on the target.</summary>
    private string? MigrateStopped(ReplicatedVm vm, MemberName target, CancellationToken cancel)
    {
        _checks.MustBeStopped(vm.Id);
        if (vm.WhyNotOn(_pve.Self) is { } elsewhere) return elsewhere;
        if (_pve.Starter.WhyNever(vm.Id, vm.File) is { } never) return never;
        // Without a job, Proxmox would copy the disks and then destroy them here.
        if (vm.WhyNotMigrate(target) is not null) return vm.Unreplicated ?? $"no replication job leads to {target}";
        if (_pve.Locks.AwaitIdle(vm.Id, vm.File, cancel) is { } busy) return busy.Why;
        var end = _migrations.MigrateAsync(vm, target, [], cancel).GetAwaiter().GetResult();
        if (_pve.Files.Find(vm.Id)?.Node == target) return null;
        return $"{_pve.Files.Kind.Program} migrate: {_pve.Commands.MigrationLogOf(vm.Id).Error ?? end.LastOutput}";
    }

    /// <summary>See <see cref="ReplicationAction.Send"/>.</summary>
    private ReplicationAnswer Send(ReplicatedVm vm, MemberName target)
    {
        _checks.MustBeStopped(vm.Id);
        var before = vm.CommonSnapshot(_zfs);
        if ((vm.WhyNotOn(_pve.Self) ?? vm.Unreplicated ?? _pve.Jobs.Run(vm, target)) is { } why) return new(why);
        _checks.MustBeStopped(vm.Id);
        _zfs.Forget();
        var sent = vm.CommonSnapshot(_zfs);
        return sent is null || sent == before ? new("the run has left no new snapshot") : ReplicationAnswer.Done with { Snapshot = sent };
    }
}
