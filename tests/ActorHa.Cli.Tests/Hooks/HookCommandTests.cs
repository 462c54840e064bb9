using ActorHa.Hooks;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Tests.Hooks;

/// <summary><c>actorha hook</c> on a host that is made up.</summary>
public sealed class HookCommandTests : IDisposable
{
    private const string Storages = """
        dir: local
        	path /var/lib/vz
        	content iso,vztmpl,backup,snippets

        nfs: nas
        	path /mnt/pve/nas
        	server 192.0.2.9
        	content images,snippets
        """;

    private readonly HookStage host = new();
    private readonly List<string> programs = [];

    /// <summary>What <c>qm</c> says; null = it does as it is told.</summary>
    private string? refusal;

    public void Dispose() => host.Dispose();

    [Fact]
    public async Task The_libvirt_hook_is_installed_beside_existing_hooks()
    {
        host.Write("etc/libvirt/hooks/qemu", "theirs");
        host.Write("etc/libvirt/hooks/qemu.d/gpu", "theirs, too");
        host.Write("run/libvirtd.pid", "4711");
        host.Write("proc/4711/comm", "libvirtd\n");
        host.Write("run/virtqemud.pid", "4712");
        host.Write("proc/4712/comm", "somebody\n");
        var on = await RunAsync("hook", "on");
        Assert.Equal((0, $"libvirt now calls {host.At("etc/libvirt/hooks/qemu.d/actorha")}\n", ""), on);
        Assert.Equal(["kill -HUP 4711"], programs);
        var hook = host.At("etc/libvirt/hooks/qemu.d/actorha");
        Assert.Contains($"list='{host.List.Replace("'", "'\\''")}'", await File.ReadAllTextAsync(hook), StringComparison.Ordinal);
        if (!OperatingSystem.IsWindows()) Assert.True(File.GetUnixFileMode(hook).HasFlag(UnixFileMode.UserExecute));
        Assert.Equal(on, await RunAsync("hook", "on"));
        Assert.Equal(["actorha", "gpu"], Directory.GetFiles(host.At("etc/libvirt/hooks/qemu.d")).Select(f => Path.GetFileName(f)).Order());
        Assert.Equal(["qemu"], Directory.GetFiles(host.At("etc/libvirt/hooks")).Select(f => Path.GetFileName(f)));

        Assert.Equal(0, (await RunAsync(away: true, "hook", "off")).Code);
        Assert.False(File.Exists(hook));
        Assert.Equal("theirs", await File.ReadAllTextAsync(host.At("etc/libvirt/hooks/qemu")));
        Assert.Equal("theirs, too", await File.ReadAllTextAsync(host.At("etc/libvirt/hooks/qemu.d/gpu")));
        Assert.Equal((0, "libvirt has no ActorHa hook\n", ""), await RunAsync(away: true, "hook", "off"));
    }

    [Fact]
    public async Task A_hook_file_of_another_program_is_left_alone()
    {
        host.Write("etc/libvirt/hooks/qemu.d/actorha", "theirs");
        var (code, _, error) = await RunAsync("hook", "on");
        Assert.Equal(ExitCodes.Refused, code);
        Assert.Contains("is not ActorHa's hook", error, StringComparison.Ordinal);
        Assert.Equal(0, (await RunAsync("hook", "off")).Code);
        Assert.Equal("theirs", await File.ReadAllTextAsync(host.At("etc/libvirt/hooks/qemu.d/actorha")));
    }

    [Fact]
    public async Task A_host_without_hypervisors_is_told_so()
    {
        Assert.Equal((ExitCodes.Refused, "", "refused: this host has no libvirt and no Proxmox VE\n"), await RunAsync("hook", "on"));
        Assert.Equal((ExitCodes.Refused, "", "refused: this host has no proxmox\n"), await RunAsync("hook", "on", "--driver", "proxmox"));
        Assert.Equal(ExitCodes.Bad, (await RunAsync("hook", "on", "--driver", "xen")).Code);
    }

    [Fact]
    public async Task No_hook_is_installed_without_an_agent()
    {
        host.Write("etc/libvirt/libvirtd.conf", "");
        Assert.Equal(ExitCodes.NoAnswer, (await RunAsync(away: true, "hook", "on")).Code);
        Assert.False(Directory.Exists(host.At("etc/libvirt/hooks")));
    }

    [Fact]
    public async Task Another_vm_under_a_managed_id_gets_neither_the_hook_nor_the_script_of_the_destroyed_one()
    {
        Proxmox();
        other = new HookDto("proxmox", true, false, 1, "") { Storage = "local" };
        host.Manage(Mail.Proxmox() with { Identity = Mail.Uuid });
        host.Write("etc/pve/qemu-server/101.conf", $"smbios1: uuid={Mail.OtherUuid}\n");
        Assert.Equal(0, (await RunAsync("hook", "on")).Code);
        Assert.Empty(programs);

        // A clone of a managed VM names the hook.
        host.Write("etc/pve/qemu-server/101.conf", $"smbios1: uuid={Mail.OtherUuid}\nhookscript: local:snippets/actorha-hook\n");
        host.Write("etc/pve/actorha/hookscripts/101", $"local:snippets/old\n/var/lib/vz/snippets/old\n{Mail.Uuid}\n");
        Assert.Equal(0, (await RunAsync("hook", "off")).Code);
        Assert.Equal(["qm set 101 --delete hookscript"], programs);
    }

    [Fact]
    public async Task Proxmox_vms_get_the_hookscript_once_every_host_has_the_file()
    {
        Proxmox();
        var file = host.At("var/lib/vz/snippets/actorha-hook");
        var (code, said, _) = await RunAsync("hook", "on");
        Assert.Equal(0, code);
        Assert.Equal($"""
            {file} is installed
            VMs will use it once it is also installed on rainbowdash: run actorha hook on there

            """.ReplaceLineEndings("\n"), said);
        Assert.True(File.Exists(file));
        Assert.Empty(programs);

        other = new HookDto("proxmox", true, false, 1, "") { Storage = "local" };
        (code, said, _) = await RunAsync("hook", "on");
        Assert.Equal((0, $"{file} is installed\nVM 101 now calls {file}\nVM 102 now calls {file}\n"), (code, said));
        const string ours = "--hookscript local:snippets/actorha-hook";
        Assert.Equal([$"qm set 101 {ours}", $"qm set 102 {ours}"], programs);
        var earlier = await File.ReadAllTextAsync(host.At("etc/pve/actorha/hookscripts/102"));
        Assert.Equal($"local:snippets/gpu.pl\n{host.At("var/lib/vz/snippets/gpu.pl")}\n", earlier);
        programs.Clear();
        Assert.Equal((0, $"{file} is installed\n", ""), await RunAsync("hook", "on"));
        Assert.Empty(programs);
    }

    [Fact]
    public async Task Hook_off_restores_the_previous_hookscripts()
    {
        Proxmox();
        other = new HookDto("proxmox", true, false, 1, "") { Storage = "local" };
        await RunAsync("hook", "on");
        programs.Clear();
        refusal = "cluster not ready - no quorum?";
        var file = host.At("var/lib/vz/snippets/actorha-hook");
        var (code, _, error) = await RunAsync(away: true, "hook", "off");
        Assert.Equal(ExitCodes.Refused, code);
        Assert.Contains("VM 101 still names local:snippets/actorha-hook, which lets it start: cluster", error, StringComparison.Ordinal);
        Assert.Null(HookScript.ListOf(await File.ReadAllTextAsync(file)));

        refusal = null;
        programs.Clear();
        Assert.Equal(0, (await RunAsync(away: true, "hook", "off")).Code);
        Assert.Equal(["qm set 101 --delete hookscript", "qm set 102 --hookscript local:snippets/gpu.pl"], programs);
        Assert.Empty(Directory.GetFiles(host.At("etc/pve/actorha/hookscripts")));
    }

    [Fact]
    public async Task A_vm_that_leaves_the_cluster_gets_back_what_it_had()
    {
        Proxmox();
        other = new HookDto("proxmox", true, true, 1, "") { Storage = "local" };
        await RunAsync("hook", "on");
        programs.Clear();
        var hook = new ProxmoxHook(new LocalMachine(host.Root, Do));
        Assert.False(hook.Look(host.List).IsToFinish);
        host.Manage(Mail.Proxmox(), new ManagedVm("proxmox", "104", "later", "", "applejack"));
        Assert.True(hook.Look(host.List).IsToFinish);
        Assert.Empty(hook.Finish(host.List).Trouble);
        Assert.Equal(["qm set 104 --hookscript local:snippets/actorha-hook", "qm set 102 --hookscript local:snippets/gpu.pl"], programs);
        Assert.False(hook.Look(host.List).IsToFinish);
    }

    [Fact]
    public async Task The_file_stays_for_snapshots_and_backups_that_name_it()
    {
        Proxmox();
        Assert.Equal((0, "Proxmox VE has no ActorHa hook\n", ""), await RunAsync(away: true, "hook", "off"));
        other = new HookDto("proxmox", true, true, 1, "") { Storage = "local" };
        await RunAsync("hook", "on");
        var (code, said, _) = await RunAsync(away: true, "hook", "off");
        Assert.Equal(0, code);
        var file = host.At("var/lib/vz/snippets/actorha-hook");
        Assert.Contains($"{file} now allows every start; it is kept", said, StringComparison.Ordinal);
        Assert.Null(HookScript.ListOf(await File.ReadAllTextAsync(file)));
    }

    [Fact]
    public async Task No_vm_loses_the_hook_by_a_list_that_is_missing_or_may_be_old()
    {
        Proxmox();
        other = new HookDto("proxmox", true, true, 1, "") { Storage = "local" };
        await RunAsync("hook", "on");
        programs.Clear();
        host.Manage(Mail.Proxmox());
        await RunAsync("hook", "on");
        Directory.Delete(host.List, recursive: true);
        new ProxmoxHook(new LocalMachine(host.Root, Do)).Finish(host.List);
        Assert.Empty(programs);
    }

    [Fact]
    public async Task A_hook_on_a_share_moves_to_local_when_all_hosts_have_it_there_and_its_old_file_stays()
    {
        Proxmox();
        const string Shared = "hookscript: nas:snippets/actorha-hook\n";
        host.Write("etc/pve/qemu-server/101.conf", Shared);
        host.Write("etc/pve/qemu-server/102.conf", Shared);
        host.Write("etc/pve/nodes/rainbowdash/qemu-server/103.conf", Shared);
        var (old, local) = (host.At("mnt/pve/nas/snippets/actorha-hook"), host.At("var/lib/vz/snippets/actorha-hook"));
        // It stays where it is while the other host has not reported.
        await RunAsync("hook", "on");
        Assert.Equal((true, false), (File.Exists(old), File.Exists(local)));

        other = new HookDto("proxmox", true, true, 1, "") { Storage = "nas" };
        Assert.EndsWith("run actorha hook on there\n", (await RunAsync("hook", "on")).Out, StringComparison.Ordinal);
        Assert.True(File.Exists(local));
        Assert.Empty(programs);

        other = other with { Storage = "local" };
        await RunAsync("hook", "on");
        const string Ours = "--hookscript local:snippets/actorha-hook";
        Assert.Equal([$"qm set 101 {Ours}", $"qm set 102 {Ours}"], programs);
        Assert.Equal(host.List, HookScript.ListOf(await File.ReadAllTextAsync(old)));
    }

    [Fact]
    public async Task Unprotect_names_a_guest_on_another_node_and_a_template_until_they_are_given_back()
    {
        const string Stranded = "etc/pve/nodes/pve3/qemu-server/101.conf", Template = "etc/pve/nodes/applejack/lxc/900.conf";
        host.Write(Stranded, "hookscript: local:snippets/actorha-hook\nonboot: 0\ntags: actorha;mail\n");
        host.Write("etc/pve/actorha/hookscripts/101", "local:snippets/own\n/var/lib/vz/snippets/own\n");
        host.Write("etc/pve/actorha/onboot/101", "onboot of mail\n");
        host.Write("etc/pve/actorha/tags/101", "");
        host.Write(Template, "template: 1\ntags: actorha\n");
        host.Write("etc/pve/nodes/applejack/qemu-server/102.conf", "name: wants-protection\ntags: actorha\n");
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["POST /unprotect"] = new CommandResult(true, "given back", 10);
        agent.Answers["GET /status"] = Samples.Well with { Observing = true, GivingBack = [] };
        var run = new Run { Host = new LocalMachine(host.Root, Do) };

        var (code, said, error) = await run.Of(["unprotect", "--yes", "--socket", agent.Socket]);
        Assert.Equal(ExitCodes.NeedsAttention, code);
        Assert.DoesNotContain("every host has given", said, StringComparison.Ordinal);
        string[] commands = ["pct set 900 --delete tags", "qm set 101 --hookscript 'local:snippets/own' --tags 'mail' --onboot '1'"];
        Assert.Equal(commands, error.TrimEnd().Split('\n')[1..].Select(line => line.Split("Run there: ")[1]));
        Assert.Contains("101 on pve3", error, StringComparison.Ordinal);

        host.Write(Stranded, "hookscript: local:snippets/own\nonboot: 1\ntags: mail\n");
        host.Write(Template, "template: 1\n");
        Assert.Equal(ExitCodes.Ok, (await run.Of(["unprotect", "--yes", "--socket", agent.Socket])).Code);
    }

    [Fact]
    public async Task Status_shows_each_host_and_what_is_missing()
    {
        host.Write("etc/libvirt/libvirtd.conf", "");
        own = [new("libvirt", true, true, 2, "")];
        other = new HookDto("libvirt", false, false, 2, "no hook");
        var (code, said, _) = await RunAsync("hook", "status");
        Assert.Equal(ExitCodes.NeedsAttention, code);
        Assert.Equal("""
            HOST         HYPERVISOR  ACTIVE  VMS  LIST   REASON
            applejack    libvirt     yes     2    fresh
            rainbowdash  libvirt     NO      2    fresh  no hook: actorha hook on
            """.ReplaceLineEndings("\n"), string.Join('\n', said.TrimEnd().Split('\n').Select(l => l.TrimEnd())));
        other = own[0];
        Assert.Equal(0, (await RunAsync("hook", "status")).Code);
        stale = "No space left on device";
        Assert.Equal(ExitCodes.NeedsAttention, (await RunAsync("hook", "status")).Code);
        var json = (await RunAsync("hook", "status", "--json")).Out;
        Assert.Contains("\"stale\": \"No space left on device\"", json, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_without_an_agent_looks_at_this_hosts_own_files()
    {
        host.Write("etc/libvirt/libvirtd.conf", "");
        host.Manage(Mail.Libvirt());
        await RunAsync("hook", "on");
        var (code, said, _) = await RunAsync(away: true, "hook", "status");
        Assert.Equal(ExitCodes.NoAnswer, code);
        Assert.Contains("this host  libvirt     yes     1    OLD", said, StringComparison.Ordinal);
    }

    private HookDto? other;
    private HookDto[] own = [];
    private string? stale;

    private void Proxmox()
    {
        host.Write("etc/pve/storage.cfg", Storages);
        host.Write("etc/pve/qemu-server/101.conf", "name: mail\n\n[PENDING]\nhookscript: local:snippets/old\n");
        host.Write("etc/pve/qemu-server/102.conf", "hookscript: local:snippets/gpu.pl\nname: lists\n");
        host.Write("etc/pve/qemu-server/104.conf", "name: not-ours\n");
        host.Manage(Mail.Proxmox(), new ManagedVm("proxmox", "102", "lists", "applejack", "applejack"));
    }

    private Task<(int Code, string Out, string Error)> RunAsync(params string[] words) => RunAsync(false, words);

    private async Task<(int Code, string Out, string Error)> RunAsync(bool away, params string[] words)
    {
        await using var agent = await FakeAgent.StartAsync();
        MemberWordDto Word(string name, params HookDto[] hooks) =>
            new(name, "0.2.0", "", new("0.2.0", 1, [], [], null, null, [], new(host.List, host.Permits, stale, hooks)));
        if (!away)
        {
            agent.Answers["GET /status"] = Samples.Well;
            MemberWordDto[] members = [Word("applejack", own), Word("rainbowdash", other is null ? [] : [other])];
            agent.Answers["GET /site"] = new SiteDto(true, "", members, []);
        }

        var run = new Run { Host = new LocalMachine(host.Root, Do) };
        return await run.Of([.. words, "--socket", away ? $"{agent.Socket}.none" : agent.Socket]);
    }

    /// <summary>Programs of the host: <c>qm set</c> changes the configuration as the real one does.</summary>
    private string? Do(string program, IReadOnlyList<string> words)
    {
        programs.Add($"{program} {string.Join(' ', words)}");
        if (program != "qm") return null;
        if (refusal is not null) return refusal;
        var file = host.At($"etc/pve/qemu-server/{words[1]}.conf");
        var rest = File.ReadAllLines(file).SkipWhile(l => l.StartsWith("hookscript:", StringComparison.Ordinal));
        File.WriteAllLines(file, words[2] == "--delete" ? rest : [$"hookscript: {words[3]}", .. rest]);
        return null;
    }
}
