namespace ActorHa.Core;

/// <summary>What a host is to do with the hold on its copy of a replicated VM.</summary>
public enum HoldNeed
{
    /// <summary>It ends a hold that it has.</summary>
    None,

    /// <summary>It changes nothing, because a takeover is placing the hold, or the journal does not know enough yet.</summary>
    Unchanged,

    /// <summary>It holds the disks.</summary>
    Held,
}

/// <summary>
/// Rule 26: no job overwrites a VM's current data. A host with an outdated copy may return with hypervisor files in which it has the VM
/// and an enabled job. No agent can win a race against that job, so the disks themselves refuse it: they have a snapshot that the other
/// host lacks, and that cannot be destroyed while it is held.
/// </summary>
public static class DiskHolds
{
    /// <summary>The need of this host's copy. A hold keeps people from rolling back or destroying the VM, so it ends when it can.</summary>
    public static HoldNeed Of(ClusterState s, VmName vm, MemberName host)
    {
        if (s.IsObserving || !s.Config.Vms.ContainsKey(vm)) return HoldNeed.None;
        if (s.Vm(vm).Replication is not { } r) return UnsentWrites.Of(s, vm) is null ? HoldNeed.None : HoldNeed.Unchanged;
        if (r.Since < s.Restored || r.Takeover?.Host == host) return HoldNeed.Unchanged;
        if (r.Chosen == host) return HoldNeed.Held;
        if (r.On(host).Outdated is not null) return HoldNeed.Unchanged;

        var hasOutdatedCopy = s.Config.Hosts.Keys.Any(other => r.On(other).Outdated is not null);
        return host == r.Source && hasOutdatedCopy ? HoldNeed.Held : HoldNeed.None;
    }
}
