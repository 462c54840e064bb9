using ActorHa.Agent.Api;
using ActorHa.Agent.Quorum;
using ActorHa.Configuration;
using ActorHa.Core;

namespace ActorHa.Agent.Tests.Api;

public sealed class ConfigRoutesTests
{
    [Fact]
    public void The_origin_of_a_file_has_its_text_also_while_its_entry_is_recent()
    {
        var readModel = new ClusterReadModel();
        foreach (var (number, text) in new[] { (1, "first"), (2, "second") })
        {
            var applied = new ConfigurationApplied(number, ConfigVersionHeader.For(number, text).Sha256, text, ClusterConfig.None, "ann");
            readModel.Keep(new JournalEntry(1, number, $"{number}", new("pve1"), default, "", "", [], "", "", [applied]), default);
        }
        Assert.Equal("first", ConfigRoutes.Origin(readModel, new(readModel, null), ConfigVersionHeader.For(1, "first"), "pve1:/file")?.Text);
        Assert.Null(ConfigRoutes.Origin(readModel, new(readModel, null), ConfigVersionHeader.For(1, "other"), "pve1:/file"));
    }

    [Fact]
    public void An_older_text_is_found_by_undoing_patches()
    {
        var (readModel, state) = (new ClusterReadModel(), ClusterState.Empty);
        var texts = Enumerable.Range(1, 4).Select(number => $"# {new string('x', 9000)}\n# version {number}\n").ToList();
        foreach (var text in texts)
        {
            var mark = ConfigVersionHeader.For(state.ConfigNumber + 1, text);
            var events = ConfigPatch.Shorten(state, [new ConfigurationApplied(mark.Number, mark.Sha256, text, ClusterConfig.None, "ann")]);
            state = state.Evolve(events, mark.Number);
            readModel.Keep(new JournalEntry(1, mark.Number, "", new("pve1"), default, "", "", [], "", "", events), default);
        }

        readModel.Publish(new(state, JournalHead.Empty, 0, new View { Self = new("pve1"), Run = new("run") }, [], null));
        Assert.Single(readModel.Configurations());
        Assert.Equal(texts[1], ConfigRoutes.Origin(readModel, new(readModel, null), ConfigVersionHeader.For(2, texts[1]), "pve1:/file")?.Text);
    }
}
