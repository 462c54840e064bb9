using ActorHa.Lab.Demo;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>A site of Proxmox VE whose QDevice has stopped voting.</summary>
[Trait("Length", "Long")]
public sealed class ProxmoxDeadQDeviceTests(ProxmoxSite site, ITestOutputHelper output) : SiteTests<ProxmoxSite>(site, output)
{
    private const string Survivor = "rainbowdash";

    [SiteFact(ProxmoxSite.Programs)]
    public async Task The_guests_fail_over_the_host_stays_off_and_a_restarted_agent_restores_the_vote()
    {
        await File.WriteAllTextAsync(Site.Node(Survivor).QDeviceDead, "");
        await DoctorSaysAsync("QDevice does not vote");

        Say((await Lab.PowerOffAsync("applejack")).Text);
        await UntilAsync("the configurations to move", () => Task.FromResult(Recovery.Vms.All(vm => Site.NodeOf(vm) == Survivor)));
        await UntilAsync("the guests to run", async () => (await VmProcessesAsync(Survivor)).Count == 2);
        await UntilAsync("the witness to know of the vote", IsRecordedAsLoweredAsync);

        await Lab.KillAsync(Survivor, "agent");
        await UntilAsync("the agent's next run", async () =>
            (await EventsAsync("witness")).Any(e => e is { Name: "AgentStarted", Host: Survivor }));
        await DoctorSaysAsync("only without the QDevice");
        await UntilAsync("the witness to give the precaution", async () =>
            (await Running.StatusAsync("witness"))?.Situation?.Detail.Contains("only without the QDevice") == true);
        var whileLowered = await EventsAsync("witness");

        await Lab.PowerOnAsync("applejack");
        await UntilAsync("the vote to return", async () => !await IsRecordedAsLoweredAsync());
        Assert.Contains("votes (u32) = 1", (await Site.RunAsync(Survivor, "corosync-cmapctl", "quorum.")).Said);
        Assert.False(File.Exists(Site.Node(Survivor).QDeviceDaemonStopped));
        Assert.DoesNotContain(whileLowered, e => e.Name is "PowerOnOrdered" or "VmFailed");
        await EndAsync();
        Assert.Equal("", Site.Refused);
    }

    private async Task<bool> IsRecordedAsLoweredAsync()
    {
        var votes = (await EventsAsync("witness")).Where(e => e.Name == "DeviceVoteRecorded").Select(e => $"{e.Json.GetProperty("vote")}");
        return string.Equals(votes.LastOrDefault(), "lowered", StringComparison.OrdinalIgnoreCase);
    }

    private Task DoctorSaysAsync(string problem) => UntilAsync($"the doctor to say '{problem}'", async () =>
    {
        var doctor = await Lab.AskAsync("inside", Survivor, "sh", "-c", $"dotnet {Needs.Artifacts}/actorha.dll doctor --json || true");
        return doctor.Text.Contains(problem, StringComparison.Ordinal);
    });
}
