using System.Text.Json.Nodes;
using ActorHa.Lab;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>
/// The procedures of docs/recover.md, typed as they stand there. The site is the libvirt tutorial's without the
/// watchdogs and the direct cable, so that a pulled cord needs a person.
/// </summary>
[Trait("Length", "Long")]
[Trait("Part", "tutorials")]
public sealed class ProcedureTests(ITestOutputHelper output) : RecoveryProcedure(output, LibvirtServers.Page)
{
    private const string Installation = "Install the packages";

    private string Notified => $"{Shared}/notified";

    private protected override ReferenceSite Reference => new LibvirtServers(Machines);

    protected override bool ComparesOutput => false;

    [PackageFact]
    public async Task The_guest_comes_back_after_a_pulled_cord_a_power_failure_the_loss_of_two_members_and_a_rebuild()
    {
        await FollowAsync(Installation, "Create the cluster", "Join the other two", "End observe mode", "Add a guest");
        await NotifyIntoFileAsync();
        await PulledCordAsync();
        await RestartAgentAsync();
        await PowerFailureAsync();
        await RestoreSnapshotAsync();
        await RecoverQuietlyAsync();
        await AwaitMailAsync("pve1");
        await LeaveForGoodAsync();
        await RebuildAsync();
    }

    protected override string? OtherAnswerTo(string question) => question.Split(' ')[0] switch
    {
        "Address" => "none",
        "Use" => "no",
        _ => null,
    };

    private Task<string> NotifyIntoFileAsync() => Console.ShellAsync("pve1", $$"""
        touch {{Notified}}
        actorha config show >/root/cluster.conf
        echo 'cluster.notify.log { by = command, command = ["/bin/sh", "-c", "awk 1 >>{{Notified}}"] }' >>/root/cluster.conf
        actorha config apply /root/cluster.conf --yes
        """);

    private async Task PulledCordAsync()
    {
        await PullCordAsync("pve1");
        await AwaitStatusAsync("pve2", "actorha fence confirm pve1");
        await AssertViewsAgreeAsync("pve2", GuestProtection.Unprotected, "actorha fence confirm pve1");
        await StepAsync("pve2", "actorha fence confirm pve1", "pve1");
        Assert.Contains(Notices(), notice => $"{notice["body"]}".Contains("actorha fence confirm pve1"));
        await AwaitMailAsync("pve2");

        await ReconnectAsync();
        await StepAsync("pve2", "actorha vm move VM pve1");
        await AwaitMailAsync("pve1");
        await AssertViewsAgreeAsync("pve1", GuestProtection.Protected);
    }

    /// <summary>A power-off command that was under way at the confirmation may switch pve1 off once more, as the page says.</summary>
    private async Task ReconnectAsync()
    {
        await Lab.AskAsync("cord", "pve1", "in");
        await Site.AwaitAsync("pve1 to be healthy, or off again", IsHealthyOrOffAsync, Generous);
        if (await IsOffAsync()) Say((await Lab.PowerOnAsync("pve1")).Text);
        await AwaitHealthAsync();

        async Task<bool> IsOffAsync() => !(await Lab.StatusAsync())["pve1"].Power;

        async Task<bool> IsHealthyOrOffAsync() => await IsOffAsync() || (await Site.StatusAsync("pve1"))?.IsHealthy() == true;
    }

    private async Task RestartAgentAsync()
    {
        await TypeAsync("pve1", "systemctl stop actorha-agent", _ => null);
        var status = await TypeAsync("pve1", "systemctl start --no-block actorha-agent; actorha status || true", _ => null);
        Assert.Contains("for the agent to start", status);
        Assert.Contains("quorum: yes", status);
        await AwaitHealthAsync();
        await AssertViewsAgreeAsync("pve1", GuestProtection.Protected);
        var (code, text) = await Console.TryAsync("pve1", "fence probe zz");
        Assert.Equal((Cli.ExitCodes.Bad, true), (code, text.Contains("there is no host zz")));
    }

    private async Task RecoverQuietlyAsync()
    {
        var log = $"{Paths.Home("pve2")}/log/agent.log";
        var linesBefore = File.ReadLines(log).Count();
        await RecoverAndMakeWholeAsync("virsh start mail");
        var titles = Notices().Select(notice => (string)notice["title"]!).SkipWhile(title => !title.Contains("has recovered")).ToList();
        titles.ForEach(Say);
        Assert.Contains(titles, title => title.Contains("info: the recovery has ended: all guests run"));
        // The alarm processor-short is true on a busy test machine.
        Assert.DoesNotContain(titles, title => title.Contains("ALARM") && !title.Contains("waits for a processor"));
        Assert.Contains(File.ReadLines(log).Skip(linesBefore), line => line.Contains("so the stop is not announced"));
        Assert.InRange(titles.Count(title => title.Contains("recovered: ")), 0, 1);
    }

    protected override async Task WithoutMajorityAsync()
    {
        var status = (await Console.TryAsync("pve1", "status")).Text;
        Assert.Contains("mail may be down, and pve1 has no majority", status.Split('\n')[0]);
        Assert.DoesNotMatch("ConnectTimeout|being powered off", status);
        await AssertHeadlineAsync("pve1", "has no majority", "no-majority");
    }

    private Task AssertHeadlineAsync(string member, string words, string picture) => WithDashboardAsync(member, async (browser, page) =>
    {
        await Microsoft.Playwright.Assertions.Expect(page.Locator("#answer")).ToContainTextAsync(words);
        await browser.CheckAsync(page, $"site-{picture}");
    });

    protected override Task RecoveredAsync() =>
        AssertViewsAgreeAsync("pve1", GuestProtection.Unprotected, "actorha member replace witness");

    /// <summary>The notifications so far, with those in summaries.</summary>
    private List<JsonNode> Notices() =>
    [
        .. File.ReadLines(Notified).Select(line => JsonNode.Parse(line)!)
            .SelectMany(notice => notice["items"]!.AsArray().DefaultIfEmpty(notice)).OfType<JsonNode>()
            .OrderBy(notice => (DateTimeOffset)notice["at"]!),
    ];

    private async Task PowerFailureAsync()
    {
        await Task.WhenAll(Members.Select(Lab.PowerOffAsync));
        var before = Notices().Count;

        // pve1 is slow. It has power, so it gets five minutes to boot.
        await Lab.PowerOnAsync("pve1");
        await Lab.FreezeAsync("pve1");
        foreach (var member in Members.Skip(1)) await Lab.PowerOnAsync(member);
        await AwaitStatusAsync("pve2", "pve2 has just booted");
        Assert.DoesNotContain("brake", (await Console.TryAsync("pve2", "status")).Text);
        await AssertHeadlineAsync("pve2", "pve2 has just booted", "boot-wait");
        await AwaitMailAsync("pve2");

        // The wait after the boot calls nobody. The guest is reported once, when it is overdue.
        var notices = Notices().Skip(before).ToList();
        notices.ForEach(notice => Say($"{notice["name"]}: {notice["text"]}"));
        var alarm = Assert.Single(notices, notice => $"{notice["name"]}" is "brake" or "vm-down" or "vm-waits");
        Assert.Contains("pve1 has been silent for more than 2 min", $"{alarm["text"]}");
        await AwaitHealthAsync();
        await StepAsync("witness", "actorha status");
    }

    /// <summary>"Restore etcd" of docs/recover.md.</summary>
    private async Task RestoreSnapshotAsync()
    {
        var page = (await File.ReadAllTextAsync(PathOf("recover.md"))).Split("## Restore etcd")[1];
        var blocks = page.Replace("FILE", $"{Shared}/snapshot.db").Split("```");
        await Console.ShellAsync("pve1", blocks[1]);
        await TypeAsync("pve1", "actorha vm move mail pve1", _ => null);
        await TypeAsync("pve1", "actorha vm move mail pve2", _ => null);
        foreach (var member in Members) await TypeAsync(member, "systemctl stop actorha-agent actorha-etcd", _ => null);
        foreach (var member in Members) await Console.ShellAsync(member, blocks[3]);
        foreach (var member in Members) await TypeAsync(member, "systemctl start actorha-etcd actorha-agent", _ => null);
        await AwaitStatusAsync("pve1", "does not extend what was seen");
        await TypeAsync("pve1", "actorha journal accept", _ => "office");
        foreach (var member in Members)
            await Site.AwaitAsync("one cluster", async () => await Site.StatusAsync(member) is { Lineage: 2, Quorate: true }, Generous);
        await AwaitMailAsync("pve2");
    }

    /// <summary>pve2 fails with the domain of mail defined, is replaced, returns, and leaves.</summary>
    private async Task LeaveForGoodAsync()
    {
        // The page's guest has an empty disk, so it ignores its power button.
        await Console.ShellAsync("pve1", "actorha vm set mail stop-grace=0s");
        await TypeAsync("pve1", "actorha vm move mail pve2 --offline", _ => null);
        await Lab.PowerOffAsync("pve2");
        await AwaitMailAsync("pve1");
        await Site.AwaitAsync("silence", async () => (await Site.StatusAsync("pve1"))?.Members[1].BeatAgeMs > 15_000, Generous);
        await StepAsync("pve1", "actorha member replace pve2");
        await Lab.PowerOnAsync("pve2");
        await Console.BootedAsync("pve2");
        await AwaitStatusAsync("pve2", "new CA");
        await StepAsync("pve2", "actorha member remove pve2");
        Assert.Equal("", await Console.ShellAsync("pve2", "virsh list --all --name"));
        await Console.ShellAsync("pve2", "virsh define /var/backups/actorha/mail.xml; virsh undefine mail");
        await TypeAsync("pve2", "apt-get purge -y actorha", _ => null);
        Assert.Equal("", await Console.ShellAsync("pve2", "grep -rls actorha /etc/libvirt/hooks || true"));
        await Console.ShellAsync("pve2", "test -s /var/backups/actorha/*/history.db");
    }

    private async Task RebuildAsync()
    {
        await Console.ShellAsync("pve1", "echo a-long-enough-password | actorha dashboard user set ann --operator");
        await StepAsync("pve1", "actorha backup /root/actorha-backup.tar.gz");
        await Console.ShellAsync("pve1", $"cp /root/actorha-backup.tar.gz {Shared}");
        await LabBuilder.DownAsync(Description.Name, _ => { });
        await LabBuilder.UpAsync(Description, Paths, fresh: true, _ => { });
        await PrepareMachinesAsync();
        await FollowAsync(Installation);
        await Console.ShellAsync("pve1", $"cp {Shared}/actorha-backup.tar.gz /root");

        await StepAsync("pve1", "tar -xzf actorha-backup.tar.gz");
        Assert.Contains("192.0.2.13", await StepAsync("pve1", "cat actorha/members"));
        await StepAsync("pve1", "actorha init --config actorha/cluster.conf");
        await TypeAsync("pve2", "actorha join TOKEN1", _ => null);
        await TypeAsync("witness", "actorha join TOKEN2", _ => null);
        await StepAsync("pve1", "actorha protect");
        Assert.Matches("ann +operator", await TypeAsync("pve2", "actorha dashboard user list", _ => null));
        await AwaitMailAsync();
    }

    /// <summary>Waits until mail runs on that host, or on any, and checks that the site has one process of it.</summary>
    private async Task AwaitMailAsync(string? host = null)
    {
        await Site.AwaitAsync("mail to run", RunsAsync, Generous);
        Assert.Single((await Lab.StatusAsync()).Hosts.SelectMany(each => each.Processes), process => process.Role == "vm:mail");

        async Task<bool> RunsAsync() =>
            await Site.StatusAsync(host ?? "pve1") is { Vms: [{ State: VmState.Active } mail] } && (host is null || mail.Host == host);
    }
}
