using ActorHa.Lab.Demo;
using ActorHa.Ports.Api;

namespace ActorHa.Site.Tests;

/// <summary>Has an older version write a journal with checkpoints, a history and a backup, and has today's version open them.</summary>
internal sealed class StoredData(RunningSite site, MemberConsole console)
{
    private const string Host = "rainbowdash";

    private static readonly TimeSpan Generous = TimeSpan.FromMinutes(10);

    private string[] _history = [];
    private ConfigDto? _configuration;

    /// <summary>Large configurations make checkpoints due. The second one deletes the journal's first entries.</summary>
    public async Task WriteAsync(string configuration)
    {
        var comments = string.Concat(Enumerable.Repeat($"# {new string('x', 97)}\n", 2000));
        await site.AwaitAsync("two checkpoints", async () =>
        {
            var number = (await site.StatusAsync(Host))!.ConfigNumber;
            var text = $"{configuration}\n{comments}cluster.vms.mail.priority = {100 + number}\n";
            await site.PostAsync(Host, ApiContract.ConfigApply, new ApplyConfigCommand(text, number, "test"));
            return (await site.HistoryAsync(Host, 0)).Count(entry => entry.Command == "checkpoint") >= 2;
        }, Generous);
        await console.RunAsync(Host, "backup /root/backup.tar.gz");
        _configuration = await ConfigurationAsync(Host);
        _history = await HistoryAsync();
        Assert.StartsWith("1 ", _history[0]);
    }

    /// <summary>The witness has no history database, so its state can come only from the checkpoint in etcd.</summary>
    public async Task AssertJournalAndHistoryAsync()
    {
        Assert.Equal(_configuration!.Text, (await ConfigurationAsync("witness")).Text);
        Assert.Equal(_history, (await HistoryAsync()).Take(_history.Length));
    }

    /// <summary>Makes a new cluster from the backup, on the only member that is still on.</summary>
    public async Task AssertBackupAsync()
    {
        const string Members = "--host applejack=192.168.41.11 --host rainbowdash=192.168.41.12 --witness witness=192.168.41.13";
        await site.AwaitAsync(
            "the host to leave", async () => (await console.TryAsync(Host, $"member remove {Host} --force --yes")).Code == 0, Generous);
        await console.ShellAsync(Host, "tar -C /root -xzf /root/backup.tar.gz");
        var printed = await console.RunAsync(
            Host, $"init --yes {Members} --config /root/actorha/cluster.conf --fence-password-file /root/actorha/ims-password");
        Assert.Contains("lists, mail, monitor, tickets", printed);
        Assert.StartsWith(_configuration!.Text, (await ConfigurationAsync(Host)).Text);
    }

    private async Task<ConfigDto> ConfigurationAsync(string member) => (await site.GetAsync<ConfigDto>(member, ApiContract.Config))!;

    private async Task<string[]> HistoryAsync() =>
        [.. (await site.HistoryAsync(Host, 0)).Select(entry => $"{entry.Index} {entry.When:O} {entry.Events.Count} {entry.Because}")];
}
