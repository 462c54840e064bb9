using System.Text.Json;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>What a failover has cost the whole simulator: three agents, and the world with its checks.</summary>
/// <param name="Guests">How many guests have failed over.</param>
/// <param name="Entries">The journal's entries until the last guest was recorded as running.</param>
/// <param name="Seconds">The simulated time until then.</param>
/// <param name="AllocatedMib">The memory that was allocated until then.</param>
/// <param name="ProcessorMs">The processor time until then.</param>
/// <param name="WindowMs">The processor time of the 30 simulated seconds after the fault, which are alike for all sizes.</param>
public sealed record FailoverCost(int Guests, int Entries, double Seconds, double AllocatedMib, double ProcessorMs, double WindowMs)
{
    /// <summary>The first rounds also compile the code, so the cheapest round counts.</summary>
    private const int Rounds = 10;

    private const double StepSeconds = 0.005;
    private const double WindowSeconds = 30;
    private const double LongestFailoverSeconds = 120;

    /// <summary>Prints the cost for each number of guests.</summary>
    public static int Print(Options options)
    {
        var sizes = options.Numbers("cost") is [_, ..] given ? given : [20, 200];
        var rounds = Enumerable.Range(0, Rounds).SelectMany(_ => sizes).Select(guests => Of(Boot(guests)));
        var costs = rounds.GroupBy(cost => cost.Guests).Select(Cheapest).ToList();
        if (!options.Has("json")) Console.WriteLine("guests  entries  simulated s  allocated MiB    processor ms   the same in 30 s");
        foreach (var cost in costs)
            Console.WriteLine(options.Has("json") ? JsonSerializer.Serialize(cost, JsonSerializerOptions.Web) : cost.Row(costs[0]));
        return 0;
    }

    /// <summary>A site with a file's defaults, whose first host runs all guests. Each has a disk of its own.</summary>
    public static WorldModel Boot(int guests, Action<Site.Builder>? change = null)
    {
        var world = new WorldModel(seed: 1, Cadence.Agent);
        world.Boot(Site.Config(site =>
        {
            site.HasFileDefaults = true;
            site.Vms.Clear();
            foreach (var host in world.Hosts) site.Hosts[host.Name] = site.Hosts[host.Name] with { MemoryMb = guests };
            var vm = Site.Builder.Vm(priority: 50, memory: 1, [.. world.Hosts.Select(host => host.Name)]);
            for (var n = 0; n < guests; n++) site.Vms[new($"vm{n:0000}")] = vm with { Definition = $"@disk{n}" };
            change?.Invoke(site);
        }));
        return world;
    }

    /// <summary>Cuts the first host's power, and returns the simulated time until the journal has every guest on the second.</summary>
    public static double FailOver(WorldModel world)
    {
        var began = world.Time.Now;
        world.Hosts[0].Machine.PowerOff(fence: false);
        foreach (var vm in world.Journal.State.Vms.Keys)
            while (!Presence.IsActiveOn(world.Journal.State, vm, world.Hosts[1].Name))
            {
                if ((world.Time.Now - began).TotalSeconds > LongestFailoverSeconds) throw new BreachException($"{vm} has not failed over");
                world.Run(StepSeconds);
            }
        return (world.Time.Now - began).TotalSeconds;
    }

    /// <summary>Measures a failover of a site that has booted.</summary>
    public static FailoverCost Of(WorldModel world)
    {
        var entriesBefore = world.Journal.Count;
        var bytesBefore = GC.GetAllocatedBytesForCurrentThread();
        var timeBefore = Environment.CpuUsage.TotalTime;

        var seconds = FailOver(world);
        var processorMs = MillisecondsUsed();
        var allocatedMib = (GC.GetAllocatedBytesForCurrentThread() - bytesBefore) / (double)(1 << 20);
        var entries = world.Journal.Count - entriesBefore;

        world.Run(Math.Max(0, WindowSeconds - seconds));
        return new(world.Journal.State.Vms.Count, entries, seconds, allocatedMib, processorMs, MillisecondsUsed());

        double MillisecondsUsed() => (Environment.CpuUsage.TotalTime - timeBefore).TotalMilliseconds;
    }

    private static FailoverCost Cheapest(IEnumerable<FailoverCost> rounds) =>
        rounds.MinBy(cost => cost.ProcessorMs)! with { WindowMs = rounds.Min(cost => cost.WindowMs) };

    private string Row(FailoverCost first) =>
        $"{Guests,6}{Entries,9}{Seconds,13:0.00}{AllocatedMib,15:0.0}"
        + $"{ProcessorMs,9:0.0} {ProcessorMs / first.ProcessorMs,5:0.0}x{WindowMs,12:0.0} {WindowMs / first.WindowMs,5:0.0}x";
}
