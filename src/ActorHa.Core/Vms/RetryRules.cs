namespace ActorHa.Core;

/// <summary>
/// Retries VMs that have failed on every host. The cause is usually one temporary fault, such as storage or a network that comes up after
/// the hosts.
/// </summary>
internal static class RetryRules
{
    private static readonly TimeSpan First = TimeSpan.FromSeconds(15), Longest = TimeSpan.FromHours(1);

    /// <summary>One host records that a VM that failed wherever there is room for it is to be tried again.</summary>
    public static Decision? TryAgain(ClusterState s, View v, Refusals no)
    {
        if (!v.IsHost || !v.Well || v.Stopping) return null;
        if (HostReports.Awaited(s) is not null) return null;
        if (!s.Derived.AnyNeedsHost) return null;
        var usable = Eligibility.UsableHosts(s, v);
        foreach (var vm in s.Config.Vms.Keys)
        {
            var state = s.Vm(vm);
            if (state.GaveUpOn.IsEmpty || !Placer.NeedsHost(s, vm)) continue;
            if (v.Lacks.Missing.GetValueOrDefault(vm) is { Length: > 0 } missing) no.Say(vm.Value, $"{vm} lacks on {v.Self}: {missing}");
            // A host with room on which it has not failed yet is left to placement.
            var others = HostCapacity.Allowed(s, vm).Where(h => usable.Contains(h) && !state.GaveUpOn.Contains(h));
            others = others.Where(h => new Affinity(s).Allows(vm, h));
            if (others.Any(h => HostCapacity.HasRoom(s, h, vm))) continue;
            if (WhyNow(s, v, vm, state, usable) is not { } why) continue;
            var again = new VmTriedAgain(vm, state.Tries + 1);
            return Decision.Record("try again", $"{vm} failed too often on {string.Join(", ", state.GaveUpOn)}: {why}", again);
        }
        return null;
    }

    /// <summary>
    /// Records a new reason why a VM waits. A failed VM's pause continues: the reason names the free memory, which changes with every VM
    /// that comes or goes, and would keep restarting the pause.
    /// </summary>
    internal static VmWaiting Waits(ClusterState s, VmName vm, string reason)
    {
        var waits = new VmWaiting(vm, reason);
        if (s.Vm(vm) is { Waiting: null } or { GaveUpOn.IsEmpty: true }) return waits;
        return waits with { Still = true };
    }

    /// <summary>Why it is tried at this moment, by this host; null where it waits.</summary>
    private static string? WhyNow(ClusterState s, View v, VmName vm, VmState state, HashSet<MemberName> usable)
    {
        var since = v.Learned.Of(state.Since, v.Now);
        if (usable.Contains(v.Self) && IsBack(v, vm, since)) return $"what was missing on {v.Self} is available again";
        if (LastToWait(s, v, vm) is { } waiting) return $"it is tried again before {waiting} starts without it";
        // Otherwise the first usable host records it, and the others read the entry.
        if (usable.Count == 0 || usable.Min() != v.Self) return null;
        if (MendedBy(s, v, vm, state, since) is { } other) return $"{other}, which had failed there as well, runs again";
        return v.Now - since < Pause(state.Tries) ? null : "it is tried again";
    }

    /// <summary>A VM of this host whose wait for this one is over, unless it starts now; null = none.</summary>
    private static VmName? LastToWait(ClusterState s, View v, VmName vm) => s.Derived.Relations.Ordered
        .Where(waiting => s.Owns(v.Self, waiting) && StartDependencies.IsWaiting(s, waiting))
        .Where(waiting => StartDependencies.Missing(s, waiting).Contains(vm) && StartDependencies.NeedsAnotherTry(s, v, vm, waiting))
        .Cast<VmName?>()
        .FirstOrDefault();

    private static bool IsBack(View v, VmName vm, Instant since) => v.Lacks.BackSince.TryGetValue(vm, out var back) && back > since;

    /// <summary>
    /// Another VM that had failed on the same host and runs there again. The fault was then the host's and is over, so this VM need not
    /// wait for its pause.
    /// </summary>
    private static VmName? MendedBy(ClusterState s, View v, VmName vm, VmState state, Instant since)
    {
        foreach (var (other, o) in s.Derived.Vms)
        {
            if (other == vm || o is not { Active: true, Tries: > 0, Owner: { } owner }) continue;
            if (state.GaveUpOn.Contains(owner.Host) && v.Learned.Of(o.Since, v.Now) > since) return other;
        }
        return null;
    }

    /// <summary>15 s, 30 s, 1 min, … up to an hour.</summary>
    private static TimeSpan Pause(int tries)
    {
        var pause = First * Math.Pow(2, Math.Min(tries, 10));
        return pause < Longest ? pause : Longest;
    }
}
