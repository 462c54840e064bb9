using ActorHa.Ports.Api;

namespace ActorHa.Site.Tests;

/// <summary>What people do to VMs and to the configuration, on the same site.</summary>
public sealed partial class FaultTests
{
    [SiteFact]
    [Trait("Length", "Medium")]
    public async Task Case_65_after_maintenance_a_vm_that_has_ended_waits_until_the_other_host_has_searched()
    {
        await Site.CommandAsync(ApiContract.Maintenance, new MaintenanceCommand(true, null, "test"));
        Say((await Lab.KillAsync("applejack", "vm:mail")).Text);
        Say((await Lab.StopAsync("rainbowdash", "agent")).Text);
        await UntilAsync("the agent to end", async () => (await Lab.StatusAsync())["rainbowdash"].Process("agent") is null);
        await Site.CommandAsync(ApiContract.Maintenance, new MaintenanceCommand(false, null, "test"));
        await UntilAsync("the reason", async () =>
            (await Site.VmAsync("mail"))?.Reason.StartsWith("waits for rainbowdash to search", StringComparison.Ordinal) == true);
        Assert.DoesNotContain("mail", (await VmProcessesAsync("applejack")).Keys);

        await Lab.StartAsync("rainbowdash", "agent");
        await UntilAsync("all to be protected and running", Running.IsReadyAsync);
        var events = await EventsAsync("witness");
        var answer = events.First(e => e is { Name: "VmSearched", Host: "rainbowdash" });
        Assert.True(Assert.Single(events, e => e.Name == "VmStarting").Index > answer.Index);
        await NobodyFencedAsync();
        await Site.CommandAsync(ApiContract.Vm, new VmCommand("mail", VmAction.Start, null, "test"));
        await EndAsync();
    }

    [SiteFact]
    [Trait("Length", "Medium")]
    public async Task A_start_on_another_disk_of_the_same_name_is_refused_until_an_operator_accepts_it()
    {
        // Each host has its own /run.
        const string Disk = "/run/local.img";
        foreach (var host in new[] { "applejack", "rainbowdash" })
        {
            var file = Path.Combine(Site.Paths.Shared, $"local-{host}.img");
            await File.WriteAllBytesAsync(file, new byte[1 << 20]);
            await Lab.AskAsync("inside", host, "ln", "-sf", file, Disk);
        }
        var own = await File.ReadAllTextAsync(Site.Paths.ClusterConf);
        await AllowOnlyAsync("applejack");
        await UntilAsync("it to run", async () => await Site.VmAsync("local") is { State: VmState.Active });
        await Site.CommandAsync(ApiContract.Vm, new VmCommand("local", VmAction.Stop, null, "test"));
        await UntilAsync("it to stop", async () => await Site.VmAsync("local") is { State: VmState.Stopped });

        // rainbowdash has had no reason to look at this disk, so it is usually the start that finds the difference.
        await AllowOnlyAsync("rainbowdash");
        await Site.CommandAsync(ApiContract.Vm, new VmCommand("local", VmAction.Start, null, "test"));
        await UntilAsync("a start or its refusal", async () =>
            await Site.VmAsync("local") is { } vm && (vm.State == VmState.Active || IsRefusal(vm.Reason)));
        Assert.DoesNotContain("local", (await VmProcessesAsync("rainbowdash")).Keys);

        await Site.CommandAsync(ApiContract.UseCopy, new UseCopyCommand("local", "rainbowdash", "test"));
        await UntilAsync("it to run there", async () => await Site.VmAsync("local") is { State: VmState.Active, Host: "rainbowdash" });
        await Site.ConfigureAsync(own);
        await UntilAsync("it to be gone", async () => !(await VmProcessesAsync("rainbowdash")).ContainsKey("local"));
        await EndAsync();

        static bool IsRefusal(string reason) => reason.Contains("another disk of the same name", StringComparison.Ordinal);

        Task AllowOnlyAsync(string host) => Site.ConfigureAsync($$"""
            {{own}}
            cluster.vms.local {
              memory = 16M, stop-grace = 0s, hosts = [{{host}}]
              definition = [ "-machine", "pc,accel=tcg", "-m", "16", "-nodefaults", "-display", "none"
                "-drive", "file={{Disk}},format=raw" ]
            }
            """);
    }

    /// <summary>The guest is firmware that ignores the power button, so it is killed by force, after its whole grace period.</summary>
    [SiteFact]
    [Trait("Length", "Medium")]
    public async Task Case_66_a_rename_that_is_taken_back_never_gives_the_disk_two_writers()
    {
        var disk = Path.Combine(Site.Paths.Shared, "renamed.img");
        await File.WriteAllBytesAsync(disk, new byte[1 << 20]);
        var own = await File.ReadAllTextAsync(Site.Paths.ClusterConf);
        async Task KillAsync(string name, string host)
        {
            if (!(await VmProcessesAsync(host)).ContainsKey(name)) return;
            await Site.CommandAsync(ApiContract.Vm, new VmCommand(name, VmAction.Stop, null, "test") { Force = true });
        }

        async Task BecomesAsync(string name, string host, string former, string formerHost)
        {
            await Site.ConfigureAsync($$"""
                {{own}}
                cluster.vms.{{name}} {
                  memory = 16M, stop-grace = 2s, hosts = [{{host}}]
                  definition = [ "-machine", "pc,accel=tcg", "-m", "16", "-nodefaults", "-display", "none"
                    "-drive", "file={{disk}},format=raw,file.locking=off" ]
                }
                """);
            await KillAsync(former, formerHost);
            await UntilAsync($"{name} to start", async () => (await VmProcessesAsync(host)).ContainsKey(name));
            Assert.DoesNotContain(former, (await VmProcessesAsync(formerHost)).Keys);
            await UntilAsync($"{name} to run", async () => await Site.VmAsync(name) is { State: VmState.Active });
        }

        await BecomesAsync("first", "applejack", "second", "rainbowdash");
        await BecomesAsync("second", "rainbowdash", "first", "applejack");
        await BecomesAsync("first", "applejack", "second", "rainbowdash");
        await Site.ConfigureAsync(own);
        await KillAsync("first", "applejack");
        await UntilAsync("it to be gone", async () => !(await VmProcessesAsync("applejack")).ContainsKey("first"));
        await EndAsync();
    }
}
