using ActorHa.Lab.Guests;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>Faults in the middle of a domain's live move: the guest ends up running exactly once.</summary>
public sealed class LibvirtMigrationFaultTests(LibvirtHookedSite site, ITestOutputHelper output) : LibvirtHookedTests(site, output)
{
    [SiteFact("libvirtd")]
    [Trait("Length", "Long")]
    public async Task The_source_loses_power_and_the_vm_is_started_on_the_target()
    {
        var hold = await MovingAsync();
        await Lab.PowerOffAsync(Here);
        File.Delete(hold);
        await RunsAsync("mail", There);
        await Lab.PowerOnAsync(Here);
        await Running.AwaitAsync("all to run", Running.IsReadyAsync, TimeSpan.FromSeconds(120));
        await DefinedOnlyOnAsync("mail", There);
        await EndAsync();
    }

    [SiteFact("libvirtd")]
    [Trait("Length", "Long")]
    public async Task The_guest_goes_on_when_an_agent_or_a_daemon_is_killed()
    {
        foreach (var (host, role) in new[] { (Here, "agent"), (There, "agent"), (Here, "libvirtd"), (There, "libvirtd") })
        {
            var (began, hold) = (LabClock.Now, await MovingAsync());
            Say((await Lab.KillAsync(host, role)).Text);
            File.Delete(hold);
            await RunsAsync("mail", Here);
            await UntilAsync("the target's process to end", async () => !(await VmProcessesAsync(There)).ContainsKey("mail"));
            Assert.True(HasGoneOn("mail", began));
            await EndAsync();
        }
    }

    /// <summary>Begins a live move, and holds it when the target has its process. Deleting the returned file lets it go on.</summary>
    private async Task<string> MovingAsync()
    {
        await HookAsync();
        var hold = await HoldStartsAsync(There);
        await Site.CommandAsync(ApiContract.Vm, new VmCommand("mail", VmAction.Move, There, "test") { Live = true });
        await UntilAsync("the process that receives it", async () => (await VmProcessesAsync(There)).ContainsKey("mail"));
        return hold;
    }
}
