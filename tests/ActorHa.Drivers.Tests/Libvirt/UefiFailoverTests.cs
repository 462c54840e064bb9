using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Tests.Journal;
using ActorHa.Drivers.Tests.Storage;
using ActorHa.Testing;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Libvirt;

/// <summary>
/// A guest with OVMF and swtpm on two hosts' libvirt. The real rules decide on scripted mount tables, because this machine has no NFS.
/// </summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
[Trait("Length", "Long")]
public sealed class UefiFailoverTests : IDisposable
{
    private const string Needed = $"{Virsh.Programs} swtpm swtpm_setup cc ld";
    private const string BootEntry = "BdsDxe: starting Boot000", Installed = "\"installed\" from";

    private readonly string _folder = Directory.CreateTempSubdirectory("ah-uefi-").FullName;
    private readonly Guid _uuid = Guid.NewGuid();

    [NeedsFact(Needed, root: true)]
    public async Task With_local_state_it_stays_and_says_why_because_the_other_host_has_no_boot_entry_and_an_empty_tpm()
    {
        await using var east = new LibvirtBench();
        await using var west = new LibvirtBench { Vm = east.Vm };
        var (agent, definition) = await InstallAsync(east);
        var site = SiteOf(definition, Path.Combine(east.Daemon.Dir, "lib"), Path.Combine(west.Daemon.Dir, "lib"));
        Assert.Contains($"{east.Vm}_VARS.fd holds its UEFI variables in a local folder", await site.WarningAsync());
        Assert.Contains("copy that folder to shared storage", await site.RefusalAsync(site.Survivor));
        Assert.Null(await site.RefusalAsync(site.Owner));

        Assert.True((await agent.StopAsync(east.Vm, TimeSpan.Zero, None)).Drained);
        var refused = await BootAsync(west, west.Agent(definition: definition), definition);
        Assert.DoesNotContain(Installed, refused);
        Assert.Contains("guest: the TPM was empty", refused);
    }

    [NeedsFact(Needed, root: true)]
    public async Task With_shared_state_it_fails_over_and_finds_its_boot_entry_and_its_tpms_contents()
    {
        var share = Path.Combine(_folder, "share");
        await using var east = new LibvirtBench(share: share);
        await using var west = new LibvirtBench(share: share) { Vm = east.Vm };
        await east.HookAsync();
        var (agent, definition) = await InstallAsync(east);
        var site = SiteOf(definition, share, share);
        foreach (var host in site.Hosts) host.HasShare("/var/lib/libvirt");
        Assert.Null(await site.WarningAsync());
        Assert.Null(await site.RefusalAsync(site.Survivor));

        // The first host removes its definition when it learns of the failover, and libvirt must not delete the state with it.
        Qemu.Bench.Kill(await east.PidAsync(agent));
        Assert.True((await agent.StopAsync(east.Vm, TimeSpan.Zero, None)).Drained);
        Assert.True(east.Virsh(domain => domain is { IsPersistent: true }));
        east.Place(agent, isHere: false);
        await agent.DescribeAsync(None);
        Assert.True(east.Virsh(domain => domain is null));

        var console = await BootAsync(west, west.Agent(definition: definition), definition);
        Assert.Contains(console.Split('\n'), line => line.Contains(BootEntry) && line.Contains(Installed));
        Assert.Contains("guest: the TPM holds sealed", console);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>Boots a new guest, whose firmware falls back to its shell. That adds the boot entry, and runs the system.</summary>
    private async Task<(HostHypervisor Agent, string Definition)> InstallAsync(LibvirtBench host)
    {
        var disk = Directory.CreateDirectory(Path.Combine(_folder, "disk")).FullName;
        var (source, compiled) = (Path.Combine(AppContext.BaseDirectory, "Libvirt", "tpm-guest.c"), Path.Combine(_folder, "guest.o"));
        string[] freestanding = ["-ffreestanding", "-fpie", "-fno-stack-protector", "-fno-ident", "-fno-asynchronous-unwind-tables"];
        Programs.Run("cc", ["-c", "-mno-red-zone", .. freestanding, source, "-o", compiled]);
        Programs.Run("ld", "-m", "i386pep", "--subsystem", "10", "-e", "start", compiled, "-o", Path.Combine(disk, "guest.efi"));
        await File.WriteAllLinesAsync(Path.Combine(disk, "startup.nsh"), [@"bcfg boot add 0 fs0:\guest.efi installed", @"fs0:\guest.efi"]);

        var devices = $"""
            <disk type='dir' device='disk'>
              <driver name='qemu' type='fat'/><source dir='{disk}'/><target dev='vda' bus='virtio'/><readonly/>
            </disk>
            <tpm model='tpm-tis'><backend type='emulator' version='2.0'/></tpm>
            <serial type='file'><source path='{_folder}/console'/></serial>
            """;
        var firmware = $"""
            <loader readonly='yes' type='pflash'>/usr/share/OVMF/OVMF_CODE_4M.fd</loader>
            <nvram template='/usr/share/OVMF/OVMF_VARS_4M.fd'>/var/lib/libvirt/qemu/nvram/{host.Vm}_VARS.fd</nvram>
            """;
        var definition = Domain.Empty(devices, $"<uuid>{_uuid}</uuid>").Replace("</os>", $"{firmware}</os>").Replace(">64<", ">256<");
        var agent = host.Agent(definition: definition);
        host.Place(agent, isHere: true);
        await agent.DescribeAsync(None);
        Assert.Contains("guest: the TPM was empty", await BootAsync(host, agent, definition));
        return (agent, definition);
    }

    /// <summary>Starts the guest, and returns its console's output once the system has run.</summary>
    private async Task<string> BootAsync(LibvirtBench host, HostHypervisor agent, string definition)
    {
        var console = Path.Combine(_folder, "console");
        File.Delete(console);
        await host.StartAsync(agent, 7, definition);
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(10));
        for (; ; await Task.Delay(200, patience.Token))
            if (await File.ReadAllTextAsync(console, patience.Token) is var output && output.Contains("; done")) return output;
    }

    /// <summary>Two hosts that have the files which libvirt has really made in these folders, each as its /var/lib/libvirt.</summary>
    private static TwoHosts SiteOf(string definition, params string[] folders)
    {
        var site = new TwoHosts();
        site.HasDefinition(definition);
        foreach (var (host, folder) in site.Hosts.Zip(folders))
        {
            host.HasShare("/srv/vms");
            foreach (var entry in Directory.GetFileSystemEntries(folder, "*", SearchOption.AllDirectories))
                host.Paths[entry.Replace(folder, "/var/lib/libvirt")] = entry.Replace(folder, "/var/lib/libvirt");
        }

        var state = site.Disks(site.Owner).Firmware;
        Assert.Equal(2, state.Count(each => site.Owner.Paths.ContainsKey(each.Path)));
        return site;
    }
}
