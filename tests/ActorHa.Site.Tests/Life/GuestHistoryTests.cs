using ActorHa.Lab.Guests;
using ActorHa.Lab.Referee;

namespace ActorHa.Site.Tests;

public sealed class GuestHistoryTests
{
    [Theory]
    [InlineData("0 1 2 3 4 5", 0, 0, 0)]
    [InlineData("0 1 2 3 4 0 4 5", 1, 0, 0)]
    [InlineData("0 1 2 3 0 2 3", 1, 0, 0)]
    [InlineData("0 1 2 3 4 0 2 3", 1, 1, 3)]
    [InlineData("0 1 2 3 4 5 6 0 0 1 2", 2, 3, 5)]
    public void Only_completed_writes_count_as_lost(string counters, int restarts, long lostWrites, int lostSeconds)
    {
        var lines = counters.Split(' ').Select((counter, second) => SerialLine.Parse($"{second * 1000} 1 mail any 0 {counter}")!);

        var history = GuestHistory.Of(new GuestMarks([.. lines]), sinceMs: 500);

        Assert.Equal(new(TimeSpan.FromSeconds(1), restarts, lostWrites, TimeSpan.FromSeconds(lostSeconds)), history);
    }

    [Theory]
    [InlineData("a1 a2 a3", 0, 0, 0)]
    [InlineData("a1 a2 b3 b4", 1, 0, 0)]
    [InlineData("a1 a2 a3 a4 b2", 1, 3, 2)]
    public void A_container_has_lost_the_writes_whose_numbers_it_uses_again(string writes, int restarts, long lostWrites, int lostSeconds)
    {
        var history = GuestHistory.OfContainer(ContainerLines(writes), from: 1);

        Assert.Equal(new(TimeSpan.FromSeconds(1), restarts, lostWrites, TimeSpan.FromSeconds(lostSeconds)), history);
    }

    [Fact]
    public void A_container_that_runs_twice_is_noticed() =>
        Assert.Throws<InvalidDataException>(() => GuestHistory.OfContainer(ContainerLines("a1 b1 a2"), from: 1));

    private static IEnumerable<string> ContainerLines(string writes) =>
        writes.Split(' ').Select((write, second) => $"pve1 {write[0]} {write[1..]} {second}.000000");
}
