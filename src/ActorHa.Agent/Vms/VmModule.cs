using ActorHa.Agent.Modules;
using ActorHa.Agent.Storage;

namespace ActorHa.Agent.Vms;

/// <summary>Monitors this host's guests, and what the VMs that it might have to start need.</summary>
public sealed class VmModule
{
    /// <summary>Registers the module. On a witness it has no jobs.</summary>
    public VmModule(AgentContext agent)
    {
        var self = agent.Who.Name;
        Guests = new GuestStateMonitor(self) { HasFailed = vm => agent.ReadModel.Now?.State.Vm(vm).Health?.Failure is not null };
        agent.Alarms.Add(() => Guests.Alarms, AlarmTargets.People | AlarmTargets.Peers);
        if (agent.Hypervisor is not { } hypervisor) return;

        var disks = new StorageMonitor(self, hypervisor, hypervisor, agent.ReadModel, agent.Commands.Tell, TimeProvider.System);
        agent.Jobs.Add("storage", disks.RunAsync);

        var holds = new DiskHoldKeeper(
            self, hypervisor, () => agent.ReadModel.Confirmed, TimeProvider.System, agent.Logs.CreateLogger("agent"));
        agent.Jobs.Add("disk holds", holds.RunAsync);
        agent.Alarms.Add(() => holds.Alarms, AlarmTargets.People | AlarmTargets.Log | AlarmTargets.Peers);

        QuorumDevice = new(hypervisor, () => agent.ReadModel.Now is { } now ? (now.State, now.View) : null, agent.Commands.Tell);
        agent.Jobs.Add("quorum device", QuorumDevice.RunAsync);
        agent.Alarms.Add(() => QuorumDevice.Alarms, AlarmTargets.People | AlarmTargets.Log | AlarmTargets.Peers);

        var prerequisites = new VmPrerequisiteMonitor(self, hypervisor, agent.ReadModel, agent.Commands.Tell, TimeProvider.System);
        var failover = Failover = new FailoverCheck(self, hypervisor, agent.ReadModel, TimeProvider.System)
        {
            Tell = agent.Commands.Tell,
            Storage = disks,
        };
        var edits = new LibvirtEditFollower(
            self, () => agent.ReadModel.Now is { } now ? (now.State, now.View) : null, agent.Commands.IssueAsync, TimeProvider.System);
        agent.Jobs.Add("edited definitions", edits.RunAsync);
        agent.Alarms.Add(() => edits.Alarms, AlarmTargets.People | AlarmTargets.Log | AlarmTargets.Peers);
        agent.Jobs.Add("VM prerequisites", prerequisites.RunAsync);
        agent.Jobs.Add("failover check", failover.RunAsync);
        agent.Alarms.Add(() => failover.Alarms, AlarmTargets.People | AlarmTargets.Log | AlarmTargets.Peers);
    }

    /// <summary>Knows what this host lacks for a failover; null on a witness.</summary>
    public FailoverCheck? Failover { get; }

    /// <summary>Knows whether Proxmox VE has quorum here, and whether its QDevice votes; null on a witness.</summary>
    public QuorumDeviceMonitor? QuorumDevice { get; }

    /// <summary>Knows which guests are paused or hung.</summary>
    public GuestStateMonitor Guests { get; }
}
