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
}
