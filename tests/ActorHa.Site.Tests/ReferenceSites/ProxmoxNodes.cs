using System.Runtime.InteropServices;
using ActorHa.Lab;
using ActorHa.Lab.Guests;
using ActorHa.ProxmoxStandIn;

namespace ActorHa.Site.Tests;

/// <summary>The stand-in is where Proxmox VE has its programs and files, so the package runs with its default settings.</summary>
internal abstract class ProxmoxNodes(SiteMachines machines) : ReferenceSite(machines)
{
    private static readonly List<string> Guests = [.. SiteFiles.Vms, "wiki", ZfsContainer.Name];

    /// <summary>The name of the guests' storage.</summary>
    protected abstract string StorageName { get; }

    /// <summary>Its section of <c>storage.cfg</c>.</summary>
    protected abstract string StorageSection { get; }

    /// <summary>The folder that the stand-in's nodes share.</summary>
    protected string Store => $"{Machines.Shared}/store";

    private static string DotNet => Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../.."));

    private static string StandIn => typeof(StandInNode).Assembly.Location;

    public static string IdOf(string guest) => $"{101 + Guests.IndexOf(guest)}";

    public virtual StandInNode Node(string host) => new(host, SiteMachines.Hosts, Store, "/etc/pve", "/run/qemu-server")
    {
        Links = new Dictionary<string, string[]> { ["pve1"] = ["192.0.2.11"], ["pve2"] = ["192.0.2.12"] },
    };

    /// <summary>The QDevice lives and dies with the witness.</summary>
    public void SetQDevice(bool isUp)
    {
        if (isUp) File.Delete(Node("pve1").QDeviceDead);
        else File.WriteAllText(Node("pve1").QDeviceDead, "");
    }

    public override async Task CreateGuestAsync(string host, string name, bool isLocal)
    {
        var id = IdOf(name);
        var mac = $"BC:24:11:00:01:{id[1..]}";
        string[] serial = ["-serial", $"unix:{SerialRecorder.SocketOf(Machines.Paths.Dir, name)}"];
        await File.WriteAllLinesAsync(Node(host).ArgumentsOf(id),
        [
            "-kernel", $"{Machines.Paths.Shared}/kernel", "-append", KernelArguments(name), .. SiteFiles.Vms.Contains(name) ? serial : [],
            "-netdev", $"tap,id=net0,ifname=tap{id}i0,script=/usr/sbin/pve-bridge,downscript=no",
            "-device", $"virtio-net-pci,netdev=net0,mac={mac},romfile=",
        ]);
        var disk = $"{(isLocal ? "local" : StorageName)}:0,import-from=/run/empty.raw,format=raw";
        await Machines.Console.ShellAsync(host, "truncate --size 1M /run/empty.raw");
        await RunAsync(host, $"qm create {id} --name {name} --memory 64 --onboot 1 --net0 virtio={mac},bridge=vmbr0 --virtio0 {disk}");
        // A process that the test starts is outside the host's control group, and would not hang with the host.
        await RunAsync(host, $"systemd-run --quiet --wait --property=KillMode=process qm start {id}");
    }

    public override async Task DeleteGuestAsync(string host, string name)
    {
        await RunAsync(host, $"qm stop {IdOf(name)}");
        await RunAsync(host, $"qm destroy {IdOf(name)} --purge 1");
    }

    /// <summary>Makes both hosts nodes of a cluster. Proxmox VE has Postfix, SSH and QEMU's tools.</summary>
    protected async Task StartNodesAsync(string morePackages = "")
    {
        // The hosts see only the lab's folder, and have no .NET runtime for the stand-in.
        const string copy = """mkdir "$1"; cp -a "$2/dotnet" "$2/host" "$2/shared" "${3%.dll}".* "$1" """;
        var programs = $"{Machines.Shared}/programs";
        await SiteMachines.RunAsync(copy, programs, DotNet, StandIn);
        foreach (var host in SiteMachines.Hosts) Node(host).Install($"{Machines.Shared}/{host}");
        // As after an installation, this storage allows no snippets.
        const string local = "dir: local\n\tpath /var/lib/vz\n\tcontent iso,images\n";
        await File.WriteAllTextAsync($"{Store}/tree/storage.cfg", $"{local}\n{StorageSection}");
        await Machines.InstallOnHostsAsync($"openssh-client qemu-utils {morePackages}");
        await Machines.OnHostsAsync($"""
            cd {Machines.Shared}/$(hostname)
            sed -i "s|^exec '[^']*' '{StandIn}'|exec {programs}/dotnet {programs}/{Path.GetFileName(StandIn)}|" *
            cp qm kvm pvecm pvesm pvesr ha-manager corosync-cmapctl corosync-quorumtool /usr/sbin
            printf '#!/bin/sh\nexec ip link set "$1" master vmbr0 up\n' | install /dev/stdin /usr/sbin/pve-bridge
            mkdir -p /etc/pve /var/lib/vz
            cat >/etc/systemd/system/pve-cluster.service <<END
            [Unit]
            After=remote-fs.target
            [Service]
            ExecStart=$PWD/node
            ExecStartPost=/bin/sh -c 'until [ -e /etc/pve/.vmlist ]; do sleep 0.1; done'
            KillMode=process
            [Install]
            WantedBy=multi-user.target
            END
            for service in ssh qmeventd; do cat >/etc/systemd/system/$service.service <<END
            [Unit]
            After=pve-cluster.service
            [Service]
            Type=oneshot
            RemainAfterExit=yes
            ExecStart=rm -f /run/qemu-server/$service.stopped
            ExecStop=touch /run/qemu-server/$service.stopped
            [Install]
            WantedBy=multi-user.target
            END
            done
            systemctl enable --quiet --now pve-cluster ssh qmeventd
            """);
    }

    /// <summary>The two guests that the pages name.</summary>
    protected async Task CreateGuestsAsync()
    {
        await CreateGuestAsync("pve1", "mail", isLocal: false);
        await CreateGuestAsync("pve2", "lists", isLocal: false);
    }

    /// <summary>Runs a program that must succeed, and may take long.</summary>
    protected async Task RunAsync(string host, string command)
    {
        var (code, text) = await Machines.Console.ExecuteAsync(host, $"PATH=/usr/local/sbin:/usr/sbin:/usr/bin {command}");
        Assert.True(code == 0, $"{command} on {host}: {text}");
    }
}
