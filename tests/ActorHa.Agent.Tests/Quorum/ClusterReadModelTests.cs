using ActorHa.Agent.Quorum;
using ActorHa.Core;

namespace ActorHa.Agent.Tests.Quorum;

/// <summary>What is kept for those who only look.</summary>
public sealed class ClusterReadModelTests
{
    [Fact]
    public void A_configuration_is_kept_by_its_digest_and_not_by_its_text()
    {
        var readModel = new ClusterReadModel();
        var config = ClusterConfig.None with { Name = "ponyville" };
        var entry = new JournalEntry(1, 7, "id", new MemberName("applejack"), DateTimeOffset.UnixEpoch, "apply", "because", [], "", "",
            [new ConfigurationApplied(3, "digest", new string('#', 1 << 20), config, "operator")]);
        readModel.Keep(entry, DateTimeOffset.UnixEpoch);
        var kept = Assert.IsType<ConfigurationApplied>(Assert.Single(Assert.Single(readModel.Entries(null, 10)).Entry.Events));
        Assert.Equal((3, "digest", "", "operator"), (kept.Number, kept.Sha256, kept.Text, kept.Operator));
        Assert.Same(ClusterConfig.None, kept.Config);
    }

    /// <summary>The mind reads from the beginning until it learns where its copy goes on: the newest entries have no gap.</summary>
    [Fact]
    public void Entries_before_a_gap_are_dropped_from_the_newest_entries()
    {
        var readModel = new ClusterReadModel();
        foreach (var index in new[] { 1, 2, 3, 100, 101 }) readModel.Keep(Entry(index), DateTimeOffset.UnixEpoch);
        Assert.Equal([100L, 101], readModel.Entries(null, 10).Select(e => e.Entry.Index));
        Assert.NotNull(readModel.When(2));
    }

    [Fact]
    public void Recalled_entries_are_available_until_the_archived_state_is_rejected()
    {
        var readModel = new ClusterReadModel();
        readModel.Recall([Entry(40)]);
        Assert.Equal((DateTimeOffset.UnixEpoch.AddDays(40), "entry 40"), (readModel.When(40), readModel.Find(40)!.Because));
        Assert.Empty(readModel.Entries(null, 10));
        readModel.Recall([]);
        Assert.Null(readModel.When(40) ?? readModel.Find(40)?.When);
    }

    private static JournalEntry Entry(long index) =>
        new(1, index, "id", new("applejack"), DateTimeOffset.UnixEpoch.AddDays(index), "test", $"entry {index}", [], "", "", []);
}
