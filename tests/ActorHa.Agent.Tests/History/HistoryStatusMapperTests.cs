using ActorHa.Agent.History;

namespace ActorHa.Agent.Tests.History;

/// <summary>The status of an archive that fails, or is catching up.</summary>
public sealed class HistoryStatusMapperTests
{
    [Fact]
    public void An_archive_fault_raises_an_alarm_with_a_runbook()
    {
        var alarm = Assert.Single(Of(new(17, "database or disk is full")).Alarms);
        Assert.Equal("history-not-kept", alarm.Name);
        Assert.Equal("the history cannot be written on applejack since entry 17: database or disk is full", alarm.Because);
        Assert.Empty(Of(new(17, "database or disk is full")).Refusals(100_000));
        Assert.Empty(Of(new(17, null)).Alarms);
    }

    [Theory]
    [InlineData(0, 100_000, false)]
    [InlineData(45_000, 100_000, true)]
    [InlineData(99_990, 100_000, false)]
    public void A_large_archive_backlog_is_reported_and_a_small_one_is_not(long index, long newest, bool said)
    {
        var words = Of(new(index, null)).Refusals(newest).Select(r => r.Because);
        Assert.Equal(said ? ["the history is being archived: 45000 of 100000 entries done"] : [], words);
    }

    private static HistoryStatusMapper Of(JournalArchiveStatus standing) => new(CopyBench.Applejack, () => standing);
}
