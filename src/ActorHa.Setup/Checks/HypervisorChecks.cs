using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Ports.Api;

namespace ActorHa.Setup.Checks;

/// <summary>Checks of what Proxmox VE and libvirt would do by themselves. What all nodes share has the cluster as its subject.</summary>
internal static class HypervisorChecks
{
    public static IEnumerable<FindingDto> ProxmoxQuorum(CheckedMachine machine)
    {
        if (!new CorosyncFile(machine.Read("/etc/pve/corosync.conf")).NeedsBothNodes) yield break;
        var witness = machine.Peers.FirstOrDefault(peer => machine.Config.Witnesses.Contains(new(peer.Name)));
        yield return new(
            "proxmox-quorum",
            machine.Config.Name,
            IsSerious: false,
            "Proxmox VE has two votes and no QDevice: it loses its own quorum with one host, which delays a failover",
            $"install corosync-qnetd on the witness and corosync-qdevice on the hosts, then pvecm qdevice setup {witness?.Address}");
    }

    /// <summary>Finds managed VMs that Proxmox VE's HA manages too. In observe mode that is expected.</summary>
    public static IEnumerable<FindingDto> ProxmoxHa(CheckedMachine machine)
    {
        if (machine.IsObserving) yield break;
        var managed = machine.Rows("/etc/pve/ha/resources.cfg").Select(words => string.Concat(words)).ToHashSet();
        foreach (var (vm, config) in machine.Config.Vms)
            if (ProxmoxGuestKind.Of(config.Driver)?.ResourceOf(config.Definition) is { } resource && managed.Contains(resource))
                yield return new("proxmox-ha", vm.Value, true, "Proxmox VE's HA manages it too", $"ha-manager remove {resource}");
    }

    /// <summary>Proxmox VE starts no guest whose script it cannot call.</summary>
    public static IEnumerable<FindingDto> Hookscripts(CheckedMachine machine)
    {
        var storages = ProxmoxStorage.ByName(machine.Read("/etc/pve/storage.cfg"));
        var byStorage =
            from vm in machine.Config.Vms
            let script = ScriptOf(vm.Value)
            where script is not null
            group (Vm: vm.Key, IsOurs: ProxmoxHookscripts.IsOurs(script)) by ProxmoxHookscripts.StorageOf(script);
        foreach (var guests in byStorage)
        {
            var storage = guests.Key;
            if (storages.GetValueOrDefault(storage) is { IsDisabled: true })
                yield return new(
                    "hook",
                    machine.Config.Name,
                    IsSerious: true,
                    $"the hookscript of {string.Join(", ", guests.Select(guest => guest.Vm))} lies on the disabled storage {storage}, "
                    + "and from version 9.3 on, Proxmox VE starts no such guest",
                    ProxmoxHookscripts.CommandToEnable(storage));
            else if (guests.Any(guest => guest.IsOurs) && new ProxmoxHook(machine.Host).HomeStorage is var home && home != storage)
                yield return new(
                    "hook",
                    machine.Config.Name,
                    IsSerious: false,
                    $"the hook lies on the storage {storage}, so no managed guest starts while that is unavailable",
                    $"run actorha hook on, on each host: it moves the hook to {home}");
        }

        string? ScriptOf(VmConfig vm) => ProxmoxGuestKind.Of(vm.Driver) is null
            ? null
            : new ProxmoxVmSettings(ProxmoxVmLine.Read(machine.DefinitionOf(vm))).Value("hookscript");
    }

    /// <summary>Finds managed domains that still have libvirt's autostart. The agent itself reports an <c>onboot</c> that stays.</summary>
    public static IEnumerable<FindingDto> Autostart(CheckedMachine machine)
    {
        if (machine.IsObserving) yield break;
        foreach (var (vm, config) in machine.Config.Vms)
        {
            var problem = $"its hypervisor starts {vm} at boot, when it may be running elsewhere";
            if (config.Driver == "libvirt" && machine.Read($"/etc/libvirt/qemu/autostart/{vm}.xml").Length > 0)
                yield return machine.Serious("autostart", problem, $"virsh autostart --disable {vm}");
        }
    }
}
