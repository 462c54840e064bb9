using System.Collections.Concurrent;
using System.Collections.Immutable;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Storage;

/// <summary>Looks at the disks of all VMs that may run on this host, and tells the decision loop what it finds.</summary>
/// <param name="self">This host.</param>
/// <param name="storage">The host's driver.</param>
/// <param name="replication">Looks at the replicas of local disks.</param>
/// <param name="readModel">The cluster's state.</param>
/// <param name="tell">Sends the findings to the decision loop.</param>
/// <param name="time">The clock.</param>
public sealed class StorageMonitor(
    MemberName self,
    IUsesStorage storage,
    IReplicatesDisks replication,
    ClusterReadModel readModel,
    Action<StorageReported> tell,
    TimeProvider time)
{
    private const int MaxAtOnce = 4;

    /// <summary>The pause also lets the starts of a failover finish first.</summary>
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(2);

    /// <summary>A VM is unprotected from the end of a resynchronisation until that has been seen.</summary>
    private static readonly TimeSpan ReplicasEvery = TimeSpan.FromSeconds(5), OthersEvery = TimeSpan.FromSeconds(60);

    private readonly Dictionary<VmName, Look> _looks = [];
    private readonly ConcurrentDictionary<VmName, string> _failures = new();
    private readonly UnmanagedReplicaMonitor _unmanaged = new(storage, time);
    private ImmutableSortedDictionary<VmName, DiskFacts> _facts = ImmutableSortedDictionary<VmName, DiskFacts>.Empty;
    private (ClusterState? State, (VmName, Subject)[] Vms) _subjects = (null, []);
    private long _rounds;

    /// <summary>Why the last look at a VM's disks has failed, as the end of "… which lacks"; null = it has not.</summary>
    public string? FailureOf(VmName vm) => _failures.GetValueOrDefault(vm);

    /// <summary>Checks periodically until cancelled.</summary>
    public Task RunAsync(CancellationToken cancel) => PeriodicLoop.RunAsync(Round, time, () => LookAsync(cancel), cancel, atOnce: false);

    /// <summary>Starts the checks that are due, and reports those that have ended. A check that hangs blocks no other.</summary>
    public async Task LookAsync(CancellationToken cancel)
    {
        if (readModel.Now is not { State: var s }) return;
        var before = _facts;
        if (!ReferenceEquals(s, _subjects.State))
        {
            _subjects = (s, [.. s.Config.Vms.Where(vm => IsOfInterest(s, vm.Key)).Select(vm => (vm.Key, SubjectOf(s, vm.Key, vm.Value)))]);
            foreach (var gone in _looks.Keys.Where(vm => !IsOfInterest(s, vm)).ToList())
                _facts = _looks.Remove(gone) ? _facts.Remove(gone) : _facts;
        }

        List<Task> open = [];
        var oldest = _rounds++ % 3 == 0 ? _looks.Values.Where(look => look.Facts.IsCompleted).MinBy(look => look.At) : null;
        foreach (var (vm, subject) in _subjects.Vms)
        {
            var last = _looks.GetValueOrDefault(vm);
            if (last is not null && (!last.Facts.IsCompleted || (last.Subject == subject && !IsDue(last, oldest)))) continue;
            open.Add((_looks[vm] = new(subject, time.GetTimestamp(), LookAtAsync(vm, subject, cancel))).Facts);
            if (open.Count == MaxAtOnce) await AwaitAsync(open, cancel);
        }
        await AwaitAsync(open, cancel);
        foreach (var (vm, look) in _looks)
        {
            if (look is { Found: null, Facts.IsCompletedSuccessfully: true }) _facts = _facts.SetItem(vm, look.Found = await look.Facts);
            else if (look.Facts.Exception?.InnerException is { } failure) NoteFailedLook(vm, failure);
        }
        var hasLooked = await _unmanaged.LookAsync(s, Round, cancel);
        if (_facts != before || hasLooked) tell(new(_facts) { UnmanagedReplicas = _unmanaged.Facts });
    }

    private bool IsOfInterest(ClusterState s, VmName vm) =>
        s.Config.Vms.GetValueOrDefault(vm)?.MayRunOn(self) == true || s.Owns(self, vm) || ZfsReplicaHosts.AreFollowed(s, vm);

    private async Task<DiskFacts> LookAtAsync(VmName vm, Subject subject, CancellationToken cancel)
    {
        var definition = subject.Definition;
        var facts = await NoteFailureAsync(vm, "storage that answers", () => storage.LookAtDisksAsync(vm, definition, cancel));
        if (readModel.Now is { State: var s } && DrbdCopies.IsLeftPrimary(s, self, vm, facts))
            await storage.ReleaseDisksAsync(vm, definition, cancel);
        if (subject.Replication is not null)
        {
            var look = () => replication.LookAtReplicationAsync(vm, definition, cancel);
            facts = facts with { Replication = await NoteFailureAsync(vm, "a replica that it can read", look) };
        }

        _failures.TryRemove(vm, out _);
        return facts;
    }

    private async Task<T> NoteFailureAsync<T>(VmName vm, string lack, Func<Task<T>> look)
    {
        try
        {
            return await look();
        }
        catch (IOException e)
        {
            _failures[vm] = $"{lack} ({e.Message})";
            throw;
        }
    }

    /// <summary>After a failed look, the previous findings stay valid. Those of a replica also say why they are getting old.</summary>
    private void NoteFailedLook(VmName vm, Exception failure)
    {
        if (_facts.GetValueOrDefault(vm) is not { Replication: { } last } facts || last.LookFailure == failure.Message) return;
        _facts = _facts.SetItem(vm, facts with { Replication = last with { LookFailure = failure.Message } });
    }

    private Subject SubjectOf(ClusterState s, VmName vm, VmConfig config)
    {
        long? changed = ZfsReplicaHosts.AreFollowed(s, vm) ? s.Vm(vm).Replication?.Changed ?? 0 : null;
        var hasReported = s.Vm(vm).Copies.ContainsKey(self);
        return new(new(config.Driver, config.Definition), s.Vm(vm).Since, s.Config.Policies, changed, hasReported);
    }

    /// <summary>Of the VMs without replicas or errors, every third round repeats one look, which limits the cost of many.</summary>
    private bool IsDue(Look last, Look? oldest)
    {
        var hasReplicas = last.Subject.Replication is not null || last.Found?.Replicas.IsEmpty == false;
        var isAmiss = last.Subject.HasReported || last.Found is { Missing.IsEmpty: false } or { Lack: not null };
        var isUrgent = hasReplicas || isAmiss || last.Facts.Exception is not null;
        return (isUrgent || ReferenceEquals(last, oldest)) && time.GetElapsedTime(last.At) >= (isUrgent ? ReplicasEvery : OthersEvery);
    }

    private async Task AwaitAsync(List<Task> open, CancellationToken cancel)
    {
        await Task.WhenAll(open).WaitAsync(Round, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancel.ThrowIfCancellationRequested();
        open.Clear();
    }

    /// <summary>When any of this changes, the VM is looked at again at once.</summary>
    private sealed record Subject(VmDefinition Definition, long Since, Policies Policies, long? Replication, bool HasReported);

    private sealed record Look(Subject Subject, long At, Task<DiskFacts> Facts)
    {
        /// <summary>The result, once it has been reported.</summary>
        public DiskFacts? Found { get; set; }
    }
}
