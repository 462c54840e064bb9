using ActorHa.Agent.Clustering;
using ActorHa.Agent.Modules;
using ActorHa.Agent.Observing;
using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Ports;

namespace ActorHa.Agent.Hooks;

/// <summary>Keeps the files that the hypervisors' hooks read, and attaches installed hooks to new VMs.</summary>
public static class HookModule
{
    /// <summary>Registers the module. A witness has no hooks.</summary>
    public static void Register(AgentContext agent, ClusterModule cluster)
    {
        if (!agent.Who.IsHost) return;
        var hooks = AllHooks.Of(LocalMachine.This);
        var permits = Path.Combine(agent.Settings.Qemu.RuntimeDir, StartPermits.Folder);
        var folders = new HookFolders(ManagedVmList.FolderIn(agent.Settings.StateDir), permits);
        var list = new ManagedListWriter(agent.Who.Name, agent.ReadModel, folders, hooks);
        var installer = new HookInstaller(folders.List, hooks, Hosts, cluster.Members.GatherAsync, agent.Logs.CreateLogger("hooks"))
        {
            Wanted = () => Drivers().Select(driver =>
                new HookSettings(driver, folders.List, folders.Permits, agent.Settings.ApiSocket, HookSettings.InstalledCommand())),
            // The gate and the read model change before the list does, and a look at that moment would install nothing.
            ListVersion = () => list.ConfigNumber,
        };
        list.IsDue = hook => HasVms(hook.Driver) && installer.IsDue(hook);
        agent.OnTurn += _ => list.OnLoopRan();
        agent.Jobs.Add("list of managed VMs", list.RunAsync);
        agent.Jobs.Add("hook installer", installer.RunAsync);
        agent.Alarms.Add(() => list.Alarms);
        cluster.LocalStatus.Hooks = () => list.Report() with { Planned = agent.Settings.Proxmox.InstallsHook ? "proxmox" : null };

        if (agent.Hypervisor is { } hypervisor)
            agent.Jobs.Add("giving VMs back", new UnprotectJob(agent, hypervisor, Unhook).RunAsync);

        IEnumerable<string> Drivers()
        {
            if (agent.Settings.Proxmox.InstallsHook) yield return "proxmox";
            // libvirt's hook delays other domains after a boot, and only the system's daemon calls it.
            var isSystem = !agent.Settings.Libvirt.Uri.Contains("/session", StringComparison.Ordinal);
            if (isSystem && HasVms("libvirt")) yield return "libvirt";
        }

        bool HasVms(string driver) =>
            agent.ReadModel.Now?.State.Config.Vms.Values.Any(vm => DriverCapabilities.Of(vm.Driver).Hook == driver) == true;

        IEnumerable<MemberName> Hosts() =>
            agent.Gate.IsOpen && list.IsFresh && agent.ReadModel.Now is { } now ? now.State.Config.Hosts.Keys : [];

        IReadOnlyList<string> Unhook() => list.IsFresh ? installer.GiveBack() : [list.Fault ?? "its hooks' list of VMs is not empty yet"];
    }
}
