namespace ActorHa.Core;

/// <summary>
/// How far a <see cref="VmLifecycle"/> has come with its orders, which are identified by the indexes of their entries. At most one start or
/// stop is in flight. A start counts as done when it begins, so it is never repeated. A stop counts as done only when the VM is drained.
/// </summary>
internal sealed class OrderProgress(Instant started, TimeSpan retry)
{
    /// <summary>The newest step with the VM's replicated disks that was begun.</summary>
    private long _replicationStep;

    /// <summary>That step copies disks aside, and has not been told to stop.</summary>
    private bool _isCopying;

    /// <summary>The order that follows from the journal now.</summary>
    public VmOrder Current { get; private set; } = VmOrder.Watch(Epoch.None);

    /// <summary>Whether any order has arrived yet.</summary>
    public bool HasOrder { get; private set; }

    /// <summary>The start or stop that the hypervisor is working on; 0 = none.</summary>
    public long InFlight { get; private set; }

    public bool IsIdle => InFlight == 0;

    public bool IsReplicating => _replicationStep != (Replicated?.Index ?? 0);

    public long LastStart { get; private set; }

    public long LastStop { get; private set; }

    /// <summary>See <see cref="VmObservation.LeftRunningBy"/>.</summary>
    public long LeftRunningBy { get; private set; }

    /// <summary>The number of starts in a row that a temporary obstacle has blocked.</summary>
    public int BlockedStarts { get; private set; }

    /// <summary>When a failed stop may be repeated.</summary>
    public Instant RetryStopAt { get; private set; } = started;

    /// <summary>The newest answer to a replication step.</summary>
    public VmReplicated? Replicated { get; private set; }

    public void Replace(VmOrder order)
    {
        Current = order;
        HasOrder = true;
    }

    /// <summary>Counts the current start as done, because its process is running already.</summary>
    public void SkipStart() => LastStart = Current.Index;

    public void BeginStart()
    {
        InFlight = Current.Index;
        LastStart = Current.Index;
    }

    public void EndStart(bool isBlocked)
    {
        BlockedStarts = isBlocked ? BlockedStarts + 1 : 0;
        InFlight = 0;
    }

    public void BeginStop() => InFlight = Current.Index;

    public void EndStop(bool isDrained, Instant now)
    {
        if (isDrained) LastStop = InFlight;
        else RetryStopAt = now + retry;
        if (Current.Mode != VmMode.StopStray) BlockedStarts = 0;
        InFlight = 0;
    }

    public void EndStopWithGuestRunning()
    {
        LeftRunningBy = InFlight;
        InFlight = 0;
    }

    /// <summary>Begins the current order's replication step, unless it was begun before.</summary>
    public void BeginReplication(List<VmEffect> effects)
    {
        if (Current.Replication is not { } step || step.Index <= _replicationStep) return;
        _replicationStep = step.Index;
        _isCopying = step.Step.Aside is not null;
        effects.Add(new ReplicateVm(step));
    }

    /// <summary>Stops the copying of disks if its order says so, or is gone.</summary>
    public void StopCopying(List<VmEffect> effects)
    {
        if (!_isCopying || !IsReplicating || Current.Replication is { IsToStop: false }) return;
        _isCopying = false;
        effects.Add(new StopReplicatingVm());
    }

    /// <summary>Keeps the answer; false if it belongs to an earlier step.</summary>
    public bool TryEndReplication(VmReplicated answer)
    {
        if (answer.Index != _replicationStep) return false;
        Replicated = answer;
        return true;
    }
}
