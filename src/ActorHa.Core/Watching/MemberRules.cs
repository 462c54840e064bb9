namespace ActorHa.Core;

/// <summary>Rules about the member itself and about the cluster as a whole.</summary>
internal static class MemberRules
{
    /// <summary>A new boot joins; a new agent process on the same boot takes over.</summary>
    public static Decision? Join(ClusterState s, View v, Refusals no)
    {
        var host = s.Host(v.Self);
        var joins = v.IsHost && host.Boot != v.Boot;
        if (!joins && s.Agents.GetValueOrDefault(v.Self) == v.Run) return null;
        var started = new AgentStarted(v.Self, v.Run, v.Version);
        if (joins)
        {
            var life = host.Joined.Next();
            return Decision.Record("join", $"{v.Self} joined as {life}", new HostJoined(v.Self, life, v.Boot, v.Macs, v.CanSleep), started)
                .On($"boot {v.Boot}");
        }
        return Decision.Record("agent", $"the agent of {v.Self} started", started);
    }

    /// <summary>
    /// Kernel rule 7 rests on a host being one machine: a new boot of another one proves nothing about VMs that run on the first. Where the
    /// life before owns VMs, and none of its network addresses is here, it has to be over before this one joins.
    /// Null = nothing is against it.
    /// </summary>
    public static string? OtherMachine(ClusterState s, View v)
    {
        var host = s.Host(v.Self);
        if (!v.IsHost || host.Boot == v.Boot || !host.IsLiving) return null;
        if (host.Macs.IsEmpty || v.Macs.IsEmpty || host.Macs.Intersect(v.Macs).Any()) return null;
        var owned = Presence.Vms(s, v.Self);
        if (owned.Count == 0) return null;
        return $"another machine is called {v.Self}, which has {string.Join(", ", owned)} and none of the network addresses here: "
            + "this one cannot join until the other is fenced";
    }

    /// <summary>A machine that has the name of a member, and decides nothing for that reason, is told of on every member.</summary>
    public static Decision? Names(ClusterState s, View v, Refusals no)
    {
        foreach (var (member, heard) in v.Namesakes)
            if (v.Now - heard < s.Config.Timers.QuorumTimeout)
                no.Alarm(
                    AlarmKind.TwoOfOneName,
                    member.Value,
                    $"another machine is called {member}: it decides nothing; stop its agent and give it a name of its own");
        return null;
    }

    /// <summary>
    /// Between <c>member add</c> and <c>join</c>, the VMs must fail over as before. A new cluster first waits for its hosts.
    /// </summary>
    public static Decision? NotJoined(ClusterState s, View v, Refusals no)
    {
        if (Array.TrueForAll(s.Derived.Configured, h => h.State.Joined > Incarnation.None || h.State.WasNotJoined)) return null;
        if (s.ConfigNumber == 1 && v.Now - v.Started < s.Config.Timers.StartupGrace) return null;
        if (s.Vms.Values.All(vm => vm.Epoch == Epoch.None)) return null;
        var missing = new HostsNotJoined([.. s.Config.Hosts.Keys.Where(host => s.Host(host) is { Joined.Number: 0, WasNotJoined: false })]);
        if (!s.AllRead(missing)) return null;
        return Decision.Record(
            "not-joined", $"{string.Join(", ", missing.Hosts)} has not joined yet: the VMs that have run do not wait for it", missing);
    }

    /// <summary>Kernel rule 10, "joined is not admitted": only when no SET can take effect and others have seen the host.</summary>
    public static Decision? Admit(ClusterState s, View v, Refusals no)
    {
        if (!v.IsHost) return null;
        var me = s.Host(v.Self);
        if (me.Boot != v.Boot || me.Joined == Incarnation.None) return null;
        // Said first, and also to a life that was admitted: it was declared over while it lived.
        if (!me.IsLiving)
            return no.Alarm(
                AlarmKind.LifeOver,
                v.Self.Value,
                $"{v.Self} is recorded as fenced but is still running; killing its VMs. Reboot the host");
        if (me.Admitted == me.Joined) return null;
        if (me.IsClosed) return no.Say(v.Self.Value, $"{v.Self} has a fence pending: request {me.Request!.Number}");
        if (me.Reported < s.Restored || me.IsInWatchdogDrill) return null;
        if (WhyKeptOut(s, v, v.Self) is { } why) return no.Add(why);
        if (!SomebodyHearsUs(s, v, wellItself: false))
            return no.Say(v.Self.Value, $"{v.Self} has joined but is not admitted yet: no member has confirmed its heartbeats");
        return Decision.Record("admit", $"{v.Self} is admitted", new HostAdmitted(v.Self, me.Joined));
    }

    /// <summary>
    /// Why a host that has joined is not admitted, as any member knows it; null when nothing that was recorded is against it.
    /// </summary>
    private static Refusal? WhyKeptOut(ClusterState s, View v, MemberName host)
    {
        var fences = s.Host(host).Fences;
        if (fences >= s.Config.Policies.MaxFences)
            return new(
                host.Value,
                $"{host} was fenced {fences} times: not admitted until released (actorha host release {host})",
                AlarmKind.Quarantine);
        if (Quiet(s, v, host)) return null;
        return new(
            host.Value,
            $"{host} has rejoined but gets no VMs yet: an earlier power-off command could still take effect",
            AlarmKind.SetMayStrike);
    }

    /// <summary>
    /// True when no SET against the host can take effect any more: each was answered, or is older than it can live. A device
    /// answers before the power is gone: an answered one is waited for, too.
    /// </summary>
    public static bool Quiet(ClusterState s, View v, MemberName host) =>
        s.Host(host).OpenSwitches.All(i => v.SinceLearned(i) > s.Config.Timers.SetLifetime)
        && (s.Host(host).SwitchEnded == 0 || v.SinceLearned(s.Host(host).SwitchEnded) > PendingPowerOff.AfterAnswer(s.Config.Timers));

    /// <summary>Whether somebody has heard us lately; <paramref name="wellItself"/>: one that is well, and whose own beats reach us.</summary>
    private static bool SomebodyHearsUs(ClusterState s, View v, bool wellItself) =>
        v.Peers.Values.Any(p => p.HearsUs is { } at && v.Now - at < s.Config.Timers.SuspectAfter && (!wellItself || p is { Direct: true, Verdict: Verdict.Alive }));

    /// <summary>A maintenance with an end ends by itself.</summary>
    public static Decision? EndMaintenance(ClusterState s, View v, Refusals no) => s.Maintenance switch
    {
        { For: { } time, Index: var at } when v.SinceLearned(at) > time =>
            Decision.Record("maintenance", "maintenance has ended: its time limit has expired", Searches.EndMaintenance(s, "time")),
        { } m => no.Alarm(
            AlarmKind.Maintenance,
            "cluster",
            $"maintenance, set by {m.Operator}: nothing is started, stopped or fenced"),
        null => null,
    };

    /// <summary>
    /// A member that is gone leaves no tolerance: one more, and nothing can be decided (docs/cases.md, 15). One whose etcd member answers
    /// still votes: that its beats are lost is said when they stay away, or a bad network would raise the alarm all the time.
    /// </summary>
    public static Decision? Tolerance(ClusterState s, View v, Refusals no)
    {
        foreach (var witness in s.Derived.Witnesses)
        {
            if (witness == v.Self) continue;
            var peer = v.Peer(witness);
            // One that answers now and then is not lost: the two alarms would take turns.
            var answersStill = peer.Verdict == Verdict.Silent && v.Now - peer.AnsweredAt < s.Config.Timers.AgentGrace;
            var answers = peer.Verdict == Verdict.AgentSilent || answersStill;
            if (peer.Verdict == Verdict.Silent && !answers)
                no.Alarm(
                    AlarmKind.NoTolerance,
                    witness.Value,
                    $"{witness} is silent: {Reduced(s) ?? "no fault tolerance left, one more failure loses quorum"}");
            if (answers && v.Now - v.HeardOf(peer) > s.Config.Timers.AgentGrace)
                no.Alarm(
                    AlarmKind.AgentSilent,
                    witness.Value,
                    $"the agent of {witness} is silent, but its etcd member responds: it still votes, but cannot take over a fence");
        }
        foreach (var (host, h) in s.Derived.Configured)
        {
            if (host == v.Self || h.Joined == Incarnation.None) continue;
            var isKeptOut = h is { IsLiving: true, IsClosed: false } && h.Admitted != h.Joined;
            if (isKeptOut && WhyKeptOut(s, v, host) is { } why) no.Add(why);
            if (h.IsLiving) continue;
            // Who ordered it, or empties it for planned work, knows.
            no.Alarm(
                AlarmKind.NoTolerance,
                host.Value,
                $"{host} is off: {Reduced(s) ?? "no fault tolerance left, no failover is possible after one more failure"}");
        }
        // Hosts say so where they place VMs.
        if (v.IsHost) return null;
        foreach (var waits in s.Derived.Waiting) no.Add(waits);
        return null;
    }

    /// <summary>Five or more members may survive a second failure, depending on which of them vote.</summary>
    private static string? Reduced(ClusterState s) => s.Config.Hosts.Count + s.Config.Witnesses.Count >= 5
        ? "fault tolerance is reduced (actorha forecast shows what one more failure would do)"
        : null;

    /// <summary>
    /// A host that was well for a whole window has its fences forgotten: the health proof that ends a quarantine without a
    /// person. It needs no admission, or a host in quarantine could never give it.
    /// </summary>
    public static Decision? Forget(ClusterState s, View v, Refusals no)
    {
        if (!v.IsHost || s.Host(v.Self) is not { Fences: > 0, IsLiving: true, IsClosed: false } me || me.Boot != v.Boot || !v.Well) return null;
        if (!SomebodyHearsUs(s, v, wellItself: true)) return null;
        return v.Now - v.Started > s.Config.Timers.FenceWindow
            ? Decision.Record(
                "forget",
                $"{v.Self} has been healthy for {Spans.Of(s.Config.Timers.FenceWindow)}: its fence count is reset",
                new HostReleased(v.Self, "time"))
            : null;
    }
}
