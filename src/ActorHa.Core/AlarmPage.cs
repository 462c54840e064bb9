namespace ActorHa.Core;

/// <summary>
/// The page in docs/alarms that explains an alarm, with the way out. The rule that raises it names it: so its sentence may be reworded.
/// </summary>
public enum AlarmPage
{
    /// <summary>An agent is away, its host answers.</summary>
    AgentSilent,

    /// <summary>One more host may not be fenced, or nobody is there to do it.</summary>
    Brake,

    /// <summary>Who would ask hears nobody, or not the host that it would ask for.</summary>
    Deaf,

    /// <summary>A host lives, and its hypervisor does not answer.</summary>
    Degraded,

    /// <summary>The fence device says what cannot be.</summary>
    DeviceNotBelieved,

    /// <summary>The journal does not take an entry of that size.</summary>
    EntryTooLarge,

    /// <summary>The journal's store takes no writes: its quota is used up.</summary>
    EtcdFull,

    /// <summary>A VM's own hypervisor says something of it that people must settle.</summary>
    HypervisorSays,

    /// <summary>Several VMs failed on one host.</summary>
    HostFailsVms,

    /// <summary>The journal was put back to an older state.</summary>
    JournalPutBack,

    /// <summary>A host's life was declared over while it lived.</summary>
    LifeOver,

    /// <summary>Two members hear each other by others only.</summary>
    LinkBroken,

    /// <summary>A VM has a disk that only its host has: it cannot fail over.</summary>
    LocalDisk,

    /// <summary>Hands off.</summary>
    Maintenance,

    /// <summary>A rule fills the journal.</summary>
    ManyEntries,

    /// <summary>No configuration, or one that does not fit the member.</summary>
    NoConfiguration,

    /// <summary>One more loss, and nothing can be decided or recovered.</summary>
    NoTolerance,

    /// <summary>A VM runs, and failed on each host that could take it over.</summary>
    NoHostLeft,

    /// <summary>Fencing of a host is not armed.</summary>
    NotProtected,

    /// <summary>The fence device does not prove a host off.</summary>
    NotProvenOff,

    /// <summary>No majority takes this member's writes.</summary>
    NotQuorate,

    /// <summary>A lost host has nothing that could be recovered.</summary>
    NothingToRecover,

    /// <summary>A host was fenced again and again.</summary>
    Quarantine,

    /// <summary>Nothing is decided on this journal.</summary>
    ReadOnly,

    /// <summary>An order to switch a living host off may still take effect.</summary>
    SetMayStrike,

    /// <summary>A VM process has no permission.</summary>
    StrayVm,

    /// <summary>Another machine has a member's name.</summary>
    TwoOfOneName,

    /// <summary>The second of two proofs is missing.</summary>
    TwoProofs,

    /// <summary>It is not certain which disks a VM has, or two VMs have the same.</summary>
    VmDisks,

    /// <summary>A VM was killed, and is still there.</summary>
    VmDoesNotEnd,

    /// <summary>A VM failed on each host that may run it.</summary>
    VmFailed,

    /// <summary>A VM may have gone to another host, which does not say whether it has.</summary>
    VmSearch,

    /// <summary>A VM runs nowhere, and waits.</summary>
    VmWaits,

    /// <summary>A host is not protected by its watchdog.</summary>
    Watchdog,
}
