using ActorHa.Lab;
using ActorHa.Lab.Guests;

namespace ActorHa.Site.Tests;

/// <summary>Two servers with Redfish BMCs, watchdogs and a direct cable. libvirt is real.</summary>
internal sealed class LibvirtServers(SiteMachines machines) : ReferenceSite(machines)
{
    public const string Page = "tutorial-libvirt.md";

    public override SiteDescription Describe(SiteDescription site) => site with { Device = "redfish", DirectLink = true, Bridge = "br0" };

    public override async Task PrepareAsync()
    {
        await Machines.InstallOnHostsAsync("");
        await Machines.AddWatchdogsAsync(expiries: 1);
        await Machines.MountNfsAsync("/srv/vms", new ChassisDescription().Password);
    }

    /// <summary>libvirt knows by itself that NFS is shared. Of the lab's folder it must be told, or it migrates no guest live.</summary>
    public override Task BeforeSectionAsync(string section) => section == "Create the cluster"
        ? Machines.OnHostsAsync("""echo 'shared_filesystems = ["/srv/vms"]' >>/etc/libvirt/qemu.conf; systemctl restart libvirtd""")
        : Task.CompletedTask;

    /// <summary>The page's guest has an empty disk.</summary>
    public override async Task AddCountingGuestsAsync()
    {
        await Machines.Console.RunAsync("pve1", "vm release mail --yes");
        await DeleteGuestAsync("pve1", "mail");
        foreach (var (host, name) in SiteMachines.Hosts.Zip(["mail", "lists"]))
        {
            await CreateGuestAsync(host, name, isLocal: false);
            await ProtectAsync(host, name);
        }
    }

    public override async Task CreateGuestAsync(string host, string name, bool isLocal)
    {
        var disk = $"{(isLocal ? "/var/lib/libvirt/images" : "/srv/vms")}/{name}.raw";
        var serial = SiteFiles.Vms.Contains(name) ? $"unix,path={SerialRecorder.SocketOf(Machines.Paths.Dir, name)},mode=connect" : "null";
        // The referee would take a shell whose script names both QEMU and the kernel's arguments for the guest.
        await Machines.Console.ShellAsync(host, $"install -o libvirt-qemu /dev/null {disk}; truncate --size 1M {disk}");
        await Machines.Console.ShellAsync(host, $"""
            virt-install --quiet --name {name} --memory 64 --disk {disk},format=raw,cache=none,bus=virtio --import --osinfo generic \
              --boot 'kernel={Machines.Paths.Shared}/kernel,kernel_args={KernelArguments(name)}' --serial {serial} \
              --network bridge=br0,model=virtio --graphics none --noautoconsole --autostart
            """);
    }

    public override Task DeleteGuestAsync(string host, string name) =>
        Machines.Console.ShellAsync(host, $"virsh destroy {name}; virsh undefine {name}");
}
