namespace ActorHa.Core;

/// <summary>What a hypervisor's driver can do. The rules ask for these, and never for a driver's name.</summary>
public sealed record DriverCapabilities
{
    private static readonly DriverCapabilities Qemu = new() { SourceWaits = true, UsualStart = TimeSpan.FromMilliseconds(20) };
    private static readonly DriverCapabilities Libvirt =
        new() { HasOtherStarters = true, DefinesOnOneHost = true, UsualStart = TimeSpan.FromMilliseconds(70) };
    private static readonly DriverCapabilities Proxmox = new()
    {
        HasOtherStarters = true,
        CommitsMigrations = true,
        HasOwnHa = true,
        Replicates = true,
        UsualStart = TimeSpan.FromSeconds(2),
        DefinitionsLocked = TimeSpan.FromSeconds(8),
    };

    /// <summary>Operators, and the hypervisor itself at boot, can start its VMs.</summary>
    public bool HasOtherStarters { get; private init; }

    /// <summary>See <see cref="VmMigration.IsCommittedByHypervisor"/>.</summary>
    public bool CommitsMigrations { get; private init; }

    /// <summary>See <see cref="VmMigration.SourceWaits"/>.</summary>
    public bool SourceWaits { get; private init; }

    /// <summary>The hypervisor has an HA manager of its own, which must not manage the same VM.</summary>
    public bool HasOwnHa { get; private init; }

    /// <summary>How long one start takes on an idle host. The forecast uses it until a failover has been measured.</summary>
    public TimeSpan UsualStart { get; private init; }

    /// <summary>How long after a host's death the hypervisor cannot move a definition. Only the forecast uses it.</summary>
    public TimeSpan DefinitionsLocked { get; private init; }

    /// <summary>The hypervisor can replicate local disks at intervals.</summary>
    public bool Replicates { get; private init; }

    /// <summary>Each host has definitions of its own, so one host must get that of a VM which leaves the cluster.</summary>
    public bool DefinesOnOneHost { get; private init; }

    /// <summary>Those of a driver. Of one that is not known, assume that others can start its VMs.</summary>
    public static DriverCapabilities Of(string driver) => driver switch
    {
        "qemu" => Qemu,
        "proxmox" => Proxmox,
        _ => Libvirt,
    };
}
