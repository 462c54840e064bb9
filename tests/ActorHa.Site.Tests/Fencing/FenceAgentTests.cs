using ActorHa.Lab;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>A whole site behind fence_intelmodular: somebody else's program switches and reads, the proof stays ours.</summary>
[Trait("Length", "Long")]
public sealed class FenceAgentTests(FenceAgentSite site, ITestOutputHelper output) : SiteTests<FenceAgentSite>(site, output)
{
    [SiteFact(FenceAgentSite.Programs)]
    public async Task A_host_that_loses_power_is_proven_off_by_the_agents_own_status()
    {
        var protection = (await Running.StatusAsync("witness"))!.Members.Single(m => m.Name == "applejack").Protection!;
        Say($"protection: {protection.Detail}");
        Assert.Contains("TRUST-OFF", protection.Detail, StringComparison.Ordinal);
        await RecoveredAsync(await Lab.PowerOffAsync("applejack"));
        await FencedOnceAsync();
        var proof = (await EventsAsync("witness")).Single(e => e.Name == "HostFenced").Json.GetProperty("proof").GetProperty("says").EnumerateArray().Select(s => s.GetString()!).ToList();
        foreach (var line in proof) Say(line);
        Assert.Contains(proof, line => line.StartsWith("off again after", StringComparison.Ordinal) && line.Contains("fence_intelmodular", StringComparison.Ordinal));
        await EndOrRenewAsync();
    }

    [SiteFact(FenceAgentSite.Programs)]
    public async Task With_an_agent_that_takes_seven_seconds_a_call_one_member_gives_the_proof_in_three_calls()
    {
        // The agent runs this several times; it waits once for each run. $PPID is always 1, and members share other process IDs.
        var slow = Site.SnmpGet;
        await File.WriteAllTextAsync(slow, $"""
            #!/bin/sh
            read _ _ _ run _ </proc/self/stat
            mkdir {slow}.$run.$(cut -d ' ' -f 22 /proc/$run/stat) 2>&- && sleep 6.7
            exec snmpget "$@"
            """);
        var text = await File.ReadAllTextAsync(Site.Paths.ClusterConf);
        await Site.ConfigureAsync($"{text}\ncluster.devices.ims.patience = 30s\n");
        long? call = null;
        async Task<bool> HasMeasuredAsync(string member) =>
            (call = (await Running.StatusAsync(member))?.Members.Single(m => m.Name == "applejack").Protection?.RoundTripMs) > 6500;
        await Running.AwaitAsync(
            "the checks to have measured it",
            async () => await HasMeasuredAsync("witness") && await HasMeasuredAsync("rainbowdash"),
            TimeSpan.FromMinutes(5));
        var recovery = await RecoveredAsync(await Lab.FreezeAsync("applejack"));
        Say($"a call takes {call} ms; from the request to the proof: {recovery.Proven - recovery.Noticed:0} ms");
        Assert.Single(await EventsAsync("witness"), e => e.Name == "FenceSwitching");
        Assert.InRange(recovery.Proven - recovery.Noticed, 20_000, (3.5 * call!.Value) + 2000);
        await RenewAsync();
    }

    [SiteFact(FenceAgentSite.Programs)]
    public async Task A_probe_shows_and_records_the_agents_answers_without_the_password()
    {
        var file = Path.Combine(Site.Paths.Dir, "probe.json");
        var said = await Lab.AskAsync(
            "inside",
            ["witness", "dotnet", Path.Combine(Needs.Artifacts!, "actorha.dll"), "fence", "probe", "applejack", "--record", file]);
        var recorded = await File.ReadAllTextAsync(file);
        Say(said.Text);
        Assert.Contains("status: Status: ON", said.Text, StringComparison.Ordinal);
        Assert.Contains("resource-agent", recorded, StringComparison.Ordinal);
        Assert.DoesNotContain(new SiteDescription().Chassis.Password, recorded, StringComparison.Ordinal);
        await EndAsync();
    }

    [SiteFact(FenceAgentSite.Programs)]
    public async Task A_frozen_host_is_switched_off_by_the_agent_and_proven_off()
    {
        await RecoveredAsync(await Lab.FreezeAsync("applejack"));
        Assert.True(await IsOffAsync("applejack"));
        await FencedOnceAsync();
        await EndOrRenewAsync();
    }
}
