using System.Text.RegularExpressions;
using ActorHa.Lab;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary><c>actorha selftest</c>, typed on the witness of a site that has real guests on applejack.</summary>
[Trait("Length", "Long")]
public sealed class SelfTestTests(ITestOutputHelper output) : InstalledSiteTests(output)
{
    private const string Image = $"{SelfTestRequest.Guest}.img";

    private string OnShare => $"selftest --yes --storage {Paths.Shared}";

    [SiteFact("libvirtd")]
    public async Task With_libvirt_the_self_test_passes_and_then_fails_for_unusable_storage_and_for_a_device_that_ignores_it()
    {
        var before = await PrepareAsync("libvirt");
        Assert.Contains("applejack runs", await Terminal.RefusedAsync("witness", OnShare));

        await Terminal.RunAsync("witness", $"{OnShare} --move-guests --report {Paths.Shared}/report.md");
        var report = await File.ReadAllTextAsync($"{Paths.Shared}/report.md");
        Say(report);
        Assert.Matches(@"fence host 1 .* \| 0 \| 0 \| passed \| level 1 \(modular-server\)", report);
        Assert.Matches(@"fence host 2 .* \| 0 \| 0 \| passed", report);
        Assert.DoesNotMatch("applejack|rainbowdash|ppnrw|192.168|SNMPpass|/var/", report);
        await AssertCleanAsync(before);

        foreach (var host in Hosts) await Terminal.ShellAsync(host, $"virsh pool-create-as nas dir --target {Paths.Shared}");
        Assert.Equal(3, (await Terminal.TryAsync("witness", "selftest --yes --storage nas --host rainbowdash", "Step 3")).Code);
        await AssertCleanAsync(before);

        foreach (var host in Hosts) await Terminal.ShellAsync(host, "mkdir /var/lib/local");
        Assert.Contains("FAILED", await Terminal.RefusedAsync("witness", "selftest --yes --storage /var/lib/local --host rainbowdash"));
        await AssertCleanAsync(before);

        // QEMU's user cannot enter this directory.
        await Terminal.ShellAsync("applejack", $"install -d -m 700 {Paths.Shared}/of-root");
        var failed = await Terminal.RefusedAsync("witness", $"{OnShare}/of-root --host rainbowdash");
        Assert.Contains("no host could start the guest", failed);
        Assert.Contains("Permission denied", await Terminal.RunAsync("witness", $"history --vm {SelfTestRequest.Guest}"));
        await AssertCleanAsync(before);

        await Lab.ChassisAsync("ignores-set", "on");
        Assert.Contains("did not carry out the power-off", await Terminal.RefusedAsync("witness", $"{OnShare} --host rainbowdash"));
        await Lab.ChassisAsync("ignores-set", "off");
        await AssertCleanAsync(before);
    }

    [SiteFact(ProxmoxSite.Programs)]
    public async Task With_Proxmox_the_self_test_passes_with_a_pulled_cord()
    {
        var before = await PrepareAsync("proxmox");
        var (code, text) = await Terminal.AttendAsync("applejack", "selftest --yes --storage nas --pull-cord", async line =>
        {
            if (line.StartsWith("Pull all", StringComparison.Ordinal)) await PowerOffAsync("rainbowdash");
            if (line.StartsWith("Plug", StringComparison.Ordinal)) await PowerOnAsync("rainbowdash");
        });
        Assert.True(code == 0, text);
        Assert.Matches("pulled cord of rainbowdash .* passed", text);
        Assert.Contains("applejack is not fenced in this test", text);
        await AssertCleanAsync(before);
    }

    [SiteFact("ipmi_sim ipmitool")]
    public async Task Swapped_plugs_on_the_second_level_fail_the_self_test_and_cut_no_power_under_a_real_guest()
    {
        await PrepareAsync("qemu", "ipmi", """
            cluster.devices { of-applejack { port = 8002, check-guid = no }, of-rainbowdash { port = 8001, check-guid = no } }
            cluster.hosts.applejack.fencing = [{ device = ims, plug = "1" }, { device = of-applejack, plug = "192.168.41.2" }]
            cluster.hosts.rainbowdash.fencing = [{ device = ims, plug = "2" }, { device = of-rainbowdash, plug = "192.168.41.2" }]
            """);
        var guests = await GuestProcessesAsync("applejack");
        Assert.Contains("first stop all guests", await Terminal.RefusedAsync("witness", $"{OnShare} --host rainbowdash"));
        Assert.Equal(guests, await GuestProcessesAsync("applejack"));

        foreach (var vm in SiteFiles.Vms) await Terminal.RunAsync("witness", $"vm stop {vm}");
        await StatusAsync("witness", "no guest", status => status.Vms.All(vm => vm.Host is null));
        var text = await Terminal.RefusedAsync("witness", $"{OnShare} --host rainbowdash");
        Assert.Matches(
            @"fence rainbowdash .* passed +level 1 .*\nfence rainbowdash .* FAILED", Regex.Replace(text, @"\n.* move to .*", ""));
        Assert.Contains("plugs are swapped; the level is disarmed, and its outlet has its power back", text);
        Assert.DoesNotContain("clean-up is not complete", text);
        var after = (await Site.StatusAsync("witness"))!;
        Assert.All(after.Members, member => Assert.True(member is { FenceRequest: null, Verdict: "alive" }, $"{member}"));
        Assert.Equal(2, after.Alarms.Count(alarm => alarm.Because.Contains("level 2 counts only after a drill", StringComparison.Ordinal)));
    }

    [SiteFact("script")]
    public async Task A_terminal_that_closes_while_a_host_is_off_ends_the_test_like_Ctrl_C()
    {
        var before = await PrepareAsync("qemu");
        await Terminal.AnswerAsync(
            "witness", $"{OnShare} --host rainbowdash", "", "to boot", () => Terminal.ShellAsync("witness", "pkill -KILL -x script"));
        await StatusAsync("witness", "the test guest to be removed", status => status.Vms.Count == SiteFiles.Vms.Count);
        await Site.AwaitAsync(
            "the end", async () => (await Terminal.ExecuteAsync("witness", "pgrep -f [s]elftest.--")).Code == 1, Generous);
        await AssertCleanAsync(before);
    }

    /// <summary>Returns the journal's newest entry.</summary>
    private async Task<long> PrepareAsync(string hypervisor, string device = "modular-server", string moreKeys = "")
    {
        await BootAsync(hypervisor, device);
        // The shared folder outlasts a site, so it may have the disk of a test that has failed.
        foreach (var image in Directory.GetFiles(Paths.Shared, Image, SearchOption.AllDirectories)) File.Delete(image);
        await ProtectAsync(moreKeys);
        await AwaitHealthAsync();
        return (await Site.StatusAsync("witness"))!.Index;
    }

    private async Task AwaitHealthAsync()
    {
        // The self-test itself drills a later fence level.
        static bool IsOther(AlarmDto alarm) => !alarm.Because.Contains("level 2 counts only after a drill", StringComparison.Ordinal);
        await StatusAsync("witness", "health", status => (status with { Alarms = [.. status.Alarms.Where(IsOther)] }).IsHealthy());
        await Site.AwaitAsync("all members to answer", AllAnswerAsync, Generous);

        async Task<bool> AllAnswerAsync() =>
            (await Site.GetAsync<SiteDto>("witness", ApiContract.Site))?.Members.All(member => member.Word is not null) == true;
    }

    private async Task AssertCleanAsync(long before)
    {
        await AwaitHealthAsync();
        await AssertGuestsUndisturbedAsync(before);
        foreach (var image in (string[])[Image, "vm-*-disk-0.raw"])
            Assert.Empty(Directory.GetFiles(Paths.Dir, image, SearchOption.AllDirectories));
        await Site.AwaitAsync("the test guest to be gone", IsGoneAsync, Generous);

        async Task<bool> IsGoneAsync() =>
            (await Site.GetAsync<GuestListDto>("witness", ApiContract.Guests))?.Guests.Count == SiteFiles.Vms.Count;
    }
}
