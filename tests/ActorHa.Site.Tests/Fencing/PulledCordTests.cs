using System.Text.Json.Nodes;
using ActorHa.Dashboard.Tests;
using ActorHa.Lab;
using ActorHa.Ports.Api;
using Xunit.Abstractions;
using static Microsoft.Playwright.Assertions;

namespace ActorHa.Site.Tests;

/// <summary>Each host has only a BMC, which Debian's fence_ipmilan reaches. Notifications go into a file.</summary>
public sealed class BmcOnlySite : SiteUnderTest
{
    public const string Programs = "chromium ipmi_sim ipmitool /usr/sbin/fence_ipmilan";

    public SiteDescription Description { get; private set; } = new();

    public string Notified => Path.Combine(Paths.Shared, "notified");

    protected override string Agent => Path.Combine(Needs.Artifacts!, "actorha-agent.dll");

    protected override string? Missing => Needs.Missing(Programs);

    protected override SiteDescription Describe(SiteDescription site) =>
        Description = site with { Device = "fence_ipmilan", Dashboards = LabDashboards.For(site, isSecure: false) };

    protected override Task BeforeConfigurationAsync()
    {
        // The shared folder outlives a lab.
        File.Delete(Notified);
        return File.AppendAllTextAsync(Paths.ClusterConf, $$"""

            cluster.hosts.rainbowdash.memory = 2G
            cluster.vms.monitor { failover = yes, hosts = [applejack, rainbowdash] }
            cluster.notify.log { by = command, command = ["/bin/sh", "-c", "awk 1 >>{{Notified}}"] }
            """);
    }
}

[Trait("Length", "Long")]
public sealed class PulledCordTests(BmcOnlySite site, ITestOutputHelper output) : SiteTests<BmcOnlySite>(site, output)
{
    private const string Survivor = "rainbowdash";

    [SiteFact(BmcOnlySite.Programs)]
    public async Task The_status_the_dashboard_and_the_notification_begin_with_the_same_sentences()
    {
        using var forwarder = new DashboardForwarder(Site.Description);
        await using var browser = await Browser.StartAsync(LabDashboards.Password);
        var phone = await browser.OpenAsync(Site.Description.Dashboards!.UrlOf(Survivor), Browser.Phone);
        foreach (var member in (string[])[Survivor, "witness"]) await Lab.CutAsync(member, "chassis");
        await Lab.PowerOffAsync("applejack");
        var pulled = DateTimeOffset.UtcNow;

        await AllBeginWithAsync("pulled-cord", "Its BMC at 192.168.41.2 does not answer", "actorha fence confirm applejack");
        var guests = await Running.GetAsync<GuestListDto>(Survivor, ApiContract.Guests);
        Assert.All(guests!.Guests, guest => Assert.Equal("lost", guest.State));

        await Expect(phone.Locator("#host-applejack")).ToContainTextAsync("not ready");
        var confirmation = new FenceConfirmCommand("applejack", "applejack", "test");
        await Running.AwaitAsync("a confirmation to be possible", IsPossibleAsync, TimeSpan.FromMinutes(3));
        Assert.True((await Running.PostAsync(Survivor, ApiContract.FenceConfirm, confirmation)).Accepted);
        await AllBeginWithAsync("confirmed", "lists, mail, monitor, tickets are back", "actorha power on applejack");
        var down = Assert.Single(Notices(), notice => (string?)notice["name"] == "vm-down");
        Assert.Contains("ALARM: lists, mail, monitor, tickets are down", (string?)down["title"]);
        Say($"{down["member"]} has sent \"{down["title"]}\" after {((DateTimeOffset)down["at"]! - pulled).TotalSeconds:0} s");
        await phone.ClickAsync("[data-vm=mail] a");
        await Expect(phone.Locator("#settings")).ToContainTextAsync("mail.img");
        await browser.CheckAsync(phone, "guest");

        async Task<bool> IsPossibleAsync() =>
            (await Running.PostAsync(Survivor, ApiContract.Preview + ApiContract.FenceConfirm, confirmation)).Accepted;

        async Task AllBeginWithAsync(string picture, string phrase, string command)
        {
            await Expect(phone.Locator(".answer")).ToContainTextAsync(phrase);
            await Expect(phone.Locator(".next code")).ToHaveTextAsync(command);
            await Expect(phone.Locator(".next")).ToBeInViewportAsync();
            await browser.CheckAsync(phone, picture);
            var situation = (await Running.StatusAsync(Survivor))!.Situation!;
            var script = $"dotnet {Needs.Artifacts}/actorha.dll status || true";
            var status = (await Lab.AskAsync("inside", Survivor, "sh", "-c", script)).Text;
            Say(status);
            Assert.StartsWith(situation.Text, string.Join(' ', status.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries)));
            Assert.DoesNotContain("import", status);
            try
            {
                await UntilAsync("the notification", () => Task.FromResult(Bodies().Exists(BeginsWithSituation)));
            }
            finally
            {
                Bodies().ForEach(Say);
            }

            // A witness does not poll the power, so until its next check of the device it knows only that there is no proof.
            bool BeginsWithSituation(string body) => body
                .Replace("has not confirmed that it is off", "does not answer", StringComparison.Ordinal)
                .StartsWith(situation.Text, StringComparison.Ordinal);
        }
    }

    private List<string> Bodies() => Notices().ConvertAll(notice => (string)notice["body"]!);

    private List<JsonNode> Notices() =>
        File.Exists(Site.Notified) ? [.. File.ReadLines(Site.Notified).Select(line => JsonNode.Parse(line)!)] : [];
}
