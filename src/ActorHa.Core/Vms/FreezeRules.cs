namespace ActorHa.Core;

/// <summary>Limits how long VMs wait for a host that was shut down under the policy freeze, because it may never come back.</summary>
internal static class FreezeRules
{
    /// <summary>One host records that their wait is over. From then on they are placed like all others.</summary>
    public static Decision? EndWait(ClusterState s, View v, Refusals no)
    {
        if (s.Config.Policies.FreezeAtMost is not { } most) return null;
        if (!v.IsHost || !v.Well || v.Stopping) return null;
        if (HostReports.Awaited(s) is not null) return null;
        if (!s.Derived.AnyNeedsHost) return null;
        var usable = Eligibility.UsableHosts(s, v);
        // The first usable host records it, and the others read the entry.
        if (usable.Count == 0 || usable.Min() != v.Self) return null;
        var due = s.Config.Vms.Keys.Where(vm => Placer.NeedsHost(s, vm) && FreezePolicy.IsFrozen(s, vm))
            .Where(vm => v.SinceLearned(s.Vm(vm).Since) > most).ToList();
        return due.Count == 0 ? null : Decision.Record(
            "thaw",
            $"{string.Join(", ", due)} waited for {Spans.Of(most)}, and the host is not back: failing over",
            due.Select(vm => new VmWanted(vm, true, "actorha")));
    }
}
