using ActorHa.Lab;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>The procedures of docs/outages.md and docs/recover.md, typed as they stand there, on the libvirt tutorial's site.</summary>
[Trait("Length", "Long")]
public sealed class ProcedureTests(ITestOutputHelper output) : TutorialSiteTests(output, "tutorial-libvirt.md")
{
    private const string Installation = "Install the packages";

    private static string Manual => File.ReadAllText(PathOf("outages.md")) + File.ReadAllText(PathOf("recover.md"));

    [PackageFact]
    public async Task The_guest_comes_back_after_a_pulled_cord_a_power_failure_the_loss_of_two_members_and_a_rebuild()
    {
        await FollowAsync(Installation, "Create the cluster", "Join the other two", "End observe mode", "Add a guest");
        await PulledCordAsync();
        await PowerFailureAsync();
        await LastHostAsync();
        await MakeWholeAsync();
        await RebuildAsync();
    }

    private async Task PulledCordAsync()
    {
        await PullCordAsync("pve1");
        await AwaitStatusAsync("pve2", "actorha fence confirm pve1");
        await Site.AwaitAsync("a minute of silence", IsLongSilentAsync, Generous);
        await StepAsync("pve2", "actorha fence confirm pve1", "pve1");
        await AwaitMailAsync("pve2");

        new LabNetwork(Description).SetBmc("pve1", isReachable: true);
        await StepAsync("pve2", "actorha power on pve1");
        await AwaitHealthAsync();
        await StepAsync("pve2", "actorha vm move VM pve1");
        await AwaitMailAsync("pve1");

        async Task<bool> IsLongSilentAsync() =>
            (await Site.StatusAsync("pve2"))?.Members.Any(member => member is { Name: "pve1", BeatAgeMs: > 65_000 }) == true;
    }

    private async Task PowerFailureAsync()
    {
        await Task.WhenAll(Members.Select(Lab.PowerOffAsync));
        foreach (var member in Members.Reverse()) await Lab.PowerOnAsync(member);
        await AwaitHealthAsync();
        await AwaitMailAsync();
        await StepAsync("witness", "actorha status");
    }

    private async Task LastHostAsync()
    {
        await TypeAsync("pve1", "actorha vm move mail pve2", _ => null);
        await AwaitMailAsync("pve2");
        await Lab.PowerOffAsync("witness");
        await PullCordAsync("pve2");

        await AwaitStatusAsync("pve1", "actorha cluster recover");
        await StepAsync("pve1", "actorha cluster recover", "pve2");
        await AwaitMailAsync("pve1");
    }

    private async Task MakeWholeAsync()
    {
        new LabNetwork(Description).SetBmc("pve2", isReachable: true);
        foreach (var member in Members.Except(["pve1"]))
        {
            await Lab.PowerOnAsync(member);
            await Site.AwaitAsync($"{member} to boot", async () => await Site.StatusAsync(member) is not null, Generous);
            await TypeAsync(member, Documented("actorha member remove pve2").Replace("pve2", member), _ => null);
            await TypeAsync("pve1", Documented("actorha member replace pve2").Replace("pve2", member), _ => null);
            await TypeAsync(member, "actorha join TOKEN1", _ => null);
        }

        await StepAsync("pve1", "actorha doctor");
        await AwaitHealthAsync();
    }

    private async Task RebuildAsync()
    {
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
        await AwaitMailAsync();
    }

    private static string Documented(string command)
    {
        Assert.Contains(command, Manual);
        return command.Replace(" VM ", " mail ");
    }

    private Task<string> StepAsync(string member, string command, string? answer = null) =>
        TypeAsync(member, Documented(command), _ => answer);

    private async Task PullCordAsync(string host)
    {
        new LabNetwork(Description).SetBmc(host, isReachable: false);
        await Lab.PowerOffAsync(host);
    }

    private Task AwaitStatusAsync(string member, string advice) => Site.AwaitAsync($"the advice {advice}", async () =>
        (await StepAsync(member, "actorha status")).ReplaceLineEndings(" ").Contains(advice, StringComparison.Ordinal), Generous);

    private Task AwaitHealthAsync() =>
        Site.AwaitAsync("health", async () => (await Site.StatusAsync("pve1"))?.IsHealthy() == true, Generous);

    /// <summary>Waits until mail runs on that host, or on any, and checks that the site has one process of it.</summary>
    private async Task AwaitMailAsync(string? host = null)
    {
        await Site.AwaitAsync("mail to run", RunsAsync, Generous);
        Assert.Single((await Lab.StatusAsync()).Hosts.SelectMany(each => each.Processes), process => process.Role == "vm:mail");

        async Task<bool> RunsAsync() =>
            await Site.StatusAsync(host ?? "pve1") is { Vms: [{ State: VmState.Active } mail] } && (host is null || mail.Host == host);
    }
}
