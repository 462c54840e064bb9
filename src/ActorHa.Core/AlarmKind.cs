using System.Collections.Frozen;
using System.Reflection;
using System.Text.Json;

namespace ActorHa.Core;

/// <summary>Every kind of alarm, whether a rule or the agent raises it. Each has a runbook in docs/alarms.</summary>
/// <remarks>A kind without a <see cref="SeverityAttribute"/> makes the site unhealthy.</remarks>
public enum AlarmKind
{
    /// <summary>An agent is down, but its host responds.</summary>
    AgentSilent,

    /// <summary>No further host may be fenced, or no member can do it.</summary>
    Brake,

    /// <summary>The member that would request a fence receives no heartbeats at all, or none from the target.</summary>
    Deaf,

    /// <summary>A host is running, but its hypervisor does not respond.</summary>
    Degraded,

    /// <summary>A fence device or a watchdog is contradicted by the host's signs of life.</summary>
    [Severity(AlarmSeverity.Urgent)]
    DeviceNotBelieved,

    /// <summary>An entry exceeds the journal's size limit.</summary>
    EntryTooLarge,

    /// <summary>etcd rejects writes because its quota is used up.</summary>
    EtcdFull,

    /// <summary>A VM's hypervisor reports a problem that an operator must resolve.</summary>
    HypervisorSays,

    /// <summary>Several VMs failed on one host.</summary>
    HostFailsVms,

    /// <summary>The journal was restored from a backup.</summary>
    [Severity(AlarmSeverity.Urgent)]
    JournalPutBack,

    /// <summary>A host is recorded as fenced, but is still running.</summary>
    [Severity(AlarmSeverity.Urgent)]
    LifeOver,

    /// <summary>Two members hear each other only through other members.</summary>
    LinkBroken,

    /// <summary>A VM has a disk that only its host has: it cannot fail over.</summary>
    LocalDisk,

    /// <summary>A task of the hypervisor has been working on a VM for unusually long.</summary>
    [Severity(AlarmSeverity.Warning)]
    LongOperation,

    /// <summary>Maintenance is on.</summary>
    Maintenance,

    /// <summary>A rule fills the journal.</summary>
    [Severity(AlarmSeverity.Warning)]
    ManyEntries,

    /// <summary>No configuration, or one that does not fit the member.</summary>
    NoConfiguration,

    /// <summary>One more failure would prevent decisions or failovers.</summary>
    NoTolerance,

    /// <summary>A VM runs, and failed on each host that could take it over.</summary>
    NoHostLeft,

    /// <summary>Fencing of a host is not armed.</summary>
    NotProtected,

    /// <summary>The fence device does not prove a host off.</summary>
    NotProvenOff,

    /// <summary>No majority accepts this member's writes.</summary>
    NotQuorate,

    /// <summary>A lost host has no VMs to fail over.</summary>
    NothingToRecover,

    /// <summary>A host was fenced too often.</summary>
    Quarantine,

    /// <summary>This member cannot trust the journal, and decides nothing.</summary>
    ReadOnly,

    /// <summary>A power-off command for a running host may still take effect.</summary>
    SetMayStrike,

    /// <summary>A VM process has no permission.</summary>
    [Severity(AlarmSeverity.Urgent)]
    StrayVm,

    /// <summary>Another machine has a member's name.</summary>
    [Severity(AlarmSeverity.Urgent)]
    TwoOfOneName,

    /// <summary>The second of two proofs is missing.</summary>
    TwoProofs,

    /// <summary>It is not certain which disks a VM has, or two VMs have the same.</summary>
    [Severity(AlarmSeverity.Urgent)]
    VmDisks,

    /// <summary>A VM was stopped or killed, and is still there.</summary>
    VmDoesNotEnd,

    /// <summary>A VM failed on each host that may run it.</summary>
    VmFailed,

    /// <summary>A VM may have gone to another host, which does not say whether it has.</summary>
    VmSearch,

    /// <summary>A VM runs nowhere, and waits.</summary>
    VmWaits,

    /// <summary>A strict placement rule is broken.</summary>
    [Severity(AlarmSeverity.Harmless)]
    PlacementRule,

    /// <summary>A VM no longer waits for the VMs that it starts after.</summary>
    [Severity(AlarmSeverity.Harmless)]
    StartOrder,

    /// <summary>A VM could not be migrated back to its preferred host.</summary>
    [Severity(AlarmSeverity.Harmless)]
    Failback,

    /// <summary>A host is not protected by its watchdog.</summary>
    Watchdog,

    /// <summary>An actor has dropped messages.</summary>
    [Severity(AlarmSeverity.Harmless)]
    MailboxFull,

    /// <summary>Heartbeats were sent late.</summary>
    [Severity(AlarmSeverity.Warning)]
    LateBeats,

    /// <summary>A file in the agent's state directory cannot be written.</summary>
    [Severity(AlarmSeverity.Harmless)]
    StateNotKept,

    /// <summary>The history database cannot be written.</summary>
    [Severity(AlarmSeverity.Warning)]
    HistoryNotKept,

    /// <summary>An etcd member does not answer.</summary>
    EtcdSilent,

    /// <summary>Notifications are failing.</summary>
    [Severity(AlarmSeverity.Warning)]
    NobodyIsTold,

    /// <summary>A running member is not in the management cluster.</summary>
    [Severity(AlarmSeverity.Warning)]
    NotInSite,

    /// <summary>An etcd member's disk is slow.</summary>
    [Severity(AlarmSeverity.Warning)]
    SlowDisk,

    /// <summary>A disk that a member needs is nearly full.</summary>
    DiskFull,

    /// <summary>A disk that a member needs cannot be written.</summary>
    DiskReadOnly,

    /// <summary>A network path drops large packets.</summary>
    LargePackets,

    /// <summary>A certificate is about to expire, or is not valid.</summary>
    Certificate,

    /// <summary>Two members have different heartbeat keys.</summary>
    HeartbeatKey,

    /// <summary>A guest is paused or hung.</summary>
    GuestStandsStill,

    /// <summary>A guest has crashed, or fails its probes.</summary>
    GuestFailed,

    /// <summary>A guest's probes cannot run, or fail for a reason that is probably not the guest's.</summary>
    GuestUnchecked,

    /// <summary>A running VM cannot use its disks.</summary>
    StorageLost,

    /// <summary>All VMs were stopped by <c>actorha cluster stop</c>.</summary>
    ClusterStopped,

    /// <summary>A host lacks something that a VM needs.</summary>
    FailoverWouldFail,

    /// <summary>A background job of the agent keeps failing.</summary>
    [Severity(AlarmSeverity.Warning)]
    JobFailing,

    /// <summary>A VM may run on a machine outside the cluster.</summary>
    VmOutside,

    /// <summary>The hypervisor no longer has a managed VM.</summary>
    VmDestroyed,

    /// <summary>A VM's replication does not work, or its replica would not do for a failover.</summary>
    Replication,

    /// <summary>An entry or an order lacks a host's signature, or a host cannot sign.</summary>
    [Severity(AlarmSeverity.Urgent)]
    NotSigned,

    /// <summary>Guests run on a host that has lost their network link.</summary>
    GuestUnreachable,

    /// <summary>An agent waits for a processor most of the time.</summary>
    [Severity(AlarmSeverity.Warning)]
    ProcessorShort,

    /// <summary>A bond has a dead port, or a guest's multipath device a dead path.</summary>
    [Severity(AlarmSeverity.Warning)]
    RedundancyLost,

    /// <summary>Proxmox VE has no quorum on a running host, or has it only without its QDevice.</summary>
    ProxmoxQuorum,

    /// <summary>An alarm that has no runbook of its own.</summary>
    Other,
}

/// <summary>What follows from the kind of an alarm.</summary>
public static class AlarmKinds
{
    private static readonly FrozenDictionary<string, AlarmKind> ByName = Enum.GetValues<AlarmKind>().ToFrozenDictionary(Name);

    private static readonly FrozenDictionary<AlarmKind, AlarmSeverity> Severities = Enum.GetValues<AlarmKind>().ToFrozenDictionary(
        kind => kind,
        kind => typeof(AlarmKind).GetField($"{kind}")!.GetCustomAttribute<SeverityAttribute>()?.Severity ?? AlarmSeverity.Unhealthy);

    /// <summary>The name in the status, in notifications and of the runbook. It never changes.</summary>
    public static string Name(this AlarmKind kind) => JsonNamingPolicy.KebabCaseLower.ConvertName(kind.ToString());

    /// <summary>The kind with this name; <see cref="AlarmKind.Other"/> for a name of a newer version.</summary>
    public static AlarmKind Named(string name) => ByName.GetValueOrDefault(name, AlarmKind.Other);

    /// <summary>What such an alarm means for the site.</summary>
    public static AlarmSeverity Severity(this AlarmKind kind) => Severities[kind];

    /// <summary>Whether such an alarm puts no guest at risk.</summary>
    public static bool IsWarning(this AlarmKind kind) => kind.Severity() == AlarmSeverity.Warning;

    /// <summary>Whether such an alarm about a member is to be expected while that member is away.</summary>
    public static bool FollowsFromAbsence(this AlarmKind kind) => kind
        is AlarmKind.NoTolerance or AlarmKind.NothingToRecover or AlarmKind.AgentSilent or AlarmKind.EtcdSilent or AlarmKind.NotInSite
        or AlarmKind.LinkBroken or AlarmKind.NotProtected or AlarmKind.NotProvenOff;

    /// <summary>Whether such an alarm makes the site unhealthy, so that <c>actorha status</c> exits with 4.</summary>
    public static bool FailsStatus(this AlarmKind kind) => kind.Severity() >= AlarmSeverity.Unhealthy;
}
