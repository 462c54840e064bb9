using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>The procedures of docs/recover.md for new addresses, and for a rebuild from a backup.</summary>
[Trait("Length", "Long")]
public sealed class RebuildTests(ITestOutputHelper output) : InstalledSiteTests(output)
{
    private string FromBackup => $"--config {Paths.Shared}/actorha/cluster.conf --fence-password-file {Paths.Shared}/actorha/ims-password";

    [SiteFact("libvirtd script")]
    public async Task One_member_and_then_all_three_get_new_addresses_under_running_guests()
    {
        await ProtectDomainsAsync();
        var before = await DomainProcessesAsync();

        await Terminal.ExecuteAsync("witness", "systemctl stop actorha-agent actorha-etcd");
        await ReaddressAsync("witness", 23);
        await StatusAsync("applejack", "the witness to be silent", status => status.Members.Any(member => member.Verdict == "silent"));
        var token = MemberConsole.Tokens(await Terminal.RunAsync("applejack", "member replace witness 192.168.41.23 --yes"))[0];
        await JoinAsync("witness", token);
        await BothRunAsync();

        const string Cable = """cluster.links.direct { applejack = "198.51.100.1", rainbowdash = "198.51.100.2" }""";
        var file = $"{Paths.Shared}/with-cable.conf";
        await File.WriteAllTextAsync(file, $"{await Terminal.RunAsync("applejack", "config show")}\n{Cable}\n");
        await Terminal.RunAsync("applejack", $"config apply {file} --yes");
        await StatusAsync("rainbowdash", "the cable to be used", status => status.Links?.Any(link => link.Link == "direct") == true);
        await Terminal.RunAsync("applejack", "maintenance on");
        await Lab.AskAsync("cable", "applejack", "direct", "down");
        await MakeEtcdIgnoreItsStopAsync("rainbowdash");
        await MakeEtcdIgnoreItsStopAsync("witness");
        foreach (var (index, member) in Members.Index()) await ReaddressAsync(member, 31 + index);
        foreach (var member in Members)
        {
            await StatusAsync(member, "no quorum", status => !status.Quorate);
            Assert.DoesNotContain("Sequence contains", (await Terminal.TryAsync(member, "status")).Text);
            await Terminal.RunAsync(member, $"member remove {member} --force --yes");
            await Terminal.RunAsync(member, "member can-uninstall");
        }

        Assert.Equal("", await AutostartAsync("applejack"));
        await FoundAsync("applejack", FromBackup, firstNumber: 31);
        await Terminal.RunAsync("applejack", "protect --yes");
        await BothRunAsync();
        Assert.Equal(before, await DomainProcessesAsync());
    }

    [SiteFact("libvirtd script")]
    public async Task A_backup_rebuilds_the_cluster_with_one_survivor_and_on_three_empty_machines()
    {
        await ProtectDomainsAsync();
        var wiki = await Terminal.ShellAsync("rainbowdash", "cat /run/libvirt/qemu/wiki.pid");
        Assert.Contains("has a majority", await Terminal.RefusedAsync("rainbowdash", "member remove rainbowdash --force --yes"));

        await WipeAsync("witness", "applejack");
        await StatusAsync("rainbowdash", "no quorum", status => !status.Quorate);
        var (code, text) = await Terminal.AnswerAsync("rainbowdash", "member remove rainbowdash --force --others-are-off", "applejack");
        Assert.True(code == 0, text);
        Assert.Equal("mail", await AutostartAsync("rainbowdash"));
        Assert.Equal("", await Terminal.ShellAsync("rainbowdash", "grep -rls actorha /etc/libvirt/hooks || true"));
        await RebuildAsync("rainbowdash", "witness", "applejack");
        Assert.Equal(wiki, await Terminal.ShellAsync("rainbowdash", "cat /run/libvirt/qemu/wiki.pid"));

        await WipeAsync(Members);
        await RebuildAsync("applejack", Members);
        await Terminal.RunAsync("applejack", "unprotect --yes");
        Assert.Equal("mail", await AutostartAsync("applejack") + await AutostartAsync("rainbowdash"));
    }

    /// <summary>An etcd that has lost its address sometimes hangs in its stop. With a signal that it ignores, it always does.</summary>
    private async Task MakeEtcdIgnoreItsStopAsync(string member)
    {
        const string DropIns = "/run/systemd/system/actorha-etcd.service.d";
        await Terminal.ShellAsync(member, $@"mkdir -p {DropIns} && printf '[Service]\nKillSignal=SIGWINCH\n' >{DropIns}/stop.conf");
        await Terminal.ExecuteAsync(member, "systemctl daemon-reload");
    }

    /// <summary>mail runs on applejack with autostart, wiki on rainbowdash without it, and old is stopped. Then a backup is made.</summary>
    private async Task ProtectDomainsAsync()
    {
        await BootAsync("libvirt", hasCable: true);
        await DefineAsync("applejack", "mail", "virsh start mail; virsh autostart mail");
        await DefineAsync("applejack", "old", "true");
        await DefineAsync("rainbowdash", "wiki", "virsh start wiki");
        await FoundAsync(
            "applejack",
            "--name ppnrw --memory 1G --fence modular-server --fence-address 192.168.41.2 --plug applejack=1 --plug rainbowdash=2 "
                + $"--fence-password-file {Paths.Shared}/password");
        await Terminal.RunAsync("applejack", "vm add --all --yes");
        await Terminal.RunAsync("applejack", "protect --yes");
        await BothRunAsync();
        await Site.AwaitAsync("the autostart to be recorded", HasAutostartAsync, Generous);
        await Terminal.RunAsync("rainbowdash", $"backup {Paths.Shared}/backup.tar.gz");
        await Terminal.ShellAsync("rainbowdash", $"cd {Paths.Shared}; tar -xzf backup.tar.gz");

        async Task<bool> HasAutostartAsync() =>
            (await Site.GetAsync<List<SavedGuestDto>>("rainbowdash", ApiContract.ConfigGuests))?.Exists(guest => guest.Autostart) == true;
    }

    private async Task DefineAsync(string host, string name, string then)
    {
        var file = Path.Combine(Paths.Shared, $"{name}.xml");
        await File.WriteAllTextAsync(file, $"""
            <domain type='qemu'><name>{name}</name><memory unit='MiB'>16</memory><os><type arch='x86_64' machine='q35'>hvm</type></os>
              <devices><controller type='usb' model='none'/><memballoon model='none'/></devices></domain>
            """);
        await Terminal.ShellAsync(host, $"virsh define {file}; {then}");
    }

    private async Task RebuildAsync(string first, params IReadOnlyList<string> emptyMachines)
    {
        await PowerOnAsync(emptyMachines);
        foreach (var host in Hosts) await LibvirtAnswersAsync(host);
        Assert.Contains("mail, wiki", await FoundAsync(first, FromBackup));
        await Terminal.RunAsync(first, "protect --yes");
        await BothRunAsync();
    }

    /// <summary>The machines lose their power and all that they knew of ActorHa and of the domains.</summary>
    private async Task WipeAsync(params IReadOnlyList<string> members)
    {
        await PowerOffAsync(members);
        foreach (var member in members)
        {
            var (etc, disk) = (Path.Combine(Paths.Etc(member), "installed"), Paths.Disk(member));
            string[] folders =
                [$"{etc}/actorha", $"{disk}/actorha", $"{disk}/actorha-etcd", $"{disk}/libvirt/etc/qemu", $"{disk}/libvirt/etc/hooks"];
            foreach (var folder in folders.Where(Directory.Exists)) Directory.Delete(folder, recursive: true);
            Directory.CreateDirectory($"{etc}/actorha");
            foreach (var link in Directory.GetFiles($"{etc}/systemd/system/multi-user.target.wants", "actorha-*")) File.Delete(link);
        }
    }

    private Task<string> ReaddressAsync(string member, int number) =>
        Terminal.ShellAsync(member, $"ip addr flush dev eth0; ip addr add 192.168.41.{number}/24 dev eth0");

    private Task<string> AutostartAsync(string host) => Terminal.ShellAsync(host, "virsh list --all --autostart --name");

    private Task<string[]> DomainProcessesAsync() =>
        Task.WhenAll(Hosts.Select(host => Terminal.ShellAsync(host, "cat /run/libvirt/qemu/[mw]*.pid")));

    private Task BothRunAsync() => StatusAsync("witness", "mail and wiki to be protected", status =>
        status is { Observing: false, Vms.Count: 3 }
        && status.IsHealthy()
        && status.Vms.All(vm => vm.State == (vm.Name == "old" ? VmState.Stopped : VmState.Active)));
}
