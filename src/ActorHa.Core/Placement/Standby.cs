namespace ActorHa.Core;

/// <summary>Keeps a host free of VMs, or no longer.</summary>
public sealed record SetStandby(MemberName Host, bool On, string Operator) : Command(Operator);

/// <summary>A person keeps a host free of VMs: it votes and fences, and VMs run there only where no other host can take them. A reboot does not end it.</summary>
public sealed record StandbyBegan(MemberName Host, string Operator) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Host, h => h with { Standby = Operator });
}

/// <summary>The host takes VMs again; what has left it does not come back by itself.</summary>
public sealed record StandbyEnded(MemberName Host, string Operator) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Host, h => h with { Standby = null });
}

/// <summary>Empties a host that a person set to standby: one VM after the other, as a person would move them (docs/cases.md, 48).</summary>
internal static class StandbyRules
{
    /// <summary>What a person's order records, or why it is refused.</summary>
    public static Decision Order(ClusterState s, SetStandby c)
    {
        if (!s.Config.Hosts.ContainsKey(c.Host)) return Decision.Nothing("refused", $"there is no host {c.Host}");
        var set = s.Host(c.Host).Standby;
        return (c.On, set) switch
        {
            (true, not null) => Decision.Nothing(CommandDecider.Already, $"{c.Host} is in standby already, set by {set}"),
            (false, null) => Decision.Nothing(CommandDecider.Already, $"{c.Host} is not in standby"),
            (true, _) =>
                Decision.Record(
                    "standby on",
                    $"{c.Operator} sets {c.Host} to standby: its VMs move to other hosts where possible",
                    new StandbyBegan(c.Host, c.Operator)),
            _ => Decision.Record("standby off", $"{c.Operator} ends standby of {c.Host}: it takes VMs again", new StandbyEnded(c.Host, c.Operator)),
        };
    }

    /// <summary>The host itself moves the next of its VMs, the most important one first, when no other is on its way.</summary>
    public static Decision? Empty(ClusterState s, View v, Refusals no)
    {
        if (!v.IsHost || v.Stopping || s.Maintenance is not null || s.Host(v.Self) is not { Standby: { } person, Leaving: false, IsFit: true } me || me.Boot != v.Boot) return null;
        return MoveNext(s, v, no, person);
    }

    private static Decision? MoveNext(ClusterState s, View v, Refusals no, string person)
    {
        var here = s.Config.Vms.Where(vm => s.Owns(v.Self, vm.Key)).OrderByDescending(vm => vm.Value.Priority).ThenBy(vm => vm.Key).ToList();
        if (here.Count == 0) return null;
        if (s.Config.Vms.FirstOrDefault(vm => IsOnItsWay(s.Vm(vm.Key), vm.Value)) is { Value: not null } busy) return no.Say(v.Self.Value, $"{v.Self} is in standby: the next VM leaves it when {busy.Key} runs");
        foreach (var (vm, config) in here)
            if (Target(s, v, vm, config) is { } target)
                return Decision.Record("standby", $"{v.Self} is in standby: {vm} moves to {target}", new VmMoveOrdered(vm, target, $"{person} (standby)"));
        return no.Say(v.Self.Value, $"{v.Self} is in standby, and keeps {string.Join(", ", here.Select(vm => $"{vm.Key} ({(vm.Value.Failover ? "no other host can take it" : "not marked for failover")})"))}");
    }

    /// <summary>
    /// One at a time is enough, and where one fails the next would fail, too: it is tried there, then elsewhere, or it waits and says why. What
    /// may not move is tried for ever: nobody waits for that.
    /// </summary>
    private static bool IsOnItsWay(VmState vm, VmConfig config)
    {
        if (!vm.Wanted || vm.Waiting is not null) return false;
        if ((!config.Failover || vm.Pin is not null) && vm.Failures > 0) return false;
        return vm.Phase != VmPhase.Active || vm.MoveTo is not null;
    }

    private static MemberName? Target(ClusterState s, View v, VmName vm, VmConfig config)
    {
        var state = s.Vm(vm);
        if (!s.MayMove(vm) || !state.Wanted) return null;
        foreach (var host in Placer.Allowed(s, config, state))
            if (host != v.Self && s.Host(host) is { IsFit: true, Leaving: false, Standby: null } && v.Peer(host).Verdict == Verdict.Alive && !state.GaveUpOn.Contains(host)
                && s.Config.Hosts[host].MemoryMb - Placer.MemoryUsed(s, host) >= config.MemoryMb) return host;
        return null;
    }
}
