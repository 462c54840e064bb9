using ActorHa.FaultyAgent;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>Failover needs none of the agent's background jobs.</summary>
[Trait("Length", "Long")]
public sealed class FailingJobsTests(MortalSite site, ITestOutputHelper output) : SiteTests<MortalSite>(site, output)
{
    [SiteFact]
    public async Task A_failover_works_while_every_background_job_throws_and_the_jobs_come_back()
    {
        string[] files = [.. new[] { "rainbowdash", "witness" }.Select(m => Path.Combine(Site.Paths.Disk(m), "actorha", FailingJobs.FileName))];
        var agent = (await Lab.StatusAsync())["rainbowdash"].Process("agent")!.Pid;
        foreach (var file in files) await File.WriteAllTextAsync(file, "");
        string[] jobs = ["history", "notifications", "journal watch", "list of managed VMs", "failover check", "etcd leader"];
        await UntilAsync("an alarm for each job", async () =>
        {
            var alarms = (await Running.StatusAsync("rainbowdash"))?.Alarms.Where(a => a.Name == "job-failing").ToList() ?? [];
            return jobs.All(job => alarms.Exists(a => a.Because.Contains($"\"{job}\" keeps failing on rainbowdash", StringComparison.Ordinal)));
        });
        var list = Path.Combine(Site.Paths.Disk("rainbowdash"), "actorha", "hook");
        Directory.Delete(list, recursive: true);

        // The jobs fail until the VMs run, so a failover that waited for one would never end.
        await RecoveredAsync(await Lab.PowerOffAsync("applejack"));
        await FencedOnceAsync();
        Assert.False(Directory.Exists(list));

        foreach (var file in files) File.Delete(file);
        await UntilAsync("the list of managed VMs to be written again", () => Task.FromResult(Directory.Exists(list)));
        Assert.Equal(agent, (await Lab.StatusAsync())["rainbowdash"].Process("agent")?.Pid);
        await EndAsync();
    }
}
