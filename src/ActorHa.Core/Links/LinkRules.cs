namespace ActorHa.Core;

/// <summary>
/// A host that is heard on any link is alive. If it has lost the link that its guests are on, it is emptied as in standby, and fenced only
/// if that stalls (docs/network.md).
/// </summary>
public static class LinkRules
{
    /// <summary>Takes the place of an operator's name in a fence request. A running host contests any request without one.</summary>
    public const string Policy = "the isolation policy";

    /// <summary>A bond or a cable that is plugged in again is back sooner, and moves nothing.</summary>
    private static readonly TimeSpan Lasting = TimeSpan.FromSeconds(10);

    /// <summary>Another host records the isolation, because only one that has the link can tell it from a failure of the switch.</summary>
    internal static Decision? Isolate(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, since) in v.Links.WithoutGuestLink)
        {
            if (v.Now - since < Lasting || !HasGuestLink(s, v) || !s.Host(host).IsFit || !Applies(s, host)) continue;
            var (vms, link) = (s.Vms.Keys.Where(vm => s.Owns(host, vm)).ToList(), s.Config.Policies.GuestLink);
            var (known, isolated) = (s.Host(host).Isolation, new HostIsolated(host, vms.Count));
            if (known is null)
                return Decision.Record("isolated", $"{host} has lost its guests' link {link}, and {v.Self} has it: its VMs move", isolated);
            if (vms.Count != known.Vms) return Decision.Record("isolated", $"{host} is still isolated, with {vms.Count} VM(s)", isolated);
            // The limit runs from the last VM that has left, and only while one host has the link and the other has not.
            var limit = s.Config.Policies.IsolationLimit;
            if (v.SinceLearned(known.Index) <= limit || v.Now - since <= limit || v.Now - v.Links.HasGuestLinkSince <= limit) continue;
            if (Fence(s, v, no, host, vms) is { } fence) return fence;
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
            if (!isHeard && v.Now - since > s.Config.Timers.SuspectAfter && v.Peer(peer).IsHeard)
                no.Alarm(AlarmKind.LinkBroken, peer.Value, $"{peer} is alive, but {v.Self} does not hear it on the link {link}");
        foreach (var (host, h) in s.Derived.Configured)
            if (h is { Isolation: not null, IsLiving: true })
                no.Alarm(
                    AlarmKind.LinkBroken,
                    host.Value,
                    $"{host} has lost its guests' link {s.Config.Policies.GuestLink}: VMs that stay there cannot be reached");
        return null;
    }

    /// <summary>VMs that no other host could take gain nothing by a fence.</summary>
    private static Decision? Fence(ClusterState s, View v, Refusals no, MemberName host, List<VmName> vms)
    {
        var stuck = vms.FindAll(vm => s.Config.Vms.ContainsKey(vm) && s.MayMove(vm) && s.Vm(vm).Wanted
            && (s.Vm(vm).MoveTo is not null || MoveTargets.Best(s, v, vm) is not null));
        if (stuck.Count == 0 || v.IsLate(s.Config.Timers)) return null;
        if (PowerCommands.RefuseOff(s, v, host) is { } refusal) return no.Say(host.Value, $"{host} is not fenced: {refusal.Because}");
        return PowerCommands.Off(s, v, host, Policy, "isolation-fence", request =>
            $"{host} is isolated, and {stuck[0]} has not left it within {Spans.Of(s.Config.Policies.IsolationLimit)}: "
            + $"{v.Self} powers it off ({request})");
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
