using System.Runtime.CompilerServices;

namespace ActorHa.Core;

/// <summary>
/// Something that older members lack, and the release that brought it. Code that depends on a member's version names one of these, and
/// asks <see cref="Readers"/>. A rule that only needs to know whether it can record an event asks about that event instead.
/// </summary>
public sealed class Feature
{
    private Feature(string release, [CallerMemberName] string name = "") => (Release, Name) = (Version.Parse(release), name);

    /// <summary>An agent answers another member's request for its status.</summary>
    public static Feature MemberStatus { get; } = new("0.2.0");

    /// <summary>Hosts search for a VM that may have moved.</summary>
    public static Feature Searches { get; } = new("0.3.0");

    /// <summary>The tasks of a hypervisor, and the plans of moves, are recorded.</summary>
    public static Feature Operations { get; } = new("0.3.0");

    /// <summary>VMs are moved without a restart.</summary>
    public static Feature LiveMigration { get; } = new("0.3.0", "live migration");

    /// <summary>A fence may leave only half of the hosts.</summary>
    public static Feature HalfOfTheHostsFenced { get; } = new("0.3.0");

    /// <summary>A host places VMs by free memory, and not by the hosts' names.</summary>
    public static Feature Spreading { get; } = new("0.3.0");

    /// <summary>A host answers another member's request for its history.</summary>
    public static Feature HistoryRequests { get; } = new("0.3.0");

    /// <summary>A search can be limited to the two hosts of a migration.</summary>
    public static Feature SearchOfSomeHosts { get; } = new("0.4.0");

    /// <summary>A guest keeps the name that it had in its hypervisor, which gets it back under that name.</summary>
    public static Feature OriginalGuestNames { get; } = new("0.4.0");

    /// <summary><c>actorha protect</c> makes the hosts install their hooks.</summary>
    public static Feature HookInstallation { get; } = new("0.4.0");

    /// <summary>The journal may begin at a checkpoint.</summary>
    public static Feature Checkpoints { get; } = new("0.5.0");

    /// <summary>A new configuration is recorded as its difference from the last one.</summary>
    public static Feature ConfigPatches { get; } = new("0.5.0");

    /// <summary>A fence request records its reason.</summary>
    public static Feature FenceReasons { get; } = new("0.5.0");

    /// <summary>A host's inventory has the memory of its running guests.</summary>
    public static Feature GuestMemory { get; } = new("0.5.0");

    /// <summary>The record of a storage client says how long its locks outlast it.</summary>
    public static Feature StorageLeases { get; } = new("0.5.0");

    /// <summary>Hosts report what they have under the names of a VM's disks.</summary>
    public static Feature CopyReports { get; } = new("0.5.0");

    /// <summary>A host that shuts down sends a VM's last writes to a replica.</summary>
    public static Feature CompleteReplicas { get; } = new("0.5.0");

    /// <summary>A replica's report has <see cref="ReplicaReport.Former"/>.</summary>
    public static Feature FormerSnapshots { get; } = new("0.5.0");

    /// <summary>The source of a replicated VM takes it back from a lost host that has an outdated copy.</summary>
    public static Feature SourceTakesItsVmBack { get; } = new("0.6.0");

    /// <summary>An operator can accept another disk of the same name.</summary>
    public static Feature AcceptedDisks { get; } = new("0.6.0");

    /// <summary>A BMC's GUID that is no member's UUID is recorded.</summary>
    public static Feature ForeignGuids { get; } = new("0.6.0");

    /// <summary>A host may run VMs without its watchdog. Older members reject a start on a host whose watchdog is not armed.</summary>
    public static Feature WatchdogSuspension { get; } = new("0.6.0");

    /// <summary>A surviving host lowers the votes that its hypervisor's quorum needs.</summary>
    public static Feature LoweredVotes { get; } = new("0.6.0");

    /// <summary>A drill can use a single fence level, as <c>actorha selftest</c> needs.</summary>
    public static Feature DrillOfOneLevel { get; } = new("0.6.0");

    /// <summary>A replicated VM's configuration is taken from a host that is running.</summary>
    public static Feature TakeoverFromRunningHost { get; } = new("0.7.0");

    /// <summary>The record of a file on NFS has <see cref="DiskIdentity.NfsId"/>.</summary>
    public static Feature NfsIds { get; } = new("0.7.0");

    /// <summary>Outdated disks are copied aside instead of renamed, and a host's report says whether it lacks a disk.</summary>
    public static Feature CopiesAside { get; } = new("0.8.0");

    /// <summary>The inventory says which unmanaged guests are copies of managed ones.</summary>
    public static Feature GuestCopies { get; } = new("0.8.0");

    /// <summary>The hosts report what they have under the names of disks that have no record.</summary>
    public static Feature SameNamedDisks { get; } = new("0.8.0");

    /// <summary>Its name in a message.</summary>
    public string Name { get; }

    /// <summary>The first version that has it.</summary>
    public Version Release { get; }

    /// <summary>Whether that version has it. An unknown version does not.</summary>
    public bool IsIn(Version? version) => version >= Release;
}
