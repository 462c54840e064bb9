using ActorHa.Configuration.Proxmox;
using ActorHa.Hooks;
using ActorHa.Ports.Api;
using ActorHa.Setup;

namespace ActorHa.Cli.Setup;

/// <summary>What Proxmox VE's own cluster needs when a member is replaced, by the chapter "Cluster Manager" of its manual.</summary>
internal static class ProxmoxReplacement
{
    /// <summary>The steps; none for a witness that is no QDevice. A QDevice cannot be removed while a node is offline.</summary>
    public static IEnumerable<string> Steps(LocalMachine host, MemberAddress self, MemberAddress member, bool isWitness)
    {
        var file = host.At("/etc/pve/corosync.conf");
        var device = File.Exists(file) ? new CorosyncFile(File.ReadAllText(file)).DeviceHost : null;
        if (isWitness && device is null) yield break;
        yield return "";
        yield return isWitness
            ? $"If {member.Name} is newly installed or has a new address, set the QDevice up again once all hosts are back:"
            : $"If {member.Name} is newly installed, first put it into Proxmox's cluster:";
        if (device is not null) yield return $"  on {member.Name}: apt-get install corosync-{(isWitness ? "qnetd" : "qdevice")}";
        if (!isWitness) yield return $"  on {self.Name}: pvecm delnode {member.Name}";
        if (device is not null) yield return $"  on {self.Name}: pvecm qdevice remove";
        if (!isWitness) yield return $"  on {member.Name}: pvecm add {self.Address}";
        if (device is not null) yield return $"  on {self.Name}: pvecm qdevice setup {(isWitness ? member.Address : device)}";
    }

    /// <summary>Names the replicated guests whose current disks go with the machine that is replaced.</summary>
    public static IEnumerable<string> OnlyCopies(StatusDto status, string replaced)
    {
        var others = status.Members.Where(member => member.Role == "host" && member.Name != replaced).ToList();
        var host = others is [var only] ? only.Name : "HOST";
        return
            from vm in status.Vms
            where vm.Replication?.Source == replaced
            select $"{vm.Name} has its disks on {replaced}, so its replica is now its only copy. Do not delete its job. "
                + $"Before the new machine joins, run: actorha vm start {vm.Name} --use-copy-on {host}";
    }
}
