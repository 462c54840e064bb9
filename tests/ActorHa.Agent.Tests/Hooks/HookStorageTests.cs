using ActorHa.Agent.Hooks;
using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Ports.Api;
using ActorHa.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorHa.Agent.Tests.Hooks;

/// <summary>Proxmox VE 9.3 starts no guest whose hookscript lies on a disabled storage, so the agent keeps its hook off those.</summary>
public sealed class HookStorageTests : IDisposable
{
    private const string Local = "dir: local\n\tpath /var/lib/vz\n", Disabled = $"{Local}\tdisable\n\n";
    private const string Btrfs = "btrfs: local-btrfs\n\tpath /var/lib/pve/local-btrfs\n";
    private const string OnLocal = "local:snippets/actorha-hook", OnBtrfs = "local-btrfs:snippets/actorha-hook";
    private const string Own = "nas:snippets/own", Nas = "nfs: nas\n\tcontent snippets\n\n";
    private const string Guest = "/etc/pve/qemu-server/101.conf";

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("actorha-hook-");
    private readonly LocalMachine _host;
    private readonly ProxmoxHook _hook;
    private MemberName[] _hosts = [new("applejack"), new("rainbowdash")];

    /// <summary>Where the other host has its hook; null = where this one has it.</summary>
    private string? _otherStorage;

    public HookStorageTests()
    {
        _host = new(_root.FullName, (_, words) =>
        {
            Write(Guest, words[2] == "--delete" ? "" : $"hookscript: {words[3]}\n");
            return null;
        });
        _hook = new(_host);
        Write(Guest, $"hookscript: {Own}\n");
        Write("/proc/mounts", "/dev/sda3 / btrfs rw 0 0\n/dev/sdb1 /mnt/usb ext4 rw 0 0\n");
        new ManagedVmList(List).Write([new("proxmox", "101", "mail", "applejack", "applejack")], _ => true);
    }

    private string List => _host.At("/list");

    private string Script => File.ReadAllText(_host.At(Guest)).Replace("hookscript:", "").Trim();

    public void Dispose() => _root.Delete(recursive: true);

    [NeedsTheory]
    [InlineData($"{Local}{Btrfs}", OnLocal)]
    [InlineData($"{Disabled}{Btrfs}", OnBtrfs)]
    [InlineData($"{Disabled}dir: data\n\tpath /srv/data\n{Btrfs}", OnBtrfs)]
    [InlineData($"{Disabled}dir: data\n\tpath /srv/data\n", "data:snippets/actorha-hook")]
    public async Task The_hook_goes_onto_an_enabled_storage_of_the_root_file_system(string storages, string script)
    {
        await LookAsync(storages);
        Assert.Equal((script, true), (Script, _hook.Look(List).IsOn));
    }

    [NeedsTheory]
    [InlineData("")]
    [InlineData($"{Btrfs}\tdisable\n")]
    [InlineData($"{Btrfs}\tnodes applejack\n")]
    [InlineData($"{Btrfs}\tshared 1\n")]
    [InlineData($"{Btrfs}\tis_mountpoint 1\n")]
    [InlineData("dir: usb\n\tpath /mnt/usb/pve\n")]
    public async Task Without_such_a_storage_no_guest_gets_the_hook_and_the_remedy_is_named(string other)
    {
        await LookAsync(Disabled + other);
        var state = _hook.Look(List);
        Assert.Equal((Own, false, "pvesm set local --disable 0"), (Script, state.IsOn, state.Obstacle));
        Assert.False(Installer().IsDue(state));
    }

    [NeedsFact]
    public async Task A_Btrfs_storage_does_not_count_on_a_host_with_another_file_system()
    {
        Write("/proc/mounts", "/dev/sda3 / ext4 rw 0 0\n");
        await LookAsync(Disabled + Btrfs);
        Assert.Equal(Own, Script);
    }

    [NeedsTheory]
    [InlineData(false, OnLocal)]
    [InlineData(true, Own)]
    public async Task The_hook_leaves_a_disabled_storage_and_blocks_no_start_while_another_host_lacks_it(bool isUpdated, string meanwhile)
    {
        if (!isUpdated) UseOlderProxmox();
        await LookAsync(Local);
        _otherStorage = "local";
        await LookAsync(Disabled + Btrfs);
        Assert.Equal(meanwhile, Script);

        _otherStorage = null;
        await LookAsync(Disabled + Btrfs);
        Assert.Equal((OnBtrfs, Own), (Script, File.ReadLines(_host.At("/etc/pve/actorha/hookscripts/101")).First()));
    }

    [NeedsFact]
    public async Task With_no_other_storage_the_hook_stays_until_the_update_and_returns_with_local()
    {
        UseOlderProxmox();
        await LookAsync(Local);
        await LookAsync(Disabled);
        Assert.Equal(OnLocal, Script);

        Write("/usr/share/perl5/PVE/GuestHelpers.pm", "sub check_hookscript {\n    activate_storage();\n}\n");
        await LookAsync(Disabled);
        Assert.Equal(Own, Script);
        await LookAsync(Local);
        Assert.Equal(OnLocal, Script);
    }

    [NeedsFact]
    public async Task A_hook_that_was_turned_off_stays_off_when_its_storage_is_disabled()
    {
        await LookAsync(Local);
        _hook.Off();
        await LookAsync(Disabled + Btrfs);
        Assert.Equal((Own, false), (Script, _hook.Look(List).IsInstalled));
    }

    [NeedsFact]
    public async Task In_observe_mode_no_guest_is_changed()
    {
        await LookAsync(Local);
        _hosts = [];
        await LookAsync(Disabled + Btrfs);
        Assert.Equal(OnLocal, Script);
    }

    private void UseOlderProxmox() => Write("/usr/share/perl5/PVE/GuestHelpers.pm", "sub check_hookscript {\n}\n");

    private Task LookAsync(string storages)
    {
        Write("/etc/pve/storage.cfg", Nas + storages);
        return Installer().LookAsync();
    }

    private HookInstaller Installer() => new(List, [_hook], () => _hosts, () => Task.FromResult(Site()), NullLogger.Instance)
    {
        Wanted = () => [new HookSettings("proxmox", List, "/permits", "/socket", ["actorha"])],
    };

    private SiteDto Site()
    {
        var own = _hook.Look(List).Storage;
        return new(true, "", [Report("applejack", own), Report("rainbowdash", _otherStorage ?? own)], []);

        static MemberWordDto Report(string host, string? storage)
        {
            var hooks = new HooksDto("/list", "/permits", null, [new("proxmox", true, false, 1, "") { Storage = storage }]);
            return new(host, "0.9.0", "", new("0.9.0", 1, [], [], null, null, [], hooks));
        }
    }

    private void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_host.At(path))!);
        File.WriteAllText(_host.At(path), text);
    }
}
