namespace ActorHa.Core;

/// <summary>
/// What a <see cref="VmLifecycle"/> remembers of its VM's last process on this host. The facts about an end are cleared when a start begins
/// and whenever a process is seen running, so they never describe an earlier process.
/// </summary>
internal sealed class TrackedProcess
{
    /// <summary>The process that was last seen running since the newest start began; 0 = none.</summary>
    public int Pid { get; private set; }

    /// <summary>The epoch that the process carries.</summary>
    public Epoch? Epoch { get; private set; }

    /// <summary>A process was seen, and its end was not.</summary>
    public bool MayRun { get; private set; }

    /// <summary>The process ended unobserved, or in the way that a migration ends it, so its guest may run on another host.</summary>
    public bool MayHaveMoved { get; private set; }

    /// <summary>See <see cref="VmStopped.WasKilled"/>.</summary>
    public bool WasKilled { get; private set; }

    /// <summary>The hypervisor's task that ended the process.</summary>
    public HypervisorTask? EndedBy { get; private set; }

    /// <summary>See <see cref="VmObservation.MigratedUnder"/>.</summary>
    public Epoch? MigratedUnder { get; private set; }

    public void OnStarting() => Reset(pid: 0, epoch: null);

    public void OnRunning(int pid, Epoch? epoch)
    {
        Reset(pid, epoch);
        MayRun = true;
    }

    public void OnEnded(VmEnded ended)
    {
        MayRun = false;
        MayHaveMoved = ended.MayHaveMoved;
        EndedBy = ended.By;
    }

    public void OnStopped(VmStopped stopped)
    {
        if (stopped.MayHaveMoved) MayHaveMoved = true;
        if (stopped.Drained) MayRun = false;
        WasKilled |= stopped.WasKilled;
    }

    /// <summary>A stop without a grace period kills a guest that an earlier try has left running.</summary>
    public void OnKilledAfterGrace() => WasKilled = true;

    /// <summary>A scan has found no process.</summary>
    public void OnMissing(HypervisorTask? endedBy)
    {
        if (MayRun) MayHaveMoved = true;
        MayRun = false;
        EndedBy ??= endedBy;
    }

    public void OnMigratedAway(Epoch under) => MigratedUnder = under;

    private void Reset(int pid, Epoch? epoch)
    {
        Pid = pid;
        Epoch = epoch;
        MayHaveMoved = false;
        WasKilled = false;
        EndedBy = null;
        MigratedUnder = null;
    }
}
