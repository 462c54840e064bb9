using ActorHa.Lab;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>
/// Members installed as docs/install-by-hand.md says: systemd with the project's units, its example files, its certificates. What is
/// claimed of the units is tried on them.
/// </summary>
[Trait("Length", "Long")]
public sealed class SystemdTests(InstalledSite site, ITestOutputHelper output) : SiteTests<InstalledSite>(site, output)
{
    [SiteFact]
    public async Task The_agent_may_be_restarted_killed_and_replaced_under_running_VMs()
    {
        var before = await VmProcessesAsync("applejack");
        foreach (var (vm, pid) in before)
            Assert.Contains($"/actorha-vm-{vm}-", await File.ReadAllTextAsync($"/proc/{pid}/cgroup"), StringComparison.Ordinal);
        var first = await AgentAsync("applejack");
        Assert.Contains("/actorha-agent.service", await File.ReadAllTextAsync($"/proc/{first}/cgroup"), StringComparison.Ordinal);

        // With systemctl the stop is orderly, and announced.
        var second = await RestartAgentAsync();
        await VmsAreActiveAsync();
        Assert.Equal(before, await VmProcessesAsync("applejack"));
        Say("restarted");

        // Killed, systemd starts it again by itself.
        await Lab.KillAsync("applejack", "agent");
        await UntilAsync("systemd to start the agent again", async () => await AgentAsync("applejack") is > 0 and var now && now != second);
        await VmsAreActiveAsync();
        Assert.Equal(before, await VmProcessesAsync("applejack"));
        Say("killed, and there again");

        // Its etcd, too.
        var etcd = (await Lab.StatusAsync())["applejack"].Process("etcd")!.Pid;
        await Lab.KillAsync("applejack", "etcd");
        await UntilAsync("systemd to start etcd again", async () => (await Lab.StatusAsync())["applejack"].Process("etcd") is { } now && now.Pid != etcd);
        await VmsAreActiveAsync();
        Assert.Equal(before, await VmProcessesAsync("applejack"));
        await NobodyFencedAsync();
        await EndAsync();
    }

    [SiteFact]
    public async Task A_host_that_shuts_down_hands_its_VMs_over_without_a_fence()
    {
        Say((await Lab.ShutdownAsync("applejack")).Text);
        Assert.True(await IsOffAsync("applejack"));
        foreach (var vm in new[] { "mail", "lists" })
            await UntilAsync($"{vm} to be active on rainbowdash", async () => await Site.VmAsync(vm) is { State: VmState.Active, Host: "rainbowdash" });
        var events = await EventsAsync("witness");
        foreach (var e in events) Say($"    #{e.Index} {e.Name} {e.Host}");
        Assert.Equal(4, events.Count(e => e.Name == "VmReleased"));
        Assert.DoesNotContain(events, e => e.Name is "FenceSwitching");
        await EndAsync();
    }

    /// <summary>The package is stood in for by its unit and its command, at their places.</summary>
    [SiteFact]
    public async Task A_member_that_was_installed_by_hand_is_adopted_under_running_VMs()
    {
        var (before, agent) = (await VmProcessesAsync("applejack"), await AgentAsync("applejack"));
        await ShellAsync("""
            cp /etc/systemd/system/actorha-*.service /lib/systemd/system/
            mkdir /run/upper /run/work
            mount -t overlay -o lowerdir=/usr/bin,upperdir=/run/upper,workdir=/run/work overlay /usr/bin
            printf '#!/bin/sh\nexec %s /opt/actorha/actorha.dll "$@"\n' "$(command -v dotnet)" >/usr/bin/actorha
            chmod 755 /usr/bin/actorha
            rm -f /etc/systemd/system/actorha-agent.service.d/dotnet.conf
            mount -t tmpfs local /usr/local/bin
            echo old >/usr/local/bin/actorha
            """);
        var console = new MemberConsole(Lab, Say);
        Assert.Contains(
            "is not the key", await console.RefusedAsync("applejack", "init --adopt --yes --ca-key /etc/actorha/tls/member.key"));
        await console.RunAsync("applejack", "init --adopt --yes");
        Assert.NotEqual(agent, await AgentAsync("applejack"));
        Assert.Contains("lib/systemd/system/", await ShellAsync("systemctl show --property=FragmentPath --value actorha-agent"));
        Assert.Equal("/usr/bin/actorha", await ShellAsync("readlink /usr/local/bin/actorha"));
        await VmsAreActiveAsync();
        Assert.Equal(before, await VmProcessesAsync("applejack"));
        await console.RunAsync("applejack", "init --adopt --yes");
        await NobodyFencedAsync();
        await RenewAsync();
        Site.IsUnfinished = false;
    }

    /// <summary>Either holds the storage alone: the order of our own scopes, and the unit for those of other hypervisors.</summary>
    [SiteTheory]
    [InlineData("systemctl stop actorha-storage")]
    [InlineData("sed -i /^After=/d /etc/systemd/system/actorha-vm-.scope.d/order.conf")]
    public async Task At_a_shutdown_the_storage_goes_after_the_guests(string withoutTheOther)
    {
        await ShellAsync(withoutTheOther);
        await MountAsync("/bin/true");
        await UntilAsync("the storage", async () => await StorageAsync() == "active");
        Assert.Equal("4", await ShellAsync("systemctl restart storage; cat /var/lib/guests-left"));
        await Lab.ShutdownAsync("applejack");
        await EndAsync();
        Assert.Equal("0", await ShellAsync("cat /var/lib/guests-left"));
    }

    /// <summary>Units named and ordered as libvirt's, without libvirt-guests. Each notes how many guests run as it goes.</summary>
    [SiteFact]
    public async Task At_a_shutdown_libvirts_scopes_and_daemon_go_after_the_agent()
    {
        await ShellAsync("""
            cd /run/systemd/system
            echo 'readlink /proc/*/exe | grep qemu-system | wc -l >/var/lib/left-for-$1' >/run/count
            # systemd also signals the processes that appear while it stops a scope.
            echo 'end() { trap "" TERM; sh /run/count scope; exit; }' >/run/guest
            echo 'trap end TERM; touch /run/ready; while :; do sleep 0.1; done' >>/run/guest
            echo [Unit] >virt-guest-shutdown.target
            printf '%s\n' [Service] Type=oneshot RemainAfterExit=yes ExecStart=/bin/true \
              'ExecStop=/bin/sh /run/count daemon' >libvirtd.service
            systemctl daemon-reload
            systemctl start libvirtd
            systemd-run --scope --unit=machine-qemu --property=Before=virt-guest-shutdown.target sh /run/guest </dev/null >/dev/null 2>&1 &
            until [ -e /run/ready ]; do sleep 0.1; done
            """);
        await RestartAgentAsync();
        await VmsAreActiveAsync();
        await Lab.ShutdownAsync("applejack");
        await EndAsync();
        Assert.Equal("0 0", await ShellAsync("echo $(cat /var/lib/left-for-scope /var/lib/left-for-daemon)"));
    }

    [SiteFact]
    public async Task An_agent_starts_beside_a_mount_that_hangs()
    {
        await ShellAsync("systemctl stop actorha-storage");
        await MountAsync("/bin/sleep 1000");
        await RestartAgentAsync();
        Assert.Equal("activating", await StorageAsync());
        await ShellAsync("systemctl stop storage");
        await EndAsync();
    }

    [SiteFact]
    public async Task A_host_that_loses_its_power_is_recovered_from()
    {
        await RecoveredAsync(await Lab.PowerOffAsync("applejack"));
        await FencedOnceAsync();
        await EndAsync();
    }

    /// <summary>The one member that is back after a loss of power at the whole site: its agent is what says so.</summary>
    [SiteFact]
    public async Task An_agent_starts_beside_an_etcd_that_waits_for_its_majority()
    {
        var before = await VmProcessesAsync("applejack");
        foreach (var other in new[] { "rainbowdash", "witness" }) await Lab.AskAsync("inside", other, "systemctl", "stop", "actorha-etcd");
        await Lab.AskAsync("inside", "applejack", "systemctl", "restart", "--no-block", "actorha-etcd");
        await RestartAgentAsync();
        await UntilAsync("it to say that it is not quorate", async () => await Running.StatusAsync("applejack") is { Quorate: false });
        Assert.Equal(before, await VmProcessesAsync("applejack"));
        foreach (var other in new[] { "rainbowdash", "witness" }) await Lab.AskAsync("inside", other, "systemctl", "start", "actorha-etcd");
        await VmsAreActiveAsync();
        await NobodyFencedAsync();
        await EndAsync();
    }

    /// <summary>
    /// Until the new agent has said that it is ready; its process id. Without a majority the old one waits for an answer before
    /// it goes: on a busy machine longer than one command of the lab may take.
    /// </summary>
    private async Task<int> RestartAgentAsync()
    {
        var after = 0;
        var before = await AgentAsync("applejack");
        await Lab.AskAsync("inside", "applejack", "systemctl", "restart", "--no-block", "actorha-agent");
        await UntilAsync("the new agent to be ready", async () =>
            (after = await AgentAsync("applejack")) > 0 && after != before
            && (await Lab.AskAsync("inside", "applejack", "systemctl", "show", "--property=ActiveState", "--value", "actorha-agent")).Text.Trim() == "active");
        return after;
    }

    /// <summary>A unit in the place of a network mount, until the host's next boot. It notes how many guests run as it goes.</summary>
    private Task<string> MountAsync(string mounts) => ShellAsync($"""
        cd /run/systemd/system
        printf '%s\n' [Unit] Wants=storage.service After=storage.service >remote-fs.target
        printf '%s\n' [Service] Type=oneshot RemainAfterExit=yes 'ExecStart={mounts}' \
          'ExecStop=/bin/sh -c "readlink /proc/*/exe | grep qemu-system | wc -l >/var/lib/guests-left"' >storage.service
        systemctl daemon-reload
        systemctl start --no-block remote-fs.target
        """);

    private Task<string> StorageAsync() => ShellAsync("systemctl show --property=ActiveState --value storage");

    private async Task<string> ShellAsync(string script) => (await Lab.AskAsync("inside", "applejack", "sh", "-ec", script)).Text.Trim();

    private async Task<int> AgentAsync(string host) => (await Lab.StatusAsync())[host].Process("agent")?.Pid ?? 0;

    private Task VmsAreActiveAsync() => UntilAsync("all VMs to be active on applejack, as its own agent says", async () =>
        await Running.StatusAsync("applejack") is { Quorate: true } s && s.Vms.Count == 4 && s.Vms.All(v => v is { State: VmState.Active, Host: "applejack" }));
}

/// <summary>Installed, not only started.</summary>
public sealed class InstalledSite : SiteUnderTest
{
    protected override string Agent => Path.Combine(Needs.Artifacts!, "actorha-agent.dll");

    protected override SiteDescription Describe(SiteDescription site) => site with { Systemd = true };
}
