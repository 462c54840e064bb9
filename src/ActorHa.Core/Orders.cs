using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// What this member should be doing now. It follows from the committed state, never from remembering a decision. An order that needs a
/// permission appears only if this agent process has committed that permission itself.
/// </summary>
public sealed record Orders(
    ImmutableSortedDictionary<VmName, VmOrder> Vms,
    ImmutableSortedDictionary<MemberName, FenceOrder> Fences,
    bool KillAll)
{
    /// <summary>Nothing is ordered.</summary>
    public static readonly Orders Nothing =
        new(ImmutableSortedDictionary<VmName, VmOrder>.Empty, ImmutableSortedDictionary<MemberName, FenceOrder>.Empty, false);

    /// <summary>Former VMs that <see cref="KillAll"/> does not include.</summary>
    public ImmutableSortedSet<VmName> Spared { get; init; } = [];

    /// <summary>The orders that follow from the state. They share with the earlier ones whatever has not changed.</summary>
    public static Orders Of(ClusterState s, View v, Orders? earlier = null)
    {
        var earlierVms = (earlier ?? Nothing).Vms;

        // No VM has an owner or a permission then, so each is only watched.
        if (s.IsObserving) return Nothing with { Vms = VmOrders(s, v, earlierVms) };
        // A host that finds its own boot recorded as ended kills all its VMs at once, because they may be running elsewhere.
        var isThisBoot = v.IsHost && s.Host(v.Self).Boot == v.Boot;
        var over = isThisBoot && s.Host(v.Self) is { IsLiving: false, Joined.Number: > 0 };
        if (over || v.Replaced) return Nothing with { KillAll = true, Spared = GiveBackRules.Spared(s, v) };
        return new(VmOrders(s, v, earlierVms), FenceOrders(s, v), false);
    }

    /// <summary>
    /// Whether the orders can change without an entry: a power-on waits for its time, and a migration depends on the quorum.
    /// </summary>
    internal static bool DependOnTime(ClusterState s, View v)
    {
        foreach (var (_, h) in s.EachHost())
            if (h.PowerOn?.Executor == v.Self) return true;
        return !v.OnWithoutQuorum.IsEmpty || MigrationOrders.NeedsFastProbes(s, v.Self);
    }

    private static ImmutableSortedDictionary<VmName, VmOrder> VmOrders(
        ClusterState s, View v, ImmutableSortedDictionary<VmName, VmOrder> earlier)
    {
        if (!v.IsHost) return Nothing.Vms;
        var orders = earlier.ToBuilder();
        var known = new VmCursor<VmOrder>([.. earlier]);
        foreach (var (vm, state) in s.Derived.Vms)
        {
            var order = WholeOrderFor(s, v, vm, state);
            if (order != known.Find(vm)) orders[vm] = order;
        }
        if (orders.Count > s.Vms.Count) orders.RemoveRange(earlier.Keys.Except(s.Vms.Keys));
        return orders.Count > 0 ? orders.ToImmutable() : Nothing.Vms;
    }

    private static VmOrder WholeOrderFor(ClusterState s, View v, VmName vm, VmState state)
    {
        var operation = s.OperationOf(state);
        var runsHere = state.Active && s.Owns(v.Self, state);
        var move = runsHere && state.MoveTo is not null ? state.Move : null;
        var restart = runsHere ? state.Health?.Restart : null;
        var forRunningGuest = Math.Max(move?.Index ?? 0, restart?.Index ?? 0);
        var forWaitingWork = Math.Max(state.Search?.Index ?? 0, operation?.Index ?? 0);
        var awaitsOperation = operation is { IsEnding: true } || operation?.Involves(s, v.Self) == true;
        return OrderFor(s, v, vm, state) with
        {
            Added = state.Added,
            Search = Math.Max(forRunningGuest, forWaitingWork),
            IsPolled = move is not null || awaitsOperation,
            Migration = MigrationOrders.For(s, v, vm, state),
            Replication = ReplicationFor(s, v, vm, state),
        };
    }

    private static ReplicationOrder? ReplicationFor(ClusterState s, View v, VmName vm, VmState state)
    {
        if (state.Replication is not { } r || r.StepOf(s, v.Self) is not { } open || !v.Permits(open.Permission)) return null;
        if (!s.Config.Vms.TryGetValue(vm, out var config)) return null;
        return new(open.Permission.Index, open.Step, config.Driver, config.Definition)
        {
            IsToStop = KeepingRules.IsToStop(s, vm, r, open.Step),
        };
    }

    private static VmOrder OrderFor(ClusterState s, View v, VmName vm, VmState state)
    {
        var watch = VmOrder.Watch(state.Epoch);
        var stopping = state.Stop is { } stop && s.Owns(v.Self, state) && Mine(v, stop.Run, stop.Index)
            ? new VmOrder(VmMode.Stop, state.Epoch, stop.Index, "", s.StopGraceOf(vm)) { MayKill = PlannedStops.MayKill(s, vm) }
            : null;
        // The only stop that is recorded in maintenance drains a VM that has ended, on a host that is being shut down.
        if (s.Maintenance is { } maintenance) return s.Host(v.Self).Leaving && stopping?.Index > maintenance.Index ? stopping : watch;
        var stray = state.Stray;
        if (stray?.Host == v.Self && Mine(v, stray.Run, stray.Index))
            return new(VmMode.StopStray, state.Epoch, stray.Index, "", TimeSpan.Zero);
        if (!s.Owns(v.Self, state)) return watch;
        if (stopping is not null) return stopping;
        // A host with a fence pending starts nothing.
        if (s.Host(v.Self).IsClosed) return watch;
        if (state.Start is not { } start || !Mine(v, start.Run, start.Index)) return watch;
        if (s.Config.Vms.GetValueOrDefault(vm) is not { } config) return watch;
        var order = new VmOrder(VmMode.Start, state.Epoch, start.Index, config.Definition, s.ShutdownTimeOf(vm)) { Driver = config.Driver };
        if (state.Active) return order;
        // A configuration that came after the permission may have given it another VM's disk.
        if (s.Derived.Disks(v).WhyWait(vm) is not null) return watch;
        var clear = config.HasOtherStarters ? v.ClearHosts.Of(vm) : null;
        return order with { Records = state.Records ?? "", ClearHosts = clear, RestoresMemory = state.SavedOn == v.Self };
    }

    private static ImmutableSortedDictionary<MemberName, FenceOrder> FenceOrders(ClusterState s, View v)
    {
        var orders = ImmutableSortedDictionary.CreateBuilder<MemberName, FenceOrder>();
        foreach (var (host, h) in s.EachHost())
        {
            if (MaySwitchOff(s, v, host, h)) orders[host] = Off(h, h.Request!, v);
            else if (MaySwitchOn(s, v, host, h)) orders[host] = On(h.PowerOn!.Index, h);
            else if (MaySwitchOnAlone(s, v, host)) orders[host] = On(v.OnWithoutQuorum[host].Number, h);
        }
        return orders.ToImmutable();
    }

    /// <summary>Rule 9. Nothing else authorises a power-off.</summary>
    private static bool MaySwitchOff(ClusterState s, View v, MemberName host, HostState h)
    {
        if (h.Request is not { } request) return false;
        // The FenceSwitching entry names this agent process, which knows that it is committed.
        if (request.Executor != v.Self || !Mine(v, request.ExecutorRun, request.SwitchIndex)) return false;
        // The host has recorded that it is alive, so it must be challenged again first (rule 13).
        if (request.Phase(h) is FencePhase.Disputed or FencePhase.ChallengedAnew) return false;
        // Its plugs may have turned out to be another host's since.
        if (Arming.WhyNot(s, host).Length > 0) return false;
        if (FenceLevels.IsAtDisarmed(s, host, request)) return false;
        // A drill tests one level. The next may never have been tried, and may cut another host.
        if (h.IsBeingCutInDrill && request.Level > DrillRules.LevelOf(s, host, h.Drill!)) return false;
        if (s.Maintenance is not null) return false;
        // Without quorum the proof could not be recorded, and the host may be part of the majority.
        return v.Quorate;
    }

    private static bool MaySwitchOn(ClusterState s, View v, MemberName host, HostState h)
    {
        if (h.PowerOn is not { } on) return false;
        if (on.Executor != v.Self || !Mine(v, on.Run, on.Index)) return false;
        // A host with a fence pending is not powered on. After a wrong cut, its outlet is another machine's.
        if (h.IsClosed && h is not { Drill.WrongCut: > 0, Request.Executor: null }) return false;
        if (PowerRules.IsOvertaken(v, host, on)) return false;
        return !PendingPowerOff.MayCome(s, v, host);
    }

    /// <summary>The only order that needs no entry, because the host may be the missing vote.</summary>
    private static bool MaySwitchOnAlone(ClusterState s, View v, MemberName host) =>
        !v.Quorate
        && v.OnWithoutQuorum.ContainsKey(host)
        && !PendingPowerOff.MayCome(s, v, host)
        && PowerRules.WhyNotWithoutQuorum(s, v, host) is null;

    private static FenceOrder Off(HostState h, FenceRequest request, View v) => new(
        request.SwitchIndex,
        request.Number,
        request.Incarnation,
        request.Level,
        SwitchOn: false,
        // Any other fence is meant for a host that is alive.
        StandDown: request.Reason == FenceReason.SilentHost,
        Listen: v.DeafEntries.Contains(request.SwitchIndex))
    {
        IsDrill = h.IsBeingCutInDrill,
        FollowsAnAttempt = request.Switches > 1,
    };

    private static FenceOrder On(long index, HostState h)
    {
        var level = h.Drill?.Scope?.Level ?? h.SwitchedOff?.Level ?? h.Cut?.Level ?? 0;
        return new(index, Epoch.None, h.Joined, level, SwitchOn: true, StandDown: false, Listen: false);
    }

    /// <summary>
    /// Whether an agent authorises itself with this event. It becomes an order only when the append is acknowledged (rule 2).
    /// </summary>
    internal static bool IsPermission(Event e) =>
        e is VmStarting or VmStopping or VmStrayFound or FenceSwitching or PowerOnOrdered or VmMigrationAdvanced or VmStartGranted
            or ReplicationStepBegan;

    /// <summary>Whether this agent process has recorded the permission, and has seen its append acknowledged.</summary>
    private static bool Mine(View v, AgentRun? run, long? index) =>
        run == v.Run
        && index is { } i
        && v.OwnEntries.Contains(i);
}
