using System.Text.Json.Nodes;
using ActorHa.Lab;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>Notifications on a whole site. The channel is a command that writes to the shared storage, and fails on demand.</summary>
[Trait("Length", "Long")]
public sealed class NotificationTests(ShippedSite site, ITestOutputHelper output) : SiteTests<ShippedSite>(site, output)
{
    private const string Script = """
        cd "$(dirname "$0")" || exit 2
        line=$(cat)
        if [ -e away ]; then printf '%s\n' "$line" >>refused; exit 1; fi
        printf '%s\n' "$line" >>accepted
        """;

    private static readonly string[] Members = ["applejack", "rainbowdash", "witness"];

    private string Folder => Path.Combine(Site.Paths.Shared, "notifications");

    [SiteFact]
    public async Task The_vms_that_restart_after_a_blackout_are_reported()
    {
        await ConfigureAsync();
        await BlackoutAsync(Members);
        foreach (var member in Members) Say((await Lab.PowerOnAsync(member)).Text);
        var notice = await AwaitAsync("accepted", n => (string?)n["kind"] == "recovery");
        Assert.Matches("recovered: .*; applejack rebooted unexpectedly$", (string)notice["title"]!);
        Assert.All(SiteFiles.Vms, vm => Assert.Contains($"{vm} runs on ", (string)notice["text"]!, StringComparison.Ordinal));
        await RenewAsync();
    }

    [SiteFact]
    public async Task A_queued_notification_survives_the_power_loss_of_the_member_that_had_it()
    {
        await ConfigureAsync();
        await File.WriteAllTextAsync(Path.Combine(Folder, "away"), "");
        Say((await Lab.KillAsync("applejack", "vm:mail")).Text);
        var queued = await AwaitAsync("refused", n => (string?)n["kind"] == "recovery");
        Assert.Matches("recovered: mail runs on applejack again; it had failed on applejack$", (string)queued["title"]!);
        // The others get their copies with their next reports.
        await AwaitAsync("refused", n => (string?)n["id"] == (string?)queued["id"], times: 2);
        Say((await Lab.PowerOffAsync((string)queued["member"]!)).Text);
        File.Delete(Path.Combine(Folder, "away"));
        // A member that was too slow for that creates the notification again, with a new id.
        await AwaitAsync("accepted", n => (string?)n["title"] == (string?)queued["title"]);
        await RenewAsync();
    }

    private async Task ConfigureAsync()
    {
        // The shared storage outlasts a site.
        if (Directory.Exists(Folder)) Directory.Delete(Folder, recursive: true);
        var script = Path.Combine(Directory.CreateDirectory(Folder).FullName, "channel.sh");
        await File.WriteAllTextAsync(script, Script);
        var text = await File.ReadAllTextAsync(Site.Paths.ClusterConf);
        await Site.ConfigureAsync($"{text}\ncluster.notify.ops {{ by = command, command = [ /bin/sh, \"{script}\" ] }}\n");
        await UntilAsync("the management cluster to be complete", async () =>
            (await Running.SiteAsync("witness"))?.Members.All(m => m.WhyNot.Length == 0) == true);
    }

    private async Task<JsonNode> AwaitAsync(string file, Func<JsonNode, bool> isIt, int times = 1)
    {
        var path = Path.Combine(Folder, file);
        // The last line may not be complete yet.
        async Task<IEnumerable<JsonNode>> ReadAsync() =>
            File.Exists(path) ? (await File.ReadAllTextAsync(path)).Split('\n').SkipLast(1).Select(line => JsonNode.Parse(line)!) : [];
        await Running.AwaitAsync(
            $"the notification to be {file}", async () => (await ReadAsync()).Count(isIt) >= times, TimeSpan.FromMinutes(3));
        var all = (await ReadAsync()).ToList();
        foreach (var notice in all) Say($"{file}: {notice["title"]} (from {notice["member"]})");
        return all.First(isIt);
    }
}
