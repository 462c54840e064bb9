namespace ActorHa.Core;

/// <summary>What a hypervisor's driver can do. The rules ask for these, and never for a driver's name.</summary>
public sealed record DriverCapabilities
{
    private static readonly DriverCapabilities Qemu = new() { SourceWaits = true, UsualStart = TimeSpan.FromMilliseconds(20) };
    private static readonly DriverCapabilities Libvirt =
        new() { HasOtherStarters = true, Hook = "libvirt", DefinesOnOneHost = true, UsualStart = TimeSpan.FromMilliseconds(70) };
    private static readonly DriverCapabilities Proxmox = new()
    {
        HasOtherStarters = true,
        CommitsMigrations = true,
        HasOwnQuorum = true,
        OwnHaType = "vm",
        Hook = "proxmox",
        Replicates = true,
        IsDefinedInJournal = false,
        UsualStart = TimeSpan.FromSeconds(2),
        DefinitionsLocked = TimeSpan.FromSeconds(8),
        UsualShutdown = TimeSpan.FromMinutes(3),
    };

    private static readonly DriverCapabilities ProxmoxContainer = Proxmox with
    {
        OwnHaType = "ct",
        WhyNeverLive = "it is a container",
        StartsInPlace = false,
        WaitsAtOnce = 16,
        IsMemoryALimit = true,
    };

    /// <summary>Operators, and the hypervisor itself at boot, can start its VMs.</summary>
    public bool HasOtherStarters { get; private init; }

    /// <summary>See <see cref="VmMigration.IsCommittedByHypervisor"/>.</summary>
    public bool CommitsMigrations { get; private init; }

    /// <summary>See <see cref="VmMigration.SourceWaits"/>.</summary>
    public bool SourceWaits { get; private init; }

    /// <summary>The hypervisor starts nothing without a quorum of its own. See <see cref="HypervisorQuorum"/>.</summary>
    public bool HasOwnQuorum { get; private init; }

    /// <summary>The hypervisor has an HA manager of its own, which must not manage the same VM.</summary>
    public bool HasOwnHa => OwnHaType is not null;

    /// <summary>The type of the VM's resource in that HA manager; null = there is none.</summary>
    public string? OwnHaType { get; private init; }

    /// <summary>The hook that is asked when others start its VMs; empty = none.</summary>
    public string Hook { get; private init; } = "";

    /// <summary>Why its VMs cannot be migrated live; null = they can. The hypervisor's own migration then restarts them.</summary>
    public string? WhyNeverLive { get; private init; }

    /// <summary>A VM on shared storage starts without waiting for <see cref="DefinitionsLocked"/>.</summary>
    public bool StartsInPlace { get; private init; } = true;

    /// <summary>The memory of its guests is a limit, of which they usually take a small part.</summary>
    public bool IsMemoryALimit { get; private init; }

    /// <summary>So many starts on one host can wait for their storage at the same time.</summary>
    public int WaitsAtOnce { get; private init; } = int.MaxValue;

    /// <summary>How long one start takes on an idle host. The forecast uses it until a failover has been measured.</summary>
    public TimeSpan UsualStart { get; private init; }

    /// <summary>A guest's time to shut down, by the defaults of <c>libvirt-guests</c> and pve-manager's <c>stopall</c>.</summary>
    public TimeSpan UsualShutdown { get; private init; } = TimeSpan.FromMinutes(5);

    /// <summary>How long after a host's death the hypervisor cannot move a definition. Only the forecast uses it.</summary>
    public TimeSpan DefinitionsLocked { get; private init; }

    /// <summary>The hypervisor can replicate local disks at intervals.</summary>
    public bool Replicates { get; private init; }

    /// <summary>Each host has definitions of its own, so one host must get that of a VM which leaves the cluster.</summary>
    public bool DefinesOnOneHost { get; private init; }

    /// <summary>The journal names the disks of its VMs. Otherwise the hypervisor's own files do.</summary>
    public bool IsDefinedInJournal { get; private init; } = true;

    /// <summary>Those of a driver. Of one that is not known, assume that others can start its VMs.</summary>
    public static DriverCapabilities Of(string driver) => driver switch
    {
        "qemu" => Qemu,
        "proxmox" => Proxmox,
        "proxmox-lxc" => ProxmoxContainer,
        _ => Libvirt,
    };
}
