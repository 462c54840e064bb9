using ActorHa.Core;
using ActorHa.World;
using Xunit.Abstractions;

namespace ActorHa.Simulation.Tests;

/// <summary>A failover on a busy or large site. Times are simulated, and work is counted in entries and bytes.</summary>
public sealed class BusyFailoverTests(ITestOutputHelper output)
{
    private const int Clients = 4;

    /// <summary>The faults fall on different moments of the commands' bursts and pauses.</summary>
    private static readonly double[] Delays = [1, 1.03, 1.06, 1.09, 1.12, 1.15, 1.18, 1.21];

    [Theory]
    [InlineData("rainbowdash", 1)]
    [InlineData("witness", 1)]
    [InlineData("rainbowdash", 40)]
    [InlineData("witness", 40)]
    public void Four_clients_that_never_pause_make_a_failover_at_most_a_fifth_longer(string member, int guests)
    {
        var calm = Delays.Average(delay => SecondsOfFailover(guests, delay, clientsAt: null));
        var busy = Delays.Average(delay => SecondsOfFailover(guests, delay, clientsAt: member));
        output.WriteLine($"{guests} guests: {calm:0.000} s, and {busy:0.000} s with clients at {member}");
        Assert.InRange(busy, 0, calm * 1.2);
    }

    [Fact]
    public void Guests_that_may_all_start_at_once_need_few_entries()
    {
        var world = FailoverCost.Boot(100, site => site.Policies = site.Policies with { StartsAtOnce = 100 });
        var cost = FailoverCost.Of(world);
        output.WriteLine($"{cost}");
        Assert.InRange(cost.Entries, 3, 35);
    }

    [Fact]
    public void Ten_times_the_guests_need_at_most_seven_times_the_entries_and_twenty_five_times_the_allocations()
    {
        // The first failover also allocates what the runtime and the serialiser keep for good.
        FailoverCost.Of(FailoverCost.Boot(20));
        var small = FailoverCost.Of(FailoverCost.Boot(20));
        var large = FailoverCost.Of(FailoverCost.Boot(200));
        output.WriteLine($"{small}\n{large}");
        Assert.InRange(large.Entries, 0, small.Entries * 7);
        Assert.InRange(large.AllocatedMib, 0, small.AllocatedMib * 25);
    }

    private static double SecondsOfFailover(int guests, double delay, string? clientsAt)
    {
        var world = FailoverCost.Boot(guests);
        if (clientsAt is not null) StartClients(world, world[clientsAt]);
        world.Run(delay);
        if (clientsAt is not null) Assert.True(world[clientsAt].Answers.Count(answer => answer.Accepted) > Clients * 2);
        return FailoverCost.FailOver(world);
    }

    /// <summary>Each client gives its next command as soon as it has an answer. Every command leads to an entry.</summary>
    private static void StartClients(WorldModel world, SimMember member)
    {
        var given = 0;
        member.Gate = effect =>
        {
            if (effect is AnswerCommand) world.Time.After(TimeSpan.Zero, Give);
            return true;
        };
        for (var client = 0; client < Clients; client++) Give();

        void Give() => member.Command(new ReleaseHost(world.Hosts[1].Name, $"script {++given}"));
    }
}
