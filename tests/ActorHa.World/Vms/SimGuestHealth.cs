using ActorHa.Core;

namespace ActorHa.World;

/// <summary>What is wrong inside a guest.</summary>
public enum Sickness
{
    /// <summary>Nothing.</summary>
    None,

    /// <summary>Its kernel hangs: nothing answers, and the hypervisor notices nothing.</summary>
    Hang,

    /// <summary>Its service has ended. Its guest agent answers.</summary>
    DeadService,

    /// <summary>Its guest agent has ended. Its service answers.</summary>
    DeadAgent,

    /// <summary>It has panicked, and the hypervisor says so.</summary>
    Panic,

    /// <summary>It resets itself every few seconds.</summary>
    ResetLoop,

    /// <summary>A person has paused it.</summary>
    Paused,

    /// <summary>The hypervisor has paused it for an I/O error.</summary>
    IoError,
}

/// <summary>Whether guests answer: their sicknesses, the paths to them, and their disks.</summary>
public sealed class SimGuestHealth(WorldModel world)
{
    private static readonly ProbeAnswer Silence = new(ProbeOutcome.Unreachable, "no answer");

    /// <summary>How long a guest needs from its start to its first answer.</summary>
    public TimeSpan BootTime { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>Members that reach no guest over the network.</summary>
    public HashSet<MemberName> PathCut { get; } = [];

    /// <summary>Hosts whose guests nobody reaches over the network.</summary>
    public HashSet<MemberName> BridgeDown { get; } = [];

    /// <summary>Hosts on which reading and writing any disk fails at once.</summary>
    public HashSet<MemberName> DiskErrors { get; } = [];

    /// <summary>VMs whose disk is full: it can be read, and a write pauses the guest.</summary>
    public HashSet<VmName> DiskFull { get; } = [];

    /// <summary>VMs whose service dies on that host, however often they are restarted.</summary>
    public HashSet<(MemberName Host, VmName Vm)> Incurable { get; } = [];

    /// <summary>Makes a guest sick, or well.</summary>
    public void Set(SimMember host, SimProcess process, Sickness sickness)
    {
        process.Guest.Sickness = sickness;
        process.Guest.WasSick |= sickness is not (Sickness.None or Sickness.Paused or Sickness.IoError);
        host.Health.Wake(force: true);
    }

    /// <summary>Pauses the guests whose writes fail now.</summary>
    public void FailWrites()
    {
        foreach (var host in world.Hosts)
            foreach (var process in host.Machine.Processes.Where(p => p.Guest.Sickness == Sickness.None && WritesFail(host, p.Vm)))
                Set(host, process, Sickness.IoError);
    }

    /// <summary>Whether the guest's service answers on its own host's bridge.</summary>
    public bool Serves(SimMember host, SimProcess process) => Ask(host, process, ProbeKind.Tcp) == ProbeAnswer.Ok;

    internal bool WritesFail(SimMember host, VmName vm) => DiskErrors.Contains(host.Name) || DiskFull.Contains(vm);

    /// <summary>What a probe from this member finds now.</summary>
    internal ProbeAnswer Probe(SimMember from, VmName vm, ProbeKind kind)
    {
        var isLocal = kind == ProbeKind.GuestAgent;
        if (!isLocal && PathCut.Contains(from.Name)) return Silence;
        // A silent copy on another host does not keep the guest from answering.
        foreach (var host in world.Hosts.Where(h => isLocal ? h == from : !BridgeDown.Contains(h.Name)))
            if (host.Machine.Runs && host.Machine.Processes.Find(p => p.Vm == vm && p.Guest is { IsExecuting: true, AwaitsHandMigration: false }) is { } process)
                if (Ask(host, process, kind) is var answer && answer != Silence) return answer;
        return Silence;
    }

    private ProbeAnswer Ask(SimMember host, SimProcess process, ProbeKind kind)
    {
        var (guest, isAgent) = (process.Guest, kind == ProbeKind.GuestAgent);
        if (Incurable.Contains((host.Name, process.Vm))) (guest.Sickness, guest.WasSick) = (Sickness.DeadService, true);
        if (host.Hypervisor.ActivityOf(process.Vm).Task is not null)
            guest.SilencedUnseenAt = host.Mind?.View.Vms.GetValueOrDefault(process.Vm)?.Activity.Task is null ? world.Time.Now : null;
        // A backup freezes the guest's file systems, and a snapshot pauses it.
        if (world.Time.Now - guest.StartedAt < BootTime || host.Hypervisor.ActivityOf(process.Vm).Task is not null) return Silence;
        if (host.Machine.StorageStalls) return isAgent ? ProbeAnswer.Ok : new(ProbeOutcome.Fails, "the request was not answered");
        return guest.Sickness switch
        {
            Sickness.None => ProbeAnswer.Ok,
            Sickness.DeadService => isAgent ? ProbeAnswer.Ok : new(ProbeOutcome.Fails, "connection refused"),
            Sickness.DeadAgent => isAgent ? Silence : ProbeAnswer.Ok,
            _ => Silence,
        };
    }
}
