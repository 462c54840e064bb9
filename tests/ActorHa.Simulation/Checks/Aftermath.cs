using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>What is tried on a site that has recovered: whatever the faults have left behind must not spoil the next failover.</summary>
public enum Aftermath
{
    /// <summary>Nothing.</summary>
    None,

    /// <summary>A member forecasts the loss of a host, and that host loses its power.</summary>
    Forecast,

    /// <summary>The same on a site with a lasting damage, such as a broken link or a dead etcd member.</summary>
    ForecastWithDamage,

    /// <summary>A host loses its guests' link. Its VMs must end up where a failover would have put them.</summary>
    Isolation,

    /// <summary>A host dies with its BMC, and nobody confirms that. The other hosts must still move VMs, and fence a further one.</summary>
    UnprovableFence,

    /// <summary>All members but one host are lost, and operators use the commands for that.</summary>
    LastHost,

    /// <summary>The first fence level reports "off" for running hosts. It must be disarmed before a silence moves a guest.</summary>
    FalseOff,
}

/// <summary>Plays an <see cref="Aftermath"/>.</summary>
public sealed class AftermathRun(WorldModel world, Plan plan, Liveness liveness)
{
    /// <summary>Seconds after which every member has repeated a check of a fence device that had failed.</summary>
    private const int Settle = 35;

    /// <summary>Seconds for a failover: a watchdog's proof, a file server's lease of 90 s, the start order, and retries.</summary>
    private const int FailoverWithin = 240;

    /// <summary>Seconds in which a damage may have a host fenced or emptied.</summary>
    private const int SettleAfterDamage = 75;

    /// <summary>A move that cannot begin fails after a minute.</summary>
    private const int MoveWithin = 70;

    private readonly Random _dice = Plan.Dice(plan.Seed, 4);
    private int _orders;

    private ClusterState State => world.Journal.State;

    private List<SimMember> Hosts =>
        [.. world.Hosts.Where(host => host is { IsConfigured: true, IsInstalled: true, Machine.Powered: true })];

    /// <summary>Seconds after which every member has checked the fence devices again, and has repeated a check that was in doubt.</summary>
    private double DevicesAreCheckedWithin => (State.Config.Timers.ProtectionCheck + State.Config.Timers.RetryMost).TotalSeconds * 1.5;

    /// <summary>An order from the safety phase has come late: it may undo what was promised.</summary>
    private bool IsDisturbed => world.Audit.Counts.Disturbances != _orders;

    /// <summary>Each site that is healed entirely gets one.</summary>
    public static Aftermath Draw(Plan plan, Random own)
    {
        if (plan.Fate != Fate.Healed) return Aftermath.None;
        var isFenced = plan.Variant is { Protected: Protected.Yes, Watchdogs: null, Size.Count: > 2 };
        if (isFenced && own.Next(3) > 0) return Aftermath.UnprovableFence;
        if (own.Next(8) == 0) return Aftermath.FalseOff;
        return own.Next(3) == 0 ? Aftermath.Forecast : Aftermath.ForecastWithDamage;
    }

    /// <summary>Plays it, if the site is still well after a pause.</summary>
    public void Play()
    {
        if (plan.Aftermath == Aftermath.None) return;
        world.Run(Settle);
        if (world.Audit.Exempt(Exemption.NotAtRest, !liveness.IsWell)) return;
        if (plan.Aftermath == Aftermath.Isolation) new IsolationAftermath(world, plan.LastFault!, liveness).Play();
        else if (plan.Aftermath == Aftermath.LastHost) new LastHostAftermath(world, plan, liveness).Play();
        else if (plan.Aftermath == Aftermath.FalseOff) DisarmsAFalseLevel();
        else if (plan.Aftermath != Aftermath.UnprovableFence) KeepsTheForecast();
        else if (Hosts.Count > 2) GoesOnBesideAnUnprovableFence();
    }

    /// <summary>Does one or two lasting damages that lose no VM by themselves, and lets every member notice them.</summary>
    private void Damage()
    {
        List<Fault> damages = plan.LastFault is { } given ? [given] : DrawDamages();
        foreach (var damage in damages) Catalogue.Of(damage.Kind).Start(world, damage);

        var isDeviceCutOff = !world.Members.All(world.Network.ReachesChassis);
        world.Run(Math.Max(SettleAfterDamage, isDeviceCutOff ? DevicesAreCheckedWithin : 0));
    }

    private List<Fault> DrawDamages()
    {
        List<string> kinds =
            ["link cut", "link cut", "link cut one way", "main link unplugged", "chassis unreachable", "etcd member down", "agent down"];
        return [.. Enumerable.Range(0, 1 + _dice.Next(2)).Select(_ => Of(Pick(kinds)))];

        Fault Of(string kind) => new(0, kind, _dice.Next(world.Size), 0, _dice.Next(1 << 20));
    }

    private void KeepsTheForecast()
    {
        if (plan.Aftermath == Aftermath.ForecastWithDamage) Damage();
        var living = Hosts.FindAll(host => State.Host(host.Name).IsLiving);
        if (living.Count == 0) return;
        var victim = plan.Victim is { } number ? world.Hosts[number] : Pick(living);
        // An agent that has started without quorum knows no host yet, and has no forecast for any.
        var askable = Hosts.Append(world.Admin).Where(member => member.Mind?.State.Host(victim.Name).IsLiving == true).ToList();
        if (askable.Count == 0) return;
        var forecast = SimForecast.Of(world, Pick(askable), victim.Name);
        var began = world.Time.Now;
        Kill(victim);
        VmForecast? Broken() => forecast.Vms.FirstOrDefault(vm => vm.Target is not null && !HasStarted(vm));
        if (Within(FailoverWithin, () => Broken() is null)) return;
        Fail($"the forecast promised {Broken()!.Vm} on {Broken()!.Target} after the loss of {victim.Name}");

        bool HasStarted(VmForecast vm) => world.Starts.Where(start => start.At >= began && start.Vm == vm.Vm)
            .Any(start => start.Host == vm.Target || world.Audit.Exempt(Exemption.AnotherReplica, vm.Loss is not null));
    }

    private void DisarmsAFalseLevel()
    {
        if (Hosts.Count < 2) return;

        world.Say("aftermath", "the first fence level ignores commands, and reports every host as off");
        (world.Chassis.Odd, world.Chassis.Ignores) = (Power.Off, true);
        if (!Within(DevicesAreCheckedWithin, () => Hosts.TrueForAll(host => Arming.WhyNot(State, host.Name).Length > 0)))
            Fail("a fence level that reports off for running hosts is still armed");
        if (IsDisturbed) return;

        world.Isolate(Pick(Hosts).Name.Value);
        world.Run(3);
        world.Heal();
        world.Run(10);
    }

    private void GoesOnBesideAnUnprovableFence()
    {
        // Operators sit at the last host where there is no witness.
        var dead = Pick([.. Hosts.Where(host => host != world.Admin)]);
        var isInMaintenance = _dice.Next(2) == 0;
        if (isInMaintenance) Order(new SetMaintenance(true, null, Script.Operator));
        dead.Machine.BmcIsDead = true;
        Kill(dead);
        // Its end begins a search, which the dead host cannot answer.
        if (isInMaintenance) Order(new SetMaintenance(false, null, Script.Operator));
        world.Run(10);
        if (world.Operations) Moves();
        if (Hosts.Count < 3 || Hosts.FindAll(HasVmThatMayMove) is not [_, ..] candidates) return;
        var next = Pick(candidates);
        Kill(next);
        if (!Within(Liveness.Bound, () => !State.Host(next.Name).IsLiving))
            Fail($"{next.Name} is not fenced, because the fence of {dead.Name} cannot be proven");
    }

    private void Moves()
    {
        var running = State.Config.Vms.Keys.Where(vm => Hosts.Exists(host => State.Owns(host.Name, vm))).ToList();
        if (running.Count == 0) return;
        var vm = Pick(running);
        Order(new MoveVm(vm, null, Script.Operator) { Mode = MoveMode.Live });
        if (!Within(MoveWithin, () => State.Vm(vm).MoveTo is null && State.OperationOf(vm) is null))
            Fail($"the move of {vm} was accepted, and neither ends nor fails");
    }

    private bool HasVmThatMayMove(SimMember host) => State.Config.Vms.Any(vm =>
        vm.Value is { Failover: true, Hosts.IsEmpty: true } && State.Owns(host.Name, vm.Key)
        && State.Vm(vm.Key) is { Wanted: true, Pin: null });

    private void Order(Command command)
    {
        world.Admin.Command(command);
        world.Run(1);
    }

    private void Kill(SimMember host)
    {
        world.Say("aftermath", $"{host.Name} loses its power for good");
        host.Machine.BootTime = TimeSpan.FromDays(1);
        host.Machine.PowerOff(fence: false);
    }

    private bool Within(double seconds, Func<bool> isDone)
    {
        _orders = world.Audit.Counts.Disturbances;
        for (var waited = 0; waited < seconds && !isDone() && !IsDisturbed; waited++) world.Run(1);
        return isDone() || world.Audit.Exempt(Exemption.DisturbedAgain, IsDisturbed);
    }

    private void Fail(string what)
    {
        world.Audit.Breach("I6", $"{what}; {liveness.Refusals()}");
        world.Audit.Throw();
    }

    private T Pick<T>(List<T> of) => of[_dice.Next(of.Count)];
}
