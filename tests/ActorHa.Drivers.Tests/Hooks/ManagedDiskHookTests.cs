using System.Security;
using ActorHa.Configuration;
using ActorHa.Drivers.Tests.Libvirt;
using ActorHa.Hooks;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Hooks;

/// <summary>libvirt's hook keeps other domains off a managed guest's disks, wherever that guest runs, and without an agent.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
public sealed class ManagedDiskHookTests
{
    [NeedsFact(Virsh.Programs, root: true)]
    public async Task An_unmanaged_domain_may_read_a_managed_disk_but_not_write_to_it()
    {
        await using var bench = new LibvirtBench();
        var (image, store) = (bench.Image("Tom's & Ann's.qcow2"), bench.Image("VARS.fd"));
        var link = File.CreateSymbolicLink(Path.Combine(bench.Daemon.Dir, "link"), image).FullName;
        var disk = Domain.Qcow2(SecurityElement.Escape(image));
        string[] others = [Disk("volume", "pool='vms' volume='mail'/"), Disk("network", $"protocol='rbd' name='vms/mail'>{Host("a")}")];
        var managed = WithVariables(Domain.Empty(disk + string.Concat(others)), store);
        var hook = await bench.HookAsync();
        StartPermits.TrustList(hook.Permits);
        hook.Manage(VmDisks.Of(bench.Vm, "libvirt", managed));

        string[] writers =
        [
            Domain.Empty(disk),
            Domain.Empty(Domain.Qcow2(link)),
            Domain.Empty(Domain.Disk(link).Replace("</disk>", "<shareable/></disk>")),
            Domain.Empty(others[0]),
            Domain.Empty(others[1].Replace(Host("a"), Host("b"))),
            Domain.Empty(more: Passing("-drive", $"if=none,file={link},format=qcow2")),
            Domain.Empty(more: Passing("-blockdev", $$"""{"driver":"file","filename":"{{link}}","node-name":"d"}""")),
            WithVariables(Domain.Empty(), store),
        ];
        foreach (var writer in writers)
        {
            var refused = await Assert.ThrowsAnyAsync<Exception>(() => CreateAsync(bench, writer));
            Assert.True(refused.Message.Contains($"is a disk of {bench.Vm}, which ActorHa manages"), $"{writer}: {refused.Message}");
        }

        await CreateAsync(bench, Domain.Empty(Domain.Qcow2(link, "<readonly/>")));
        await CreateAsync(bench, Domain.Empty(more: Passing("-drive", $"if=none,file={link},readonly=on")));
        await CreateAsync(bench, Domain.Empty(Domain.Qcow2(bench.Image("own.qcow2"))));

        StartPermits.AllowAll(hook.Permits, until: null);
        await CreateAsync(bench, writers[0]);
        Assert.Null(hook.Purpose);
    }

    private static string Disk(string type, string source) =>
        $"<disk type='{type}'><driver name='qemu' type='raw'/><source {source}><target dev='vdb' bus='virtio'/></disk>";

    private static string Host(string name) => $"<host name='{name}.invalid'/></source";

    private static string WithVariables(string domain, string store) => domain.Replace(
        "</os>", $"<loader readonly='yes' type='pflash'>/usr/share/seabios/bios-256k.bin</loader><nvram>{store}</nvram></os>");

    private static string Passing(string option, string value) => $"""
        <commandline xmlns='http://libvirt.org/schemas/domain/qemu/1.0'><arg value='{option}'/><arg value='{value}'/></commandline>
        """;

    /// <summary>Runs a domain that libvirt has no definition of, and ends it.</summary>
    private static async Task CreateAsync(LibvirtBench bench, string xml)
    {
        var (name, file) = ($"other-{bench.Vm}", Path.Combine(bench.Daemon.Dir, "other.xml"));
        await File.WriteAllTextAsync(file, xml.Replace("as-it-was-called", name));
        await bench.Daemon.VirshAsync("create", file, "--paused");
        await bench.Daemon.VirshAsync("destroy", name);
    }
}
