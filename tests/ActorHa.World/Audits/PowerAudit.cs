using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// I3: no host is powered off without a committed, open request, nor while it could show that it is alive. No host is powered on too
/// soon, and no watchdog resets a host that could feed it.
/// </summary>
internal sealed class PowerAudit(WorldModel world) : GuaranteeAudit(world, "I3")
{
    /// <summary>A power-on without quorum waits for so long.</summary>
    private static readonly TimeSpan WithoutQuorum = TimeSpan.FromSeconds(60);

    /// <summary>A decision may rest on a reading of this age.</summary>
    private static readonly TimeSpan ReadingLasts = SimFenceLevel.Patience * 2;

    /// <summary>The time that an agent gets to feed again: beyond the timers if the watchdog is armed, and in all if it is not.</summary>
    private static readonly TimeSpan FeedsArmedWithin = TimeSpan.FromSeconds(8), FeedsUnarmedWithin = TimeSpan.FromSeconds(4);

    /// <summary>A power-on waits so long after the proof for the outcome of the host's VMs.</summary>
    private static readonly TimeSpan AwaitsOutcomes = TimeSpan.FromSeconds(30);

    private readonly Dictionary<MemberName, Instant> _provenAt = [];
    private readonly HashSet<(SimMember Member, int Agent, long Order)> _begunOrders = [];
    private readonly HashSet<Epoch> _requestsAgainstHealthyHosts = [];

    /// <summary>A command is judged when it is sent. One that is delayed may hit a host that has recovered since.</summary>
    public void OffSent(SimMember by, SimMember host, long order, bool isOfAPolicy)
    {
        if (!Audit.Appends.IsAcknowledged(by, order))
            Breach($"{by.Name} sends a power-off command for {host.Name} by entry {order}, which it has only read and did not write");
        if (!Audit.Appends.Permits(by, order, host.Name.Value))
            Breach($"{by.Name} sends a power-off command for {host.Name}, which entry {order} does not permit");
        var isFirst = _begunOrders.Add((by, by.Life, order));
        if (isOfAPolicy || State.Host(host.Name).Request is not { Reason: FenceReason.SilentHost } request) return;
        CheckCouldNotAnswer(by, host, request);
        // An agent that lags may still hear the last heartbeats of a host that is off already.
        var isHeard = host.Machine.Powered && by.Mind?.View.Peer(host.Name) is { Verdict: Verdict.Alive };
        if (isHeard && !Exempt(Exemption.RepeatedPowerOff, !isFirst)) Breach($"{by.Name} begins to power {host.Name} off, which it hears");
    }

    /// <summary>A command that takes effect needs an open request about this boot, or a boot that is not admitted and runs no VM.</summary>
    public void PoweredOff(SimMachine target, SimMember by)
    {
        var host = State.Host(target.Name);
        if (host.Boot != target.Boot || !host.IsLiving || host.Request?.Incarnation == host.Joined) return;
        if (host.Admitted != host.Joined)
        {
            if (Exempt(Exemption.PowerOffBeforeAdmission, target.Processes.TrueForAll(p => p.ByHand || p.ByRight))) return;
            if (Exempt(Exemption.PowerOffAfterRestore, Audit.Restores.AwaitsAdmission(target.Name))) return;
        }
        Breach($"{target.Name} was powered off by {by.Name} without an open request");
    }

    /// <summary>Only a drill can find swapped outlets, and it must find them while the other host runs no guest.</summary>
    public void HitByDrill(SimMachine other, SimMember by)
    {
        Audit.Checks++;
        World.Say("outlet", $"{other.Name} is powered off instead, by a command of {by.Name}");
        if (other.Processes.Count > 0) Breach($"a drill cuts the power of {other.Name} under its guests");
    }

    /// <summary>An agent has new orders for its fence devices.</summary>
    public void Ordered(SimMember by, Orders orders)
    {
        foreach (var (host, order) in orders.Fences)
        {
            if (order.Switch < 0) CheckOnWithoutEntry(by, host);
            if (order is not { SwitchOn: true, Switch: > 0 }) continue;
            Audit.Checks++;
            if (order.Switch < by.Mind!.State.Host(host).LastFenced)
                Breach($"{by.Name} powers {host} on by an order from before its fence");
        }
    }

    /// <summary>A power-on needs an own, acknowledged entry, or a whole minute without quorum. No power-off may be under way.</summary>
    public void OnSent(SimMember by, MemberName host, FenceOrder? order)
    {
        if (World.FenceLevels.Exists(level => level.IsAboutToStrike(World.Member(host).Machine)))
            Breach($"{by.Name} powers {host} on while a power-off command can still take effect");
        var appends = Audit.Appends;
        if (order is { Switch: > 0 and var index } && appends.IsAcknowledged(by, index) && appends.Permits(by, index, host.Value)) return;
        var since = appends.SinceAccepted(by);
        if (since < WithoutQuorum)
            Breach($"{by.Name} powers {host} on without an entry, {since.TotalSeconds:0} s after a majority accepted its write");
    }

    /// <summary>A watchdog resets only a host that could not feed: hung, cut off, without its agent, or with a fence pending.</summary>
    public void WatchdogReset(SimMember host, TimeSpan couldFeedFor)
    {
        if (State.Config.Hosts.GetValueOrDefault(host.Name)?.Watchdog is not { } watchdog) return;
        // The last committed write feeds an armed watchdog for quorum-timeout, and its timer runs for one timeout after that.
        var limit = State.Host(host.Name).Watchdog is null
            ? FeedsUnarmedWithin
            : State.Config.Timers.QuorumTimeout + watchdog.Timeout + FeedsArmedWithin;
        if (couldFeedFor > limit) Breach($"the watchdog of {host.Name} resets it, which could feed for {couldFeedFor.TotalSeconds:0} s");
    }

    internal override void OnEvent(ClusterState s, SimMember by, JournalEntry entry, Event e)
    {
        switch (e)
        {
            case FenceRequested request:
                if (Wellness.WhyNot(World, World.Member(request.Host)) is null) _requestsAgainstHealthyHosts.Add(request.Request);
                if (request.Reason == FenceReason.SilentHost) CheckNotBooting(s, by, World.Member(request.Host));
                break;
            case FenceSwitching off:
                CheckChallenged(s, entry, off.Host);
                if (off.Executor != entry.Who) Breach($"{entry.Who} lets {off.Executor} send power-off commands");
                if (s.Maintenance is not null) Breach($"{off.Host} is to be powered off under maintenance");
                break;
            case HostFenced fenced: _provenAt[fenced.Host] = Now; break;
            case PowerOnOrdered on: CheckOutcomesRecorded(s, by, on.Host); break;
        }
    }

    private void CheckCouldNotAnswer(SimMember by, SimMember host, FenceRequest request)
    {
        if (!host.Machine.Runs || Exempt(Exemption.HostCouldNotAnswer, Wellness.WhyNot(World, host) is not null)) return;
        var hasNoAgent = host.Mind is null || host.MindStuck;
        if (Exempt(Exemption.BackWithoutAgent, hasNoAgent && !_requestsAgainstHealthyHosts.Contains(request.Number))) return;
        Breach($"{by.Name} powers {host.Name} off, which could answer the challenge, or of which only the agent is down");
    }

    /// <summary>A request and its power-off share an entry only if the device had read that boot as off, rightly or wrongly.</summary>
    private void CheckChallenged(ClusterState s, JournalEntry entry, MemberName host)
    {
        var (by, machine) = (World.Member(entry.Who), World.Member(host).Machine);
        if (s.Host(host).Request is not { Reason: FenceReason.SilentHost } request || request.Index != entry.Index) return;
        if (!machine.Powered || machine.Boot != s.Host(host).Boot) return;
        if (Audit.Appends.DecidedAt(by) - World.Chassis.SaidOff(by, machine) > ReadingLasts)
            Breach($"{entry.Who} requests the fence of {host} and powers it off in one entry, without an off reading of that boot");
    }

    /// <summary>After a power failure, the quicker host must give the slower one <c>startup-grace</c> to boot.</summary>
    private void CheckNotBooting(ClusterState s, SimMember by, SimMember target)
    {
        var (machine, decided) = (target.Machine, Audit.Appends.DecidedAt(by));
        if (!machine.Powered || machine.Booted) return;
        // A host that was off a moment ago, or was read as off, may be fenced.
        if (decided - ReadingLasts <= World.Chassis.SaidOff(by, machine) || decided - ReadingLasts <= machine.PoweredAt) return;
        if (by.Mind?.View.Peer(target.Name).EverHeard == false && IsInGrace(by.Began))
            Breach($"{by.Name} has just started, and requests the fence of {target.Name}, which it has never heard and which is booting");
        else if (World.Hosts.All(host => host == target || WasSeenComingUp(host)))
            Breach($"{by.Name} requests the fence of {target.Name}, which lost its power with the other host and is still booting");

        bool IsInGrace(Instant since) => (Now - since) * by.Machine.ClockRate < s.Config.Timers.StartupGrace;

        // A member learns of another host's boot by its join, and of its own only in the first agent of that boot.
        bool WasSeenComingUp(SimMember host)
        {
            var on = host.Machine.PoweredAt;
            var wasSeen = host == by ? by.IsFirst : by.Began < on && s.Host(host.Name).Boot == host.Machine.Boot;
            return wasSeen && on > machine.DarkAt && on < decided && IsInGrace(on);
        }
    }

    /// <summary>A host is powered on once each of its VMs has a new owner or a recorded reason to wait, or after the wait for that.</summary>
    private void CheckOutcomesRecorded(ClusterState s, SimMember by, MemberName host)
    {
        if ((Now - _provenAt.GetValueOrDefault(host)) * by.Machine.ClockRate >= AwaitsOutcomes) return;

        // A drill ends a boot that owns nothing. What became of an earlier one is no reason to leave the host off.
        if (s.Host(host).Drill is not null) return;
        foreach (var vm in s.Vms.Keys.Where(s.Config.Vms.ContainsKey))
        {
            if (s.Vm(vm) is not { Wanted: true, Waiting: null, Owner: { } owner } || owner.Host != host) continue;
            if (owner.Incarnation <= s.Host(host).Over) Breach($"{host} is to be powered on before the outcome for {vm} is recorded");
        }
    }

    /// <summary>Only a host that the cluster has powered off, and only by a member whose newest entry is a minute old.</summary>
    private void CheckOnWithoutEntry(SimMember by, MemberName host)
    {
        Audit.Checks++;
        var what = $"{by.Name} powers {host} on without an entry";
        if (by.Mind!.State.Host(host).SwitchedOff is null) Breach($"{what}, though the cluster has not powered it off");
        if (World.Journal.TakenAt(by.Mind.Head) is not { } at) return;
        var since = (Now - at) * by.Machine.ClockRate;
        if (since < WithoutQuorum) Breach($"{what}, and has read what a majority recorded {since.TotalSeconds:0} s ago");
    }
}
