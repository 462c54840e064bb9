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
/// Rule 26: no job or migration overwrites a VM's current data, or its unsent writes. A host with an outdated copy may return with
/// hypervisor files in which it has the VM and an enabled job, and a person may migrate the VM to it. No agent can win a race against
/// those, so the disks themselves refuse them: they have a held snapshot, which the other host lacks and which cannot be destroyed.
/// </summary>
public static class DiskHolds
{
    /// <summary>The need of this host's copy. A hold keeps people from rolling back or destroying the VM, so it ends when it can.</summary>
    public static HoldNeed Of(ClusterState s, VmName vm, MemberName host)
    {
        if (!s.Config.Vms.ContainsKey(vm)) return HoldNeed.None;
        if (s.Vm(vm).Replication is not { } r) return UnsentWrites.Of(s, vm) is null ? HoldNeed.None : HoldNeed.Unchanged;
        var isOutdated = r.On(host).Outdated is not null;
        if (s.IsObserving) return isOutdated ? HoldNeed.Unchanged : HoldNeed.None;
        if (r.Since < s.Restored || r.Takeover?.Host == host) return HoldNeed.Unchanged;
        if (r.Chosen == host || isOutdated) return HoldNeed.Held;

        var hasOutdatedCopy = s.Config.Hosts.Keys.Any(other => r.On(other).Outdated is not null);
        return host == r.Source && hasOutdatedCopy ? HoldNeed.Held : HoldNeed.None;
    }

    /// <summary>Whether the hold of a guest that has left the cluster stays, because this host has its unsent writes.</summary>
    public static bool OutlastsRelease(ClusterState s, string definition, MemberName host) =>
        s.UnsentWrites.Any(guest => guest.Definition == definition && guest.Source != host && guest.Copies.ContainsKey(host));
}
