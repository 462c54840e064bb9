using ActorHa.Lab;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>
/// Two hypervisors on the same hosts: <c>mail</c> and <c>tickets</c> are QEMU processes of ActorHa's own, <c>lists</c> and <c>monitor</c>
/// domains of libvirt, whose memory follows from their definition.
/// </summary>
public sealed class TwoHypervisorsSite : SiteUnderTest
{
    /// <summary>What the configuration of a lab with libvirt says, and what it says here.</summary>
    private static readonly IReadOnlyList<(string There, string Here)> Changes =
    [
        ("  mail {\n    driver = libvirt\n", "  lists {\n    driver = libvirt\n"),
        ("  lists { driver = libvirt }\n  tickets { driver = libvirt }\n", ""),
        ("monitor { driver = libvirt }", "monitor { driver = libvirt, definition = ${cluster.vms.lists.definition} }"),
        ("priority = 80, stop-grace = 10s, memory = 96M", "priority = 80, stop-grace = 10s"),
        ("priority = 10, stop-grace = 10s, memory = 96M", "priority = 10, stop-grace = 10s"),
    ];

    protected override string Agent => Path.Combine(Needs.Artifacts!, "actorha-agent.dll");

    protected override string? Missing => Needs.Missing("libvirtd");

    protected override SiteDescription Describe(SiteDescription site) => site with { Driver = "libvirt" };

    protected override async Task BeforeConfigurationAsync()
    {
        var text = await File.ReadAllTextAsync(Paths.ClusterConf);
        foreach (var (there, here) in Changes)
        {
            Assert.Contains(there, text, StringComparison.Ordinal);
            text = text.Replace(there, here, StringComparison.Ordinal);
        }
        // One of each kind fits, and nothing beside them.
        text += "\ncluster.hosts { applejack { memory = 1G }, rainbowdash { memory = 300M } }\n";
        await File.WriteAllTextAsync(Paths.ClusterConf, text);
    }
}

/// <summary>What one hypervisor's VMs go through, the other's go through beside them.</summary>
public sealed class TwoHypervisorsTests(TwoHypervisorsSite site, ITestOutputHelper output) : SiteTests<TwoHypervisorsSite>(site, output)
{
    private static readonly string[] Recovered = ["lists by libvirt", "mail by qemu"];

    [SiteFact("libvirtd")]
    [Trait("Length", "Long")]
    public async Task A_host_loses_power_and_its_vms_of_both_kinds_run_on_the_other()
    {
        Assert.Equal([.. Recovered, "monitor by libvirt", "tickets by qemu"], await MadeAsync("applejack"));
        await RecoveredAsync(await Lab.PowerOffAsync("applejack"));
        await FencedOnceAsync();
        Assert.Equal(Recovered, await MadeAsync("rainbowdash"));
        await EndAsync();
    }

    [SiteFact("libvirtd")]
    [Trait("Length", "Long")]
    public async Task An_orderly_shutdown_hands_both_kinds_over_and_a_libvirtd_that_hangs_blocks_no_other_vm()
    {
        Say((await Lab.ShutdownAsync("applejack")).Text);
        await UntilAsync("mail and lists to run on rainbowdash", async () => (await VmProcessesAsync("rainbowdash")).Count == 2);
        Assert.Equal(Recovered, await MadeAsync("rainbowdash"));
        await NobodyFencedAsync("rainbowdash");
        await Lab.PowerOnAsync("applejack");
        await Site.RestoreAsync();

        await Lab.PauseAsync("rainbowdash", "libvirtd");
        var fault = await Lab.PowerOffAsync("applejack");
        await UntilAsync("mail to run on rainbowdash", async () => (await VmProcessesAsync("rainbowdash")).ContainsKey("mail"));
        await HoldsForAsync(TimeSpan.FromSeconds(3), "lists waits for libvirtd", async () =>
            !(await VmProcessesAsync("rainbowdash")).ContainsKey("lists"));
        await Lab.ResumeAsync("rainbowdash", "libvirtd");
        await RecoveredAsync(fault, TimeSpan.FromMinutes(2));
        await EndAsync();
    }

    /// <summary>The VMs of a host, each with the hypervisor that made its process.</summary>
    private async Task<IEnumerable<string>> MadeAsync(string host) =>
        (await VmProcessesAsync(host)).Select(vm => $"{vm.Key} by {MakerOf(vm.Value)}");

    /// <summary>libvirt's own line to QEMU has one name in every process.</summary>
    private static string MakerOf(int pid) =>
        File.ReadAllText($"/proc/{pid}/cmdline").Contains("id=charmonitor", StringComparison.Ordinal) ? "libvirt" : "qemu";
}
