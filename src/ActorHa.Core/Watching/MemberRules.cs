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
            var boot = host.HighestBoot.Next();
            return Decision.Record("join", $"{v.Self} joined as {boot}", new HostJoined(v.Self, boot, v.Boot, v.Macs, v.CanSleep), started)
                .On($"boot {v.Boot}");
        }
        return Decision.Record("agent", $"the agent of {v.Self} started", started);
    }

    /// <summary>
    /// Why this machine may not join under its name; null = it may. Rule 7 assumes that a host is one machine: another machine's boot
    /// proves nothing about the first one's VMs. So if the previous boot has VMs and was on another machine, it must be proven off
    /// first.
    /// </summary>
    public static string? OtherMachine(ClusterState s, View v)
    {
        var host = s.Host(v.Self);
        if (!v.IsHost || host.Boot == v.Boot || !host.IsLiving) return null;
        if (host.Macs.IsEmpty || v.Macs.IsEmpty || Machine.Of(host).IsSameAs(Machine.Of(v))) return null;
        var owned = Presence.Vms(s, v.Self);
        if (owned.Count == 0) return null;
        return $"another machine is called {v.Self}, which has {string.Join(", ", owned)} and other network cards or another UUID: "
            + "this one cannot join until the other is fenced";
    }

    /// <summary>Raises an alarm on every member for a machine that uses another member's name.</summary>
    public static Decision? WarnOfSharedName(ClusterState s, View v, Refusals no)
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
    public static Decision? RecordNotJoined(ClusterState s, View v, Refusals no)
    {
        if (Array.TrueForAll(s.Derived.Configured, h => h.State.Joined > Incarnation.None || h.State.WasNotJoined)) return null;
        if (s.ConfigNumber == 1 && v.Now - v.Started < s.Config.Timers.StartupGrace) return null;
        if (s.Vms.Values.All(vm => vm.Epoch == Epoch.None)) return null;
        var missing = new HostsNotJoined([.. s.Config.Hosts.Keys.Where(host => s.Host(host) is { Joined.Number: 0, WasNotJoined: false })]);
        return Decision.Record(
            "not-joined", $"{string.Join(", ", missing.Hosts)} has not joined yet: the VMs that have run do not wait for it", missing);
    }

    /// <summary>
    /// Rule 10: a joined host is admitted only when no power-off command can take effect, and another member has heard it.
    /// </summary>
    public static Decision? Admit(ClusterState s, View v, Refusals no)
    {
        if (!v.IsHost) return null;
        var me = s.Host(v.Self);
        if (me.Boot != v.Boot || me.Joined == Incarnation.None) return null;
        // Checked first, because it also applies to a boot that was admitted.
        if (!me.IsLiving)
            return no.Alarm(
                AlarmKind.LifeOver,
                v.Self.Value,
                $"{v.Self} is recorded as fenced but is still running; killing its VMs. Reboot the host");
        if (me.Admitted == me.Joined) return null;
        if (me.IsClosed) return no.Say(v.Self.Value, $"{v.Self} has a fence pending: request {me.Request!.Number}");
        if (me.Reported < s.Restored || me.IsInWatchdogDrill) return null;
        if (WhyKeptOut(s, v, v.Self) is { } why) return no.Add(why);
        var hasBeenAway = me.Joined.Number > 1;
        if (hasBeenAway && LostMembers.WhyStillAsking(s, v) is { } asking) return no.Add(asking);
        if (!SomebodyHearsUs(s, v, wellItself: false) && !IsLastMember(s))
            return no.Say(v.Self.Value, $"{v.Self} is starting up: no member has confirmed its heartbeats");
        return Decision.Record("admit", $"{v.Self} is admitted", new HostAdmitted(v.Self, me.Joined));
    }

    /// <summary>After a recovery there is nobody who could hear this host, or fence it for its silence.</summary>
    private static bool IsLastMember(ClusterState s) =>
        !s.Lost.IsEmpty && LostMembers.Of(s).Count() == s.Config.Hosts.Count + s.Config.Witnesses.Count - 1;

    /// <summary>Why a joined host is not admitted, as any member can tell from the journal; null if nothing there prevents it.</summary>
    public static Refusal? WhyKeptOut(ClusterState s, View v, MemberName host)
    {
        var fences = s.Host(host).Fences;
        if (fences >= s.Config.Policies.MaxFences)
            return new(
                host.Value,
                $"{host} was fenced {fences} times: it gets no VMs until released (actorha host release {host})",
                AlarmKind.Quarantine);
        if (PowerOffLifetime.IsOver(s, v, host)) return null;
        return new(
            host.Value,
            $"{host} has rejoined but gets no VMs yet: an earlier power-off command could still take effect",
            AlarmKind.SetMayStrike);
    }

    /// <summary>
    /// Whether a member has heard us recently. With <paramref name="wellItself"/>, it must also be healthy and heard directly.
    /// </summary>
    private static bool SomebodyHearsUs(ClusterState s, View v, bool wellItself) =>
        v.Peers.Values.Any(p => p.HearsUs is { } at && v.Now - at < s.Config.Timers.SuspectAfter
            && (!wellItself || p is { Direct: true, Verdict: Verdict.Alive }));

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
    /// Warns that a lost member leaves no fault tolerance (CASES.md, 15). A member whose etcd responds still votes. Its missing
    /// heartbeats are reported only if they stay away, or a bad network would raise the alarm constantly.
    /// </summary>
    public static Decision? WarnOfNoTolerance(ClusterState s, View v, Refusals no)
    {
        foreach (var witness in s.Derived.Witnesses)
        {
            if (witness == v.Self || LostMembers.Has(s, witness)) continue;
            var peer = v.Peer(witness);
            // A witness that responds intermittently does not count as lost, or the two alarms would alternate.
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
            if (h.IsLiving || LostMembers.Has(s, host)) continue;
            no.Alarm(
                AlarmKind.NoTolerance,
                host.Value,
                $"{host} is off: {Reduced(s) ?? "no fault tolerance left, no failover is possible after one more failure"}");
        }
        return null;
    }

    /// <summary>Five or more members may survive a second failure, depending on which of them vote.</summary>
    private static string? Reduced(ClusterState s) => s.Config.Hosts.Count + s.Config.Witnesses.Count >= 5
        ? "fault tolerance is reduced (actorha forecast shows what one more failure would do)"
        : null;

    /// <summary>
    /// Resets the fence count of a host that was healthy for a whole window, which ends a quarantine without an operator. It does not
    /// require admission, which a quarantined host cannot get.
    /// </summary>
    public static Decision? ResetFenceCount(ClusterState s, View v, Refusals no)
    {
        if (!v.IsHost || s.Host(v.Self) is not { Fences: > 0, IsLiving: true, IsClosed: false } me || me.Boot != v.Boot || !v.Well)
            return null;
        if (!SomebodyHearsUs(s, v, wellItself: true)) return null;
        return v.Now - v.Started > s.Config.Timers.FenceWindow
            ? Decision.Record(
                "forget",
                $"{v.Self} has been healthy for {Spans.Of(s.Config.Timers.FenceWindow)}: its fence count is reset",
                new HostReleased(v.Self, "time"))
            : null;
    }
}
