using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation.Tests;

/// <summary>A member forecasts a host's loss; then that host loses its power, and the simulated cluster does what it does.</summary>
public sealed class ForecastTests
{
    [Fact]
    [Trait("Length", "Long")]
    public void Forecast_and_outcome_agree_in_200_runs()
    {
        var forecasts = Enumerable.Range(1, 200).Select(seed => Play(seed, SiteSize.Two)).ToList();
        // The runs must have met each kind of answer.
        var vms = forecasts.Where(forecast => forecast.Obstacle is null).SelectMany(forecast => forecast.Vms).ToList();
        Assert.InRange(vms.Count(vm => vm.Target is not null), 100, int.MaxValue);
        Assert.All(
            ["waits for memory", "to make room", "not marked", "lacks"], words => Assert.Contains(vms, vm => vm.Reason.Contains(words)));
        Assert.All(
            ["maintenance", "quorum", "cannot be fenced"], words => Assert.Contains(forecasts, f => f.Obstacle?.Contains(words) == true));
        Assert.Contains(forecasts, forecast => forecast.WatchdogWait is not null);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(6)]
    [Trait("Length", "Long")]
    public void Forecast_and_outcome_agree_on_a_larger_site(int hosts)
    {
        var forecasts = Enumerable.Range(1, 40).Select(seed => Play(seed, SiteSize.Of(hosts)!)).ToList();
        Assert.Contains(forecasts, forecast => forecast.Vms.Select(vm => vm.Target).OfType<MemberName>().Distinct().Count() > 1);
        Assert.Contains(forecasts, forecast => forecast.Obstacle is not null);
    }

    [Theory]
    [InlineData(2, 60)]
    [InlineData(3, 20)]
    [Trait("Length", "Medium")]
    public void Forecast_and_outcome_agree_under_placement_rules_and_a_start_order(int hosts, int runs)
    {
        var vms = Enumerable.Range(1, runs).SelectMany(seed => Play(seed, SiteSize.Of(hosts)!, rules: seed).Vms).ToList();
        Assert.All(["must run", "to answer"], words => Assert.Contains(vms, vm => vm.Reason.Contains(words)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public void The_times_of_one_failover_forecast_those_of_the_next(int startsAtOnce)
    {
        var variant = Variant.Plain with { Vms = 8, StartsAtOnce = startsAtOnce };
        var world = Boot(1, variant);
        var (first, second) = (world.Members[0], world.Members[1]);
        first.Machine.PowerOff(fence: false);
        world.Run(30);
        first.Machine.PowerOn();
        world.Run(300);
        var times = new FailoverTimes(variant.Config(), [Last(world)]).Of(SimForecast.Of(world, first, second.Name));

        second.Machine.PowerOff(fence: false);
        var died = world.Wall;
        world.Run(30);
        Assert.Equal(7, times.Count);
        Assert.All(times, vm =>
        {
            var runs = world.Journal.Entries.Last(entry => entry.Events.OfType<VmActive>().Any(active => active.Vm == vm.Key)).When;
            // The last heartbeat is up to 0.1 s older than the death.
            Assert.InRange((vm.Value - (runs - died)).TotalSeconds, -0.15, 0.15);
        });
    }

    private static PastFailover Last(WorldModel world)
    {
        var entries = world.Journal.Entries.ToList();
        var proof = entries.Last(entry => entry.Events.Any(e => e is HostFenced));
        return PastFailover.Read(proof, entries, world.Journal.State.Config.Timers)!;
    }

    private static HostForecast Play(int seed, SiteSize size, int? rules = null)
    {
        var random = new Random(seed);
        var variant = Plan.Plain(seed, size).Variant with { Rules = rules, Change = builder => Vary(builder, new Random(seed)) };
        var world = Boot(seed, variant);
        var (victim, survivor) = (world.Hosts[seed % size.Count], world.Hosts[(seed + 1) % size.Count]);
        Disturb(world, victim, survivor, random);
        // A failing fence device shows at its next check.
        var check = Math.Max(world.Journal.State.Config.Timers.ProtectionCheck.TotalSeconds, 30);
        // The VMs of a host that was lost before wait for its locks.
        world.Run(world.Chassis.Silent ? 2 * check : 60 + (size == SiteSize.Two ? 0 : world.Storage.Lease.TotalSeconds));
        var before = world.Journal.State.Config.Vms.Keys.ToDictionary(vm => vm, vm => world.RunsOn(vm.Value).SingleOrDefault());
        var forecast = SimForecast.Of(world, world.Pick([.. world.Members.Where(member => member.Machine.Powered)]), victim.Name);

        var index = world.Journal.State.Index;
        victim.Machine.PowerOff(fence: false);
        // It is dead, whatever a policy tries.
        victim.Machine.BootTime = TimeSpan.FromDays(1);
        world.Run(150);

        var expected = new Dictionary<VmName, string?>(before);
        foreach (var vm in forecast.Vms) expected[vm.Vm] = vm.Target?.Value;
        var outcome = before.Keys.ToDictionary(vm => vm, vm => world.RunsOn(vm.Value).SingleOrDefault());
        Assert.True(expected.SequenceEqual(outcome), Tell(expected, outcome));
        var starts = world.Journal.Entries.Where(entry => entry.Index > index)
            .SelectMany(entry => entry.Events.OfType<VmStarting>().Select(start => (entry.Who, start.Vm)));
        // Each host starts its VMs in the order of the forecast, independently of the other hosts.
        foreach (var host in world.Hosts)
        {
            var order = forecast.Vms.Where(vm => vm.Target == host.Name && vm is { After.Count: 0, Timeout: null })
                .Select(vm => vm.Vm).ToList();
            var started = starts.Where(start => start.Who == host.Name).Select(start => start.Vm).Where(order.Contains).Distinct();
            Assert.True(order.SequenceEqual(started), Tell(order, started));
        }
        var all = starts.Select(start => start.Vm).ToList();
        foreach (var vm in forecast.Vms.Where(vm => vm.Timeout is null))
            Assert.All(vm.After, other => Assert.True(all.IndexOf(other) < all.IndexOf(vm.Vm), Tell([other, vm.Vm], all)));
        return forecast;

        string Tell<T>(IEnumerable<T> forecast, IEnumerable<T> real) =>
            $"seed {seed}\nforecast {string.Join(' ', forecast)}\noutcome {string.Join(' ', real)}\n"
            + string.Join('\n', world.Story.TakeLast(30));
    }

    private static WorldModel Boot(int seed, Variant variant)
    {
        var world = new WorldModel(seed, Cadence.Agent, variant.Size);
        variant.Prepare(world);
        world.Boot(variant.Config());
        return world;
    }

    private static void Vary(Site.Builder site, Random random)
    {
        foreach (var (name, vm) in site.Vms.ToList())
        {
            site.Vms[name] = vm with
            {
                MemoryMb = 32 * random.Next(1, 4),
                Priority = random.Next(5),
                Preemptible = random.Next(3) == 0,
                Hosts = random.Next(10) == 0 ? [.. vm.Hosts.Take(1)] : vm.Hosts,
            };
        }
    }

    private static void Disturb(WorldModel world, SimMember victim, SimMember survivor, Random random)
    {
        var (witness, state) = (world.Admin, world.Journal.State);
        var vm = state.Config.Vms.Keys.ElementAt(random.Next(state.Config.Vms.Count));
        switch (random.Next(12))
        {
            case 7 or 8 when world.Hosts.Length > 2: survivor.Machine.PowerOff(fence: false); break;
            case 0: witness.Command(new SetMaintenance(true, null, "test")); break;
            case 1 when witness != victim: witness.Machine.PowerOff(fence: false); break;
            case 2: witness.Command(new WantVm(vm, false, "test")); break;
            case 3: witness.Command(new SetStandby(survivor.Name, true, "test")); break;
            case 6: world.Chassis.Silent = true; break;
            case 4 or 5 when state.Owns(victim.Name, vm): survivor.Machine.CannotStart.Add(vm); break;
        }
    }
}
