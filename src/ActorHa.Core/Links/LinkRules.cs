namespace ActorHa.Core;

/// <summary>
/// A host that is heard on any link is alive. If it has lost the link that its guests are on, its VMs move to where a failover would put
/// them, and it is fenced only if that stalls (docs/network.md).
/// </summary>
public static class LinkRules
{
    /// <summary>The name of this policy in messages, and in the fence requests of version 0.4.0.</summary>
    public const string Policy = "the isolation policy";

    /// <summary>A bond or a cable that is plugged in again is back sooner, and moves nothing.</summary>
    private static readonly TimeSpan Lasting = TimeSpan.FromSeconds(10);

    /// <summary>A move that has just been ordered needs this long to show progress. Proxmox VE takes the longest.</summary>
    private static readonly TimeSpan MoveShowsProgressWithin = TimeSpan.FromSeconds(20);

    /// <summary>Another host records the isolation, because only one that has the link can tell it from a failure of the switch.</summary>
    internal static Decision? Isolate(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, lostSince) in v.Links.WithoutGuestLink)
        {
            if (!SeesIsolated(s, v, host)) continue;
            var h = s.Host(host);
            var isolated = new HostIsolated(host, s.Vms.Keys.Count(vm => s.Owns(host, vm)));
            if (h.Isolation is null && h.IsFit)
                return Decision.Record(
                    "isolated", $"{host} has lost its guests' link {s.Config.Policies.GuestLink}, and {v.Self} has it: its VMs move",
                    isolated);
            if (h.Isolation is null) continue;
            if (isolated.Vms != h.Isolation.Vms)
                return Decision.Record("isolated", $"{host} is still isolated, with {isolated.Vms} VM(s)", isolated);
            if (h.IsFit && Fence(s, v, no, host, lostSince) is { } fence) return fence;
        }
        return null;
    }

    /// <summary>An isolated host records that a migration makes progress, which begins the limit again.</summary>
    internal static Decision? NoteProgress(ClusterState s, View v, Refusals no)
    {
        if (s.Host(v.Self).Isolation is not { } isolation) return null;
        var noted = v.Learned.Of(isolation.Index, v.Now);
        if (v.Now - noted < s.Config.Policies.IsolationLimit / 2 || HaveMovesHadTheirTime(s, v, v.Self)) return null;
        foreach (var own in s.Own(v))
        {
            if (s.OperationOf(own.Vm) is not { IsMigrating: true } || !(own.Seen.Migration.ProgressAt > noted)) continue;
            return Decision.Record(
                "isolated", $"{v.Self} is still isolated, and the migration of {own.Vm} makes progress",
                new HostIsolated(v.Self, isolation.Vms));
        }
        return null;
    }

    /// <summary>The host itself ends its isolation.</summary>
    internal static Decision? Reconnect(ClusterState s, View v, Refusals no)
    {
        if (s.Host(v.Self).Isolation is null || !s.IsPresentBoot(v)) return null;
        if (Applies(s, v.Self) && !(v.Now - v.Links.HasGuestLinkSince >= Lasting)) return null;
        return Decision.Record("reconnected", $"{v.Self} is no longer isolated: it takes VMs again", new HostReconnected(v.Self));
    }

    /// <summary>A member that is silent on all links has other alarms.</summary>
    internal static Decision? Warn(ClusterState s, View v, Refusals no)
    {
        foreach (var (link, peer, isHeard, since) in v.Links.Paths)
        {
            if (isHeard || v.Now - since <= s.Config.Timers.SuspectAfter || !v.Peer(peer).IsHeard) continue;
            var silence = $"{peer} is alive, but {v.Self} does not hear it on the link {link}";
            var cost = link == LinkConfig.Main ? null : WatchdogTerms.CostOfSilentLinks(s, v);
            no.Alarm(AlarmKind.LinkBroken, peer.Value, cost is null ? silence : $"{silence}: {cost}");
        }
        foreach (var (host, h) in s.Derived.Configured)
        {
            // Only the normal mode records an isolation, but guests are out of reach in any mode.
            var isIsolated = h is { Isolation: not null, IsLiving: true } || SeesIsolated(s, v, host);
            if (!isIsolated) continue;
            var lost = $"{host} has lost its guests' link {s.Config.Policies.GuestLink}";
            no.Alarm(AlarmKind.LinkBroken, host.Value, lost);
            if (GuestsOn(s, host) is [_, ..] guests)
                no.Alarm(AlarmKind.GuestUnreachable, host.Value, $"{lost}, so nobody can reach {guests}");
        }
        return null;
    }

    private static string GuestsOn(ClusterState s, MemberName host)
    {
        var managed = s.Config.Vms.Keys.Where(vm => Presence.HasProcess(s, vm, host)).Select(vm => vm.Value);
        var unmanaged = HostInventory.Unmanaged(s, host).Where(guest => guest.IsRunning).Select(guest => $"{guest}");
        return PlainText.Short(string.Join(", ", managed.Concat(unmanaged)));
    }

    private static Decision? Fence(ClusterState s, View v, Refusals no, MemberName host, Instant lostSince)
    {
        var limit = s.Config.Policies.IsolationLimit;
        Instant?[] beginnings =
        [
            // The last VM has left, or a migration has made progress.
            v.Learned.Of(s.Host(host).Isolation!.Index, v.Now),
            // The limit runs only while one host has the link and the other has not.
            lostSince,
            v.Links.HasGuestLinkSince,
            v.RecoveredAt.TryGetValue(v.Self, out var recovered) ? recovered : null,
            PolicyFences.LastRequestEnded(v, host),
        ];
        if (Array.Exists(beginnings, began => v.Now - began <= limit)) return null;
        if (v.IsLate(s.Config.Timers) || HasJustOrderedAMove(s, v, host)) return null;

        var need = FenceNeeds.OfNew(s, v, host, FenceReason.Isolation);
        if (need.WhyNot is { } unneeded) return no.Say(host.Value, $"{host} is isolated, and is not fenced: {unneeded.Because}");
        if (need.BringsBack.Where(vm => CouldLeaveFor(v, vm) > limit).ToList() is not [var stuck, ..]) return null;
        var because = $"{host} is isolated, and {stuck} has not left it within {Spans.Of(limit)}";
        return PolicyFences.Request(s, v, no, host, FenceReason.Isolation, need, because);
    }

    /// <summary>For how long the VM has had a place on another host, and this host has lacked nothing for it.</summary>
    private static TimeSpan CouldLeaveFor(View v, VmName vm)
    {
        if (!v.Stranded.TryGetValue(vm, out var since)) return TimeSpan.Zero;
        if (v.FailoverLacks.BackSince.TryGetValue(vm, out var back) && back > since) since = back;
        return v.Now - since;
    }

    private static bool HasJustOrderedAMove(ClusterState s, View v, MemberName host)
    {
        if (HaveMovesHadTheirTime(s, v, host)) return false;
        return s.Vms.Any(vm =>
            s.Owns(host, vm.Key)
            && vm.Value.MoveTo is not null
            && v.SinceLearned(vm.Value.Move?.Index ?? vm.Value.Since) < MoveShowsProgressWithin);
    }

    /// <summary>Migrations that make progress, fail at their end and are tried again would otherwise put the fence off for ever.</summary>
    private static bool HaveMovesHadTheirTime(ClusterState s, View v, MemberName host) =>
        StrandedVms.Longest(s, v, host) > s.Config.Policies.IsolationLimit + s.Config.Policies.MigrationTimeout;

    /// <summary>Whether another host has said for a while that it has lost the guests' link, and this host has that link.</summary>
    private static bool SeesIsolated(ClusterState s, View v, MemberName host)
    {
        if (!v.Links.WithoutGuestLink.TryGetValue(host, out var since) || v.Now - since < Lasting) return false;

        // Nobody echoes the heartbeats of a stalled agent, so it takes its link for lost until a moment after it is back.
        if (!s.Host(host).IsLiving || !v.Peer(host).IsHeard || v.HasJustReturned(host, Lasting)) return false;
        return HasGuestLink(s, v) && Applies(s, host);
    }

    /// <summary>Whether this host could take the VMs. A restarting switch brings its ports up at different times (decision 0037).</summary>
    private static bool HasGuestLink(ClusterState s, View v) =>
        s.IsPresentBoot(v) && v is { Well: true, Stopping: false } && s.Host(v.Self) is { IsFit: true, Isolation: null }
        && v.Now - v.Links.HasGuestLinkSince >= s.Config.Timers.PortGrace;

    /// <summary>Whether a host is on the guests' link and on another one.</summary>
    private static bool Applies(ClusterState s, MemberName host) =>
        LinkPlan.Of(s.Config).LinksOf(host).Append(LinkConfig.Main).ToList() is [_, _, ..] links
        && links.Contains(s.Config.Policies.GuestLink);
}
