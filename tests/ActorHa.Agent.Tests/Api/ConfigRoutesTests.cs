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
            var applied = new ConfigurationApplied(number, ConfigMark.For(number, text).Sha256, text, ClusterConfig.None, "ann");
            readModel.Keep(new JournalEntry(1, number, $"{number}", new("pve1"), default, "", "", [], "", "", [applied]), default);
        }
        Assert.Equal("first", ConfigRoutes.Origin(readModel, new(readModel, null), ConfigMark.For(1, "first"), "pve1:/file")?.Text);
        Assert.Null(ConfigRoutes.Origin(readModel, new(readModel, null), ConfigMark.For(1, "other"), "pve1:/file"));
    }
}
