using System.Collections.Concurrent;
using System.ComponentModel;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Hypervisors.Proxmox.Replication;
using ActorHa.Drivers.Storage;
using ActorHa.Drivers.Storage.Zfs;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

// VMs whose ZFS volumes Proxmox replicates. The node that has the configuration has the current data.
internal abstract partial class ProxmoxBackend : IReplicatesDisks
{
    private readonly ZfsPools _zfs;
    private readonly ReplicationJobs _jobs;
    private readonly KeptZfsCopies _kept;
    private readonly ReplicaSpaceCheck _poolSpace;
    private readonly ReplicationStepWaiter _waits;
    private readonly ConcurrentDictionary<string, SingleFlightWorker<ReplicationFacts>> _replicaLooks = new();
    private readonly ConcurrentDictionary<string, Lock> _steps = new();

    /// <inheritdoc/>
    public async Task<ReplicationFacts> LookAtReplicationAsync(VmName vm, VmDefinition definition, CancellationToken cancel)
    {
        try
        {
            return await _replicaLooks.GetOrAdd(definition.Text, id => new(() => FactsOf(id))).RunAsync()
                .WaitAsync(_options.CallTimeout, cancel);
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

    private ReplicationFacts FactsOf(string id)
    {
        var isCurrent = _descriptions.AreFilesCurrent;
        var vm = ReplicationOf(id);
        _network.Seen(id, isHere: vm.File.Node == _self);
        return new ReplicationFacts
        {
            HasLocalDisks = vm.HasLocalDisks,
            HasSharedDisks = vm.HasSharedDisks,
            Unreplicated = vm.Unreplicated,
            Immovable = vm.Immovable,
            Jobs = _jobs.Of(vm),
            Snapshot = vm.CommonSnapshot(_zfs),
            Kept = _kept.Of(vm),
            LacksRoom = _poolSpace.IsLacking(vm),
            // The configuration may have moved while zfs was running.
            Home = isCurrent && _files.Find(id)?.Node == vm.File.Node ? vm.File.Node : null,
        };
    }

    private ReplicationAnswer Execute(string id, ReplicationStep step, CancellationToken cancel)
    {
        _waits.AwaitChanges(id, cancel);
        _zfs.Forget();
        if (step.Action == ReplicationAction.TakeOver) return ReplicationAnswer.Done with { Snapshot = TakeOver(id, step, cancel) };
        // A failure must not be reported while an earlier agent's migration can still succeed.
        while (step.Action == ReplicationAction.Migrate && IsMigratingAsync(id).GetAwaiter().GetResult())
            Task.Delay(ProgressEvery, cancel).GetAwaiter().GetResult();

        var vm = CurrentReplicationOf(id, cancel);
        var jobs = vm.Jobs.FindAll(job => step.Jobs.Contains(job.Id));
        switch (step.Action)
        {
            case ReplicationAction.Migrate when step.Peer is { } target:
                return new(vm.File.Node == target ? null : MigrateStopped(vm, target, cancel));
            case ReplicationAction.Send when step.Peer is { } target:
                return Send(vm, target);
            case ReplicationAction.Keep:
                MustBeStopped(id);
                _kept.Keep(vm, step.Copy);
                return ReplicationAnswer.Done;
            case ReplicationAction.Discard:
                _kept.Discard(vm, step.Copy);
                return ReplicationAnswer.Done;
            case ReplicationAction.DisableJobs:
                return new(_jobs.Disable(jobs));
            case ReplicationAction.EnableJobs:
                return new(WhyNotOn(_self, vm) ?? _jobs.Enable(vm, jobs));
            default:
                return new($"the step {step.Action} is incomplete or unknown");
        }
    }

    /// <summary>See <see cref="ReplicationAction.Migrate"/>. Returns null, or why the VM is not on the target.</summary>
    private string? MigrateStopped(ReplicatedVm vm, MemberName target, CancellationToken cancel)
    {
        MustBeStopped(vm.Id);
        if (WhyNotOn(_self, vm) is { } elsewhere) return elsewhere;
        if (_starter.WhyNever(vm.Id, vm.File) is { } never) return never;
        // Without a job, Proxmox would copy the disks and then destroy them here.
        if (vm.WhyNotMigrate(target) is not null) return vm.Unreplicated ?? $"no replication job leads to {target}";
        if (_locks.AwaitIdle(vm.Id, vm.File, cancel) is { } busy) return busy.Why;
        var end = MigrateAsync(vm, target, [], cancel).GetAwaiter().GetResult();
        return _files.Find(
            vm.Id)?.Node == target ? null : $"{_files.Kind.Program} migrate: {MigrationLogOf(vm.Id).Error ?? end.LastOutput}";
    }

    /// <summary>See <see cref="ReplicationAction.Send"/>.</summary>
    private ReplicationAnswer Send(ReplicatedVm vm, MemberName target)
    {
        MustBeStopped(vm.Id);
        var before = vm.CommonSnapshot(_zfs);
        if ((WhyNotOn(_self, vm) ?? vm.Unreplicated ?? _jobs.Run(vm, target)) is { } why) return new(why);
        MustBeStopped(vm.Id);
        _zfs.Forget();
        var sent = vm.CommonSnapshot(_zfs);
        return sent is null || sent == before ? new("the run has left no new snapshot") : ReplicationAnswer.Done with { Snapshot = sent };
    }

    protected ReplicatedVm ReplicationOf(string id)
    {
        var file = _files.Find(id) ?? throw new IOException($"Proxmox has no configuration of VM {id}");
        return _starter.WhyOther(id, file) is { } other ? throw new IOException(other.Why) : new(id, file, _files);
    }

    private ReplicatedVm CurrentReplicationOf(string id, CancellationToken cancel)
    {
        _waits.Until(() => _descriptions.AreFilesCurrent ? null : $"Proxmox has no quorum on {_self}", cancel);
        return ReplicationOf(id);
    }

    private static string? WhyNotOn(MemberName? host, ReplicatedVm vm) =>
        vm.File.Node == host ? null : $"Proxmox has VM {vm.Id} on {vm.File.Node}, not on {host}";

    private void MustBeStopped(string id)
    {
        if (IsRunning(id)) throw new IOException($"VM {id} has a process on {_self}");
    }
}
