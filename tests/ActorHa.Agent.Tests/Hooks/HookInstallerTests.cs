using ActorHa.Agent.Hooks;
using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Ports.Api;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorHa.Agent.Tests.Hooks;

/// <summary>VMs that came after the hook are made to ask it, too, but never while a host could not start them then.</summary>
public sealed class HookInstallerTests
{
    private static readonly HookState Late = new("proxmox", true, false, 2, "102 do not name it yet") { IsToFinish = true };
    private static readonly MemberName[] Hosts = [new("applejack"), new("rainbowdash")];

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    [InlineData(null, 0)]
    public async Task Vms_call_the_hook_once_every_host_has_it(bool? there, int finished)
    {
        var hook = new Scripted { State = Late };
        await Finisher(hook, Word("applejack", true), Word("rainbowdash", there)).LookAsync();
        Assert.Equal(finished, hook.Finished);
    }

    [Fact]
    public async Task A_new_vm_gets_a_hook_that_others_call_already_while_a_host_is_away()
    {
        var hook = new Scripted { State = Late, IsCalled = true };
        await Finisher(hook, Word("applejack", true), Word("rainbowdash", null)).LookAsync();
        Assert.Equal(1, hook.Finished);
    }

    [Fact]
    public async Task No_member_is_asked_when_all_vms_already_call_the_hook()
    {
        var hook = new Scripted { State = Late with { IsToFinish = false } };
        await Finisher(hook, Word("applejack", true), Word("rainbowdash", true)).LookAsync();
        Assert.Equal(0, hook.Finished);
    }

    [Theory]
    [InlineData(true, true, false, 1)]
    [InlineData(false, true, false, 0)]
    [InlineData(true, false, false, 0)]
    [InlineData(true, true, true, 0)]
    public async Task A_wanted_hook_is_installed_where_it_is_missing_but_not_in_observe_mode(
        bool isWanted, bool isProtected, bool isThere, int installed)
    {
        var hook = new Scripted { State = new("proxmox", isThere, false, 2, "") };
        var site = new SiteDto(true, "", [], []);
        var installer = new HookInstaller("/list", [hook], () => isProtected ? Hosts : [], () => Task.FromResult(site), NullLogger.Instance)
        {
            Wanted = () => isWanted ? [new HookSettings("proxmox", "/list", "/permits", "/socket", ["actorha"])] : [],
        };
        await installer.LookAsync();
        Assert.Equal((installed, 0), (hook.Installed, hook.Finished));
    }

    [Testing.NeedsTheory]
    [InlineData("/list", true)]
    [InlineData("", false)]
    public async Task The_script_of_another_version_is_replaced_unless_it_was_disabled(string list, bool isReplaced)
    {
        using var root = new Os.TempFolder();
        var hook = new LibvirtHook(new LocalMachine(root.Path, (_, _) => null));
        var settings = new HookSettings("libvirt", "/list", "/permits", "/socket", ["actorha"]);
        hook.On(settings with { List = list }, []);
        await File.AppendAllTextAsync(Path.Combine(root.Path, "etc/libvirt/hooks/qemu.d/actorha"), "# another version\n");
        Assert.False(hook.Look("/list").IsOn);

        var site = Task.FromResult(new SiteDto(true, "", [], []));
        await new HookInstaller("/list", [hook], () => Hosts, () => site, NullLogger.Instance) { Wanted = () => [settings] }.LookAsync();
        Assert.Equal(isReplaced, hook.Look("/list").IsOn);
    }

    [Testing.NeedsFact]
    public async Task The_script_of_another_version_is_replaced_on_Proxmox_VE_too()
    {
        using var root = new Os.TempFolder();
        var host = new LocalMachine(root.Path, (_, _) => null);
        var (hook, list) = (new ProxmoxHook(host), host.At("/list"));
        Directory.CreateDirectory(host.At("/etc/pve/qemu-server"));
        await File.WriteAllTextAsync(host.At("/etc/pve/storage.cfg"), "dir: local\n\tpath /var/lib/vz\n\tcontent snippets\n");
        var site = Task.FromResult(new SiteDto(true, "", [], []));
        var installer = new HookInstaller(list, [hook], () => Hosts, () => site, NullLogger.Instance)
        {
            Wanted = () => [new HookSettings("proxmox", list, "/permits", "/socket", ["actorha"])],
        };
        await installer.LookAsync();
        var script = host.At("/var/lib/vz/snippets/actorha-hook");
        await File.AppendAllTextAsync(script, "# another version\n");

        await installer.LookAsync();
        Assert.True(HookScript.IsCurrentVersion(await File.ReadAllTextAsync(script)));
    }

    [Testing.NeedsFact]
    public async Task On_Proxmox_VE_it_goes_onto_local_and_VMs_call_it_once_every_host_has_it_there()
    {
        var root = Directory.CreateTempSubdirectory("actorha-hook-");
        List<string> calls = [];
        var host = new LocalMachine(root.FullName, (program, words) =>
        {
            calls.Add($"{program} {string.Join(' ', words)}");
            return null;
        });
        var (hook, list) = (new ProxmoxHook(host), host.At("/list"));
        var other = Word("rainbowdash", false);
        Directory.CreateDirectory(host.At("/etc/pve/qemu-server"));
        File.WriteAllText(host.At("/etc/pve/qemu-server/101.conf"), "name: mail\n");
        const string Storages = "dir: local\n\tpath /var/lib/vz\n\tcontent iso,backup\n\nnfs: backup\n\tcontent backup,snippets\n";
        File.WriteAllText(host.At("/etc/pve/storage.cfg"), Storages);
        new ManagedVmList(list).Write([new("proxmox", "101", "mail", "applejack", "applejack")], _ => true);
        SiteDto Site() => new(true, "", [Word("applejack", true, "local"), other], []);
        var installer = new HookInstaller(list, [hook], () => Hosts, () => Task.FromResult(Site()), NullLogger.Instance)
        {
            Wanted = () => [new HookSettings("proxmox", list, "/permits", "/socket", ["actorha"])],
        };

        await installer.LookAsync();
        Assert.True(File.Exists(host.At("/var/lib/vz/snippets/actorha-hook")));
        Assert.False(Directory.Exists(host.At("/mnt")));
        other = Word("rainbowdash", true, "backup");
        await installer.LookAsync();
        Assert.Empty(calls);
        other = Word("rainbowdash", true, "local");
        await installer.LookAsync();
        Assert.Equal(["qm set 101 --hookscript local:snippets/actorha-hook"], calls);

        hook.Off();
        await installer.LookAsync();
        Assert.Single(calls);
        root.Delete(recursive: true);
    }

    [Testing.NeedsFact]
    public async Task Libvirts_hook_is_installed_unless_it_was_declined()
    {
        var root = Directory.CreateTempSubdirectory("actorha-hook-");
        var host = new LocalMachine(root.FullName, (_, _) => null);
        var (hook, list) = (new LibvirtHook(host), host.At("/list"));
        Directory.CreateDirectory(host.At("/etc/libvirt"));
        var site = new SiteDto(true, "", [], []);
        var installer = new HookInstaller(list, [hook], () => Hosts, () => Task.FromResult(site), NullLogger.Instance)
        {
            Wanted = () => [new HookSettings("libvirt", list, "/permits", "/socket", ["actorha"])],
        };
        hook.Decline();
        await installer.LookAsync();
        Assert.False(hook.Look(list).IsInstalled || installer.IsDue(hook.Look(list)));

        hook.Off();
        Assert.True(installer.IsDue(hook.Look(list)));
        new ManagedVmList(list).Write([new("libvirt", "mail", "mail", "", "applejack")], _ => true);
        await installer.LookAsync();
        Assert.True(hook.Look(list).IsOn && !installer.IsDue(hook.Look(list)));
        root.Delete(recursive: true);
    }

    private static HookInstaller Finisher(IHook hook, params MemberWordDto[] words) =>
        new("/list", [hook], () => Hosts, () => Task.FromResult(new SiteDto(true, "", words, [])), NullLogger.Instance);

    private static MemberWordDto Word(string name, bool? installed, string? storage = null)
    {
        if (installed is not { } has) return new MemberWordDto(name, "", "no answer");
        var hooks = new HooksDto("/list", "/permits", null, [new HookDto("proxmox", has, false, 2, "") { Storage = storage }]);
        return new MemberWordDto(name, "0.2.0", "", new OwnWordDto("0.2.0", 1, [], [], null, null, [], hooks));
    }

    private sealed class Scripted : IHook
    {
        public required HookState State { get; init; }

        public bool IsCalled { get; init; }

        public int Finished { get; private set; }

        public int Installed { get; private set; }

        public string Driver => "proxmox";

        public bool IsHere => true;

        public HookState Look(string? list) => State;

        public bool IsInUse() => IsCalled;

        public HookReport On(HookSettings settings, IReadOnlyList<string> without)
        {
            // With no other host named, VMs would call it at once.
            Assert.NotEmpty(without);
            Installed++;
            return new HookReport(["it is installed"], []);
        }

        public HookReport Finish(string list)
        {
            Finished++;
            return new HookReport(["VM 102 asks it"], []);
        }

        public HookReport Off() => throw new NotSupportedException();
    }
}
