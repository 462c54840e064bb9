using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>
/// A site loses its majority, in any mode. Operators recover it, or take a host out by force. They also try that too early, and switch the
/// lost members on at any moment. In the end the cluster must be whole again.
/// </summary>
internal sealed class LastHostAftermath(WorldModel world, Plan plan, Liveness liveness)
{
    /// <summary>Lets <c>--fault last-host</c> find these plans.</summary>
    public static readonly FaultKind Kind = new("the majority is lost", "last-host", 0, Whom.Nobody, (_, _, _) => null);

    private const string Who = Script.Operator;

    /// <summary>Seconds for the command, and for the lost members to boot, to wait for an answer, and to do their worst.</summary>
    private const int CommandTakes = 12, ReturnTakes = 90;

    private readonly Random _dice = new(plan.LastFault!.Salt);

    private ClusterState State => world.Journal.State;

    /// <summary>One plan in twelve gets it. Four hosts are left out, because their members come and go.</summary>
    public static Plan Add(Plan plan, Random own) => own.Next(12) > 0 || plan.Variant.Size.Count > 3
        ? plan
        : plan with { Fate = Fate.Healed, Aftermath = Aftermath.LastHost, LastFault = new Fault(0, Kind.Name, 0, 0, own.Next(1 << 20)) };

    public void Play()
    {
        var last = world.Hosts[_dice.Next(world.Hosts.Length)];
        world.Say("aftermath", $"{last.Name} is to be the last host");
        if (OneIn(6)) LeaveByForce(last);
        else Recover(last, [.. world.Members.Remove(last).OrderBy(_ => _dice.Next())]);
        liveness.Demand();
        world.Audit.Throw();
    }

    /// <summary>The host is only cut off. The others must still not start its guests beside it.</summary>
    private void LeaveByForce(SimMember host)
    {
        world.Recovery.Leave(host);
        if (!host.IsInstalled) Fail($"{host.Name} has left by force while it heard the others");
        world.Isolate(host.Name.Value);
        world.Run(UpTo(10));
        world.Recovery.Leave(host);
        world.Run(ReturnTakes);
        host.Join();
    }

    private void Recover(SimMember last, List<SimMember> lost)
    {
        var copyEndsAt = LoseTheMajority(last, lost);
        var returnsEarly = OneIn(3);
        if (returnsEarly) SwitchOn(lost, within: CommandTakes);
        if (!returnsEarly && OneIn(3)) StartByHand(last);
        world.Recovery.Recover(last, copyEndsAt, confirmsWitness: !OneIn(4));
        world.Run(CommandTakes);
        if (!world.Recovery.HasHappened)
        {
            if (!returnsEarly) Fail($"{last.Name} is alone, and cannot recover the cluster");
            return;
        }

        if (!returnsEarly)
        {
            DemandGuests(last);
            world.Recovery.HasNewSecrets = OneIn(3);
            if (OneIn(3)) Reboot(last);
            SwitchOn(lost, within: 20);
        }

        world.Run(ReturnTakes);
        if (OneIn(2)) CutOffAndReboot(last, lost);
        if (!last.Machine.Powered) Fail($"{last.Name} was powered off");
        foreach (var member in lost)
        {
            world.Recovery.Replace(member);
            world.Run(5);
        }
    }

    /// <summary>Returns the newest entry in the last host's own etcd.</summary>
    private int? LoseTheMajority(SimMember last, List<SimMember> lost)
    {
        int? copyEndsAt = OneIn(3) ? world.Journal.Count : null;
        last.EtcdUp = copyEndsAt is null;
        world.Admin.Command(AnyCommand());
        world.Run(UpTo(8));
        foreach (var member in lost)
        {
            if (OneIn(3)) TryTooEarly(last);
            member.Machine.BmcIsDead = OneIn(2);
            member.Machine.BootTime = TimeSpan.FromDays(1);
            member.Machine.PowerOff(fence: false);
            world.Run(OneIn(2) ? 0 : UpTo(10));
        }

        last.EtcdUp = true;
        if (OneIn(2)) Reboot(last);

        // An armed watchdog resets the last host meanwhile. A lost host that a policy has powered on is disconnected again.
        world.Run(ReturnTakes);
        foreach (var member in lost)
        {
            member.Machine.PowerOff(fence: false);
            member.Machine.BootTime = null;
        }

        return copyEndsAt;
    }

    private Command AnyCommand()
    {
        var vm = State.Config.Vms.Keys.ElementAt(_dice.Next(State.Config.Vms.Count));
        return _dice.Next(8) switch
        {
            0 => new SetMaintenance(true, null, Who),
            1 => new Unprotect(Who),
            2 => new StopCluster(Who),
            3 => new WantVm(vm, false, Who),
            _ => new MoveVm(vm, null, Who) { Mode = world.Operations ? MoveMode.PreferLive : MoveMode.Offline },
        };
    }

    /// <summary>Under pressure, somebody starts a guest past the hook before reading the manual.</summary>
    private void StartByHand(SimMember last)
    {
        var (vm, config) = State.Config.Vms.ElementAt(_dice.Next(State.Config.Vms.Count));
        if (config.HasOtherStarters && last.Hypervisor.ProcessOf(vm) is null) last.Machine.Spawn(vm, null);
    }

    private void TryTooEarly(SimMember last)
    {
        world.Recovery.Recover(last);
        world.Run(CommandTakes);
        if (world.Recovery.HasHappened) Fail($"{last.Name} has recovered the cluster beside a running member");
    }

    /// <summary>Each wanted guest runs, or has a recorded reason why it cannot: memory, its hosts, its data.</summary>
    private void DemandGuests(SimMember last)
    {
        bool IsSettled(VmName vm) => State.Vm(vm) is { Wanted: false } or { Waiting: not null }
            || last.Hypervisor.ProcessOf(vm) is not null
            || last.Mind!.Refusals.Any(refusal => refusal.Alarm && refusal.Subject == vm.Value);
        bool IsDone() => State.Host(last.Name).IsFit
            && (State.IsObserving || State.Maintenance is not null || State.Config.Vms.Keys.All(IsSettled));
        for (var seconds = 0; !IsDone(); seconds += 5)
        {
            if (seconds > Liveness.Bound) Fail($"{last.Name} has recovered the cluster, and does not start the guests");
            world.Run(5);
        }

        world.Run(10);
    }

    /// <summary>The lost members have heard the recovered host once, or have seen its new CA, and must remember that.</summary>
    private void CutOffAndReboot(SimMember last, List<SimMember> lost)
    {
        world.Network.Separate([last]);
        foreach (var member in lost) Reboot(member);
        world.Run(ReturnTakes);
        world.Heal();
    }

    private void SwitchOn(List<SimMember> members, double within)
    {
        foreach (var member in members)
            world.Time.After(TimeSpan.FromSeconds(UpTo(within)), () =>
            {
                world.Say("aftermath", $"{member.Name} is switched on");
                member.Machine.BmcIsDead = false;
                member.Machine.PowerOn();
            });
    }

    private static void Reboot(SimMember member)
    {
        member.Machine.PowerOff(fence: false);
        member.Machine.PowerOn();
    }

    private bool OneIn(int cases) => _dice.Next(cases) == 0;

    private double UpTo(double seconds) => _dice.NextDouble() * seconds;

    private void Fail(string what)
    {
        world.Audit.Breach("I6", $"{what}; {liveness.Refusals()}");
        world.Audit.Throw();
    }
}
