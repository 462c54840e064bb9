using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation.Tests;

/// <summary>The checks about people's guests, needless reboots and forecasts find a breach that is planted.</summary>
public sealed class SiteAuditTests
{
    private static readonly VmName Vm = new("vm0");

    private readonly WorldModel _world = new(1, Cadence.Agent);

    public SiteAuditTests()
    {
        var variant = Variant.Plain with { Operations = "libvirt" };
        variant.Prepare(_world);
        _world.Boot(variant.Config(), Run.Settle);
    }

    private SimMember Owner => _world.Hosts[0];

    private SimMember Other => _world.Hosts[1];

    private Epoch Epoch => _world.Journal.State.Vm(Vm).Epoch;

    [Theory]
    [InlineData(1, false)]
    [InlineData(10, true)]
    public void A_start_beside_an_unmanaged_guest_counts_once_an_agent_could_know_of_it(int seconds, bool isFound)
    {
        _world.Inventory.Create(Other, "clone", _world.Storage.Configured(Vm)!);
        _world.Run(seconds);
        Restart();
        Assert.Equal(isFound, Finds("while the unmanaged guest clone on rainbowdash writes"));
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void A_start_beside_a_copy_by_hand_counts_unless_its_host_had_no_agent(bool isAgentDown, bool isFound)
    {
        if (isAgentDown) Other.CrashAgent(TimeSpan.FromHours(1));
        Other.Machine.Unkillable.Add(Vm);
        People.StartPastTheHook(_world, Other, Vm);
        _world.Run(10);
        Restart();
        Assert.Equal(isFound, Finds("while vm0 on rainbowdash writes"));
    }

    [Fact]
    public void A_start_beside_a_guest_that_has_left_the_cluster_counts()
    {
        Owner.CrashAgent(TimeSpan.FromHours(1));
        _world.Outside.Take(Owner, Vm, TimeSpan.FromSeconds(1));
        _world.Run(2);
        Restart();
        Assert.True(Finds("while vm0 outside the cluster writes"));
    }

    [Fact]
    public void A_reboot_for_a_move_needs_a_lasting_obstacle()
    {
        Plant(new VmMoveOrdered(Vm, Other.Name, "ann"), new VmMovePlanned(Vm, MoveMode.PreferLive, "ann"));
        Plant(new VmMovePlanned(Vm, MoveMode.Offline, "ann"));
        Assert.True(Finds("nothing that lasts keeps it from being migrated"));
    }

    [Fact]
    public void A_move_into_a_host_in_standby_is_found()
    {
        Plant(new VmMoveOrdered(Vm, Other.Name, "ann"), new StandbyBegan(Other.Name, "ann"));
        Plant(new VmStopping(Vm, Epoch, SimMember.RunOf(1), "it moves"));
        Assert.True(Finds("which has gone into standby"));
    }

    [Fact]
    public void A_forecast_that_does_not_come_true_is_found()
    {
        var plan = new Plan(1, Variant.Plain, 1, 0, Fate.Healed, []) { Aftermath = Aftermath.Forecast };
        Assert.Null(Run.Play(plan).Breach);
        var broken = Run.Play(plan, world => world.OnMessage = _ =>
            world.Chassis.Silent |= world.Hosts.Any(host => host.Machine.BootTime is not null));
        Assert.Contains("the forecast promised", broken.Breach, StringComparison.Ordinal);
    }

    /// <summary>As a wrong member would do it, past every rule.</summary>
    private void Restart()
    {
        Owner.Machine.End(Vm);
        Plant(new VmStarting(Vm, Epoch, new Incarnation(1), SimMember.RunOf(1)));
        Owner.Machine.Spawn(Vm, Epoch);
    }

    private void Plant(params Event[] events) => _world.Journal.Plant(Owner, "because", events);

    private bool Finds(string words) => _world.Audit.Breaches.Any(breach => breach.Contains(words, StringComparison.Ordinal));
}
