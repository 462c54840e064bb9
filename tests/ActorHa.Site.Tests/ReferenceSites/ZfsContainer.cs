using ActorHa.ProxmoxStandIn;

namespace ActorHa.Site.Tests;

/// <summary>A real LXC container whose root is a subvolume in the host's ZFS machine. It writes once a second.</summary>
internal sealed class ZfsContainer(SiteMachines machines, StandInNode node)
{
    public const string Name = "dns";

    /// <summary>The list of its completed writes, outside the site.</summary>
    public string Writes => $"{node.Store}/out/{Name}";

    /// <summary>Installs LXC on both hosts, and creates the container on the node.</summary>
    public async Task CreateAsync()
    {
        await InstallLxcAsync();
        var id = ProxmoxNodes.IdOf(Name);
        var volume = $"subvol-{id}-disk-0";
        Directory.CreateDirectory($"{node.Store}/out");
        await File.WriteAllTextAsync(Writes, "");
        await File.WriteAllTextAsync(node.ArgumentsOf(id), $"lxc.mount.entry = {node.Store}/out out none bind,create=dir\n");
        await machines.Console.ShellAsync(node.Name, $"""
            PATH=/usr/local/sbin:$PATH
            zfs create -o acltype=posixacl -o xattr=sa -o refquota=32M tank/{volume}
            mount-subvolume tank/{volume} /mnt
            {machines.Shared}/{node.Name}/make-root /mnt
            umount /mnt
            printf '%s\n' 'hostname: {Name}' 'memory: 32' 'onboot: 1' 'rootfs: local-zfs:{volume},size=32M' \
              >/etc/pve/nodes/{node.Name}/lxc/{id}.conf
            """);
    }

    /// <summary>Proxmox VE has LXC without its bridge, a unit for each container, and its pool mounted.</summary>
    private async Task InstallLxcAsync()
    {
        await machines.OnHostsAsync("systemctl mask --quiet lxc-net");
        await Task.WhenAll(SiteMachines.Hosts.Select(host => machines.InstallAsync(host, "lxc sshfs")));
        await machines.OnHostsAsync($"""
            cd {machines.Shared}/$(hostname)
            echo systemctl=systemctl >>node.env
            printf '#!/bin/sh\nexec %s "$@"\n' "$PWD/pct" | install /dev/stdin /usr/sbin/pct
            printf '%s\n' [Unit] DefaultDependencies=no [Service] Delegate=yes KillMode=mixed \
              "ExecStart=$PWD/ct-unit start %i" "ExecStop=$PWD/ct-unit stop %i" >/etc/systemd/system/pve-container@.service
            systemctl enable --quiet --now lxc-monitord
            /usr/local/sbin/zfs set mountpoint=/tank tank
            """);
    }
}
