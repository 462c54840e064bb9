using ActorHa.Hooks;
using ActorHa.Testing;

namespace ActorHa.Cli.Tests.Hooks;

/// <summary>The hook on a host that has just booted: its list may be older than what came to the cluster meanwhile.</summary>
public sealed class HookAfterBootTests : IDisposable
{
    private const string Unknown = "so soon after the boot ActorHa does not know yet whether this VM is one of its own";
    private const string Later = $"{Unknown}; if it is not, it starts by itself within two minutes\n";
    private const string Again = $"{Unknown}: try again in a minute\n";
    private const string Started = $"-c qemu:///system start {Mail.OtherUuid}\n";

    private readonly HookStage host = new();

    public HookAfterBootTests() => Boot(seconds: 20);

    public void Dispose()
    {
        // Whoever still waits in the background goes.
        StartPermits.TrustList(host.Permits);
        SpinWait.SpinUntil(() => !Waits, TimeSpan.FromSeconds(10));
        host.Dispose();
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task A_vm_that_is_not_managed_starts_as_soon_as_the_list_is_known(string shell)
    {
        Define("web");
        Assert.Equal((1, Later), await host.LibvirtAsync(shell, "web"));
        Assert.Equal((1, Later), await host.LibvirtAsync(shell, "web"));
        await Task.Delay(1500);
        Assert.Equal("", host.Told("virsh"));
        StartPermits.TrustList(host.Permits);
        await DoneAsync();
        Assert.Equal(Started, host.Told("virsh"));
        Assert.Equal((0, ""), await host.LibvirtAsync(shell, "web"));
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task A_vm_that_became_managed_while_the_host_was_down_does_not_autostart(string shell)
    {
        Define("mail");
        Assert.Equal((1, Later), await host.LibvirtAsync(shell, "mail"));
        host.Manage(Mail.Libvirt("rainbowdash"));
        StartPermits.TrustList(host.Permits);
        await DoneAsync();
        Assert.Equal("", host.Told("virsh"));
        Assert.Equal(1, (await host.LibvirtAsync(shell, "mail")).Code);
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task Where_no_agent_comes_the_list_counts_as_it_is(string shell)
    {
        Define("web");
        host.Patience = 1;
        Assert.Equal((1, Later), await host.LibvirtAsync(shell, "web"));
        await DoneAsync();
        Assert.Equal(Started, host.Told("virsh"));
        Assert.Equal((0, ""), await host.LibvirtAsync(shell, "web"));
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task What_could_not_be_made_good_later_is_refused_or_passes(string shell)
    {
        // A migration leaves the VM where it runs, a saved state stays in its file.
        Define("web");
        Assert.Equal((1, Again), await host.LibvirtAsync(shell, "web", "migrate"));
        Assert.Equal((1, Again), await host.LibvirtAsync(shell, "web", "restore"));
        Assert.Equal((1, Again), await host.ProxmoxAsync(shell, "101", environment: ("PVE_MIGRATED_FROM", "rainbowdash")));
        Assert.Equal((1, Again), await host.LibvirtAsync(shell, "without-definition"));
        Assert.Equal((0, ""), await host.ProxmoxAsync(shell, "101"));
        Assert.False(Waits);
        // libvirt's own saved state is what the VM starts from, now and later.
        host.Write("var/lib/libvirt/qemu/save/web.save", "");
        Assert.Equal((1, Later), await host.LibvirtAsync(shell, "web", "restore"));
        Assert.True(Waits);
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task The_clusters_own_start_waits_for_nothing(string shell)
    {
        Define("mail");
        host.Permit("libvirt", "mail", "8");
        Assert.Equal((0, ""), await host.LibvirtAsync(shell, "mail", epoch: "8"));
        Assert.Equal((1, Later), await host.LibvirtAsync(shell, "mail", epoch: "7"));
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task Any_name_may_wait(string shell)
    {
        string[] names = ["-n", "--help", "*", "a b", " ", "$(touch x)", "`touch x`", "'", "\"", "\\", "Größe", Mail.Uuid, "7"];
        foreach (var name in names)
        {
            Define(name);
            Assert.Equal((name, (1, Later)), (name, await host.LibvirtAsync(shell, name)));
        }

        StartPermits.TrustList(host.Permits);
        await DoneAsync();
        Assert.Equal(Started, host.Told("virsh"));
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task Nothing_waits_at_any_later_time_or_where_nobody_could_be_told(string shell)
    {
        Define("web");
        host.Write("run/vms", "a file");
        Assert.Equal((0, ""), await host.LibvirtAsync(shell, "web"));
        File.Delete(host.At("run/vms"));
        Boot(seconds: 600);
        Assert.Equal((0, ""), await host.LibvirtAsync(shell, "web"));
        Boot(seconds: 599);
        Assert.Equal((1, Later), await host.LibvirtAsync(shell, "web"));
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task A_unit_that_failed_by_the_refusal_is_started_again(string shell)
    {
        Define("web");
        host.Patience = 0;
        Assert.Equal((1, Later), await host.LibvirtAsync(shell, "web"));
        await DoneAsync();
        await host.ToldAsync("systemctl", "start libvirt-guests\n");
    }

    private bool Waits => Directory.Exists(host.At($"run/vms/.permits/later/{Mail.OtherUuid}"));

    private void Boot(int seconds) => host.Write("proc/uptime", $"{seconds}.25 31.07\n");

    /// <summary>libvirt keeps its definition.</summary>
    private void Define(string name) => host.Write($"etc/libvirt/qemu/{name}.xml", "");

    /// <summary>Nobody waits in the background any more: this is the last that is asked.</summary>
    private Task DoneAsync() => host.ToldAsync("systemctl", "is-failed -q libvirt-guests\n");
}
