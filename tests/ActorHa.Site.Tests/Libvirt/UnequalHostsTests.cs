using System.Text;
using ActorHa.Lab;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>
/// A libvirt site whose domains are pinned to a machine type that rainbowdash lacks. That host has a copy of the real QEMU, in which the
/// type has another name.
/// </summary>
public sealed class UnequalHostsSite : SiteUnderTest
{
    public const string MachineType = "pc-q35-6.2";

    private const string Qemu = "/usr/bin/qemu-system-x86_64";

    protected override string Agent => Path.Combine(Needs.Artifacts!, "actorha-agent.dll");

    protected override string? Missing => Needs.Missing("libvirtd");

    protected override SiteDescription Describe(SiteDescription site) => site with { Driver = "libvirt" };

    protected override async Task BeforeConfigurationAsync()
    {
        var copy = Path.Combine(Paths.Shared, "older-qemu");
        File.Copy(Qemu, copy, overwrite: true);
        var program = Encoding.Latin1.GetString(await File.ReadAllBytesAsync(copy));
        await File.WriteAllBytesAsync(copy, Encoding.Latin1.GetBytes(program.Replace(MachineType, "pc-q35-0.2", StringComparison.Ordinal)));
        await new LabClient(Paths.Dir).AskAsync("inside", "rainbowdash", "mount", "--bind", copy, Qemu);

        var text = await File.ReadAllTextAsync(Paths.ClusterConf);
        var pinned = text.Replace("machine='q35'", $"machine='{MachineType}'", StringComparison.Ordinal);
        await File.WriteAllTextAsync(Paths.ClusterConf, pinned);
    }
}

/// <summary>What the other host would refuse is known before any fault, and costs no running guest.</summary>
[Trait("Length", "Long")]
public sealed class UnequalHostsTests(UnequalHostsSite site, ITestOutputHelper output) : SiteTests<UnequalHostsSite>(site, output)
{
    [SiteFact("libvirtd")]
    public async Task A_machine_type_that_the_other_host_lacks_is_named_beforehand_and_a_move_leaves_the_guest_running()
    {
        const string Refusal = $"does not support machine type '{UnequalHostsSite.MachineType}'";
        await UntilAsync("the alarm to name the machine type", async () => (await Running.StatusAsync("witness"))!.Alarms.Any(alarm =>
            alarm.Name == "failover-would-fail" && alarm.Because.Contains(Refusal, StringComparison.Ordinal)));
        await UntilAsync("the forecast to promise nothing", async () =>
            (await ForecastAsync()).Hosts.Single(host => host.Host == "applejack").Vms.All(vm => vm.Target is null));

        var before = await VmProcessesAsync("applejack");
        await Site.CommandAsync(ApiContract.Vm, new VmCommand("mail", VmAction.Move, "rainbowdash", "test"));
        await UntilAsync("the move to fail in libvirt's words", async () => (await EventsAsync("witness")).Any(e =>
            e.Name == "VmMoveFailed" && e.Json.ToString().Contains("does not support machine type", StringComparison.Ordinal)));
        Assert.Equal(before, await VmProcessesAsync("applejack"));
        await JudgeLastTestAsync();
    }
}
