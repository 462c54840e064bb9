using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>From what people have to a recovery, by the pages alone: the way there is <see cref="ImportedSite"/>.</summary>
[Trait("Length", "Long")]
public sealed class ImportTests(ImportedSite site, ITestOutputHelper output) : SiteTests<ImportedSite>(site, output)
{
    [SiteFact(ImportedSite.Programs)]
    public async Task Domains_that_were_imported_go_on_and_run_on_the_other_host_when_theirs_loses_power()
    {
        foreach (var line in Site.Progress) Say(line);
        Assert.Equal(Site.Before.OrderBy(vm => vm.Key), await VmProcessesAsync("applejack"));
        await RecoveredAsync(await Lab.PowerOffAsync("applejack"));
        await FencedOnceAsync();
        Assert.Equal(["lists", "mail"], (await VmProcessesAsync("rainbowdash")).Keys);
        await EndAsync();
    }
}
