using ActorHa.Setup;
using ActorHa.Setup.Watchdogs;

namespace ActorHa.Cli.Tests.Setup;

/// <summary>
/// Proxmox's files are those that zz-proxmox-boot of proxmox-kernel-helper reads. ops/stock-lab has the real GRUB and initramfs.
/// </summary>
public sealed class WatchdogBootFilesTests : IDisposable
{
    private const string Driver = "iTCO_wdt", Grub = "/etc/default/grub.d/zz-actorha-watchdog.cfg", Line = "/etc/kernel/cmdline";
    private const string Parameter = WatchdogBootFiles.Parameter;

    private readonly SimulatedProxmoxNode _node = new();
    private readonly List<(string Program, bool SawSettings)> _runs = [];
    private readonly WatchdogSetup _setup;
    private string? _failure;

    public WatchdogBootFilesTests()
    {
        _node.With("/usr/sbin/update-initramfs", "").With("/usr/sbin/update-grub", "").With("/usr/sbin/proxmox-boot-tool", "");
        _setup = new(_node.Host with { RunLong = Rebuild });
    }

    public void Dispose() => _node.Dispose();

    [Theory]
    [InlineData("/boot/grub/grub.cfg", "update-grub")]
    [InlineData("/etc/kernel/proxmox-boot-uuids", "proxmox-boot-tool")]
    public void The_initramfs_and_then_the_boot_loader_are_rebuilt_with_the_settings_and_later_without(string file, string loader)
    {
        _node.With(file, "").With("/proc/cmdline", "BOOT_IMAGE=/vmlinuz root=/dev/sda1");
        Assert.True(_setup.Boot.KnowsBootLoader);
        Assert.Contains(loader, _setup.Boot.Plan().Last());
        _setup.Apply(Driver);
        _setup.Release();
        Assert.Equal([("update-initramfs", true), (loader, true), ("update-initramfs", false), (loader, false)], _runs);
        Assert.False(_setup.IsSetUp);
    }

    [Theory]
    [InlineData("root=ZFS=rpool boot=zfs", $"root=ZFS=rpool boot=zfs {Parameter}")]
    [InlineData("root=ZFS=rpool\nignored\n", $"root=ZFS=rpool {Parameter}\nignored\n")]
    [InlineData($"root=ZFS=rpool {Parameter} quiet\n", $"root=ZFS=rpool {Parameter} quiet\n")]
    public void The_first_line_for_systemd_boot_gets_the_parameter_once_and_is_given_back_as_it_was(string before, string after)
    {
        _node.With("/etc/kernel/proxmox-boot-uuids", "D34B-A25D\n").With(Line, before);
        for (var run = 0; run < 2; run++) _setup.Apply(Driver);
        Assert.Equal(after, _node.Read(Line));
        _setup.Release();
        Assert.Equal(before, _node.Read(Line));
    }

    [Fact]
    public void No_command_line_is_invented_for_systemd_boot()
    {
        _node.With("/etc/kernel/proxmox-boot-uuids", "D34B-A25D\n");
        _setup.Apply(Driver);
        Assert.Equal((false, ""), (_setup.Boot.KnowsBootLoader, _node.Read(Line)));
    }

    [Fact]
    public void A_release_that_has_failed_can_be_repeated()
    {
        _setup.Apply(Driver);
        _failure = "No space left on device";
        Assert.Contains(_failure, Assert.Throws<SetupException>(() => _setup.Release()).Message);
        Assert.True(_setup.IsSetUp);
        _failure = null;
        _setup.Release();
        Assert.False(_setup.IsSetUp);
    }

    private string? Rebuild(string program, IReadOnlyList<string> arguments)
    {
        var hasOptions = _node.Read("/etc/modprobe.d/actorha-watchdog.conf").Contains("nowayout=1");
        _runs.Add((program, program == "update-initramfs" ? hasOptions : _node.Read(Grub).Contains(Parameter)));
        return _failure;
    }
}
