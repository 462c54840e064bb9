using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// The shared storage, and what people do to the disks of running VMs. A definition names its disks as <c>@one@two</c>; any other text
/// names none.
/// </summary>
public sealed class SimStorage(WorldModel world)
{
    private readonly Dictionary<string, DiskSet> _parsed = [];
    private readonly Dictionary<string, (Instant Until, StorageClient By)> _locks = [];

    /// <summary>How long the file server keeps the image locks of a host that has lost its power; zero = it has none.</summary>
    public TimeSpan Lease { get; set; }

    /// <summary>VMs with a disk that only this host has; the others have an older replica of it.</summary>
    public Dictionary<VmName, MemberName> Local { get; } = [];

    /// <summary>Whether the hosts have storage drivers.</summary>
    public bool HasDrivers { get; set; }

    /// <summary>Whether the server tells a host's boots apart, as Ceph does. An NFS client has the same name in each.</summary>
    public bool NamesBoots { get; set; }

    /// <summary>The disks that are DRBD resources.</summary>
    public List<SimReplica> Replicas { get; } = [];

    /// <summary>The disks of which each host has its own.</summary>
    public List<SimNamesake> Namesakes { get; } = [];

    /// <summary>The hosts that have old local images under the names of the shared disks, because their share is not mounted.</summary>
    public HashSet<SimMember> Unmounted { get; } = [];

    /// <summary>The VMs that are replicated at intervals.</summary>
    public SimZfs Zfs { get; } = new(world);

    /// <summary>A disk's first name: <c>one~2</c> is another name of <c>one</c>.</summary>
    public static string RealName(string disk) => disk.Split('~')[0];

    /// <summary>Whether they have a disk in common, under whatever name.</summary>
    public static bool Overlap(DiskSet? one, DiskSet? other) =>
        one is not null && other is not null && one.Names.Any(name => other.Names.Any(each => RealName(each) == RealName(name)));

    /// <summary>What a disk is, under each of its names.</summary>
    public static string IdOf(string disk) => $"wwid-{RealName(disk)}";

    /// <summary>The definition that names these disks.</summary>
    public static string Definition(IEnumerable<string> disks) => string.Concat(disks.Select(disk => $"@{disk}"));

    /// <summary>The disks that a definition names.</summary>
    public DiskSet DisksOf(string definition)
    {
        if (!definition.StartsWith('@')) return DiskSet.Empty;
        if (!_parsed.TryGetValue(definition, out var disks)) _parsed[definition] = disks = new(definition[1..].Split('@'));
        return disks;
    }

    /// <summary>The disks that a process writes to.</summary>
    public DiskSet DisksOf(SimProcess process) => process.Guest.Disks ?? DiskSet.Empty;

    /// <summary>The disks that the configuration in force gives a VM; null where it has no such VM.</summary>
    public DiskSet? Configured(VmName vm) => world.Journal.State.Config.Vms.TryGetValue(vm, out var config) ? DisksOf(config.Definition) : null;

    /// <summary>The first disk of a definition that a dead host's lock is still on; null = none.</summary>
    public string? Locked(string definition) =>
        DisksOf(definition).Names.FirstOrDefault(disk => _locks.TryGetValue(disk, out var held) && world.Time.Now < held.Until);

    /// <summary>
    /// The running VM's first disk is replaced: by an external snapshot, or at the end of a block job. Returns the disk that it has left;
    /// null where libvirt would refuse.
    /// </summary>
    public string? Replace(SimMember host, VmName vm, string by)
    {
        if (Running(host, vm) is not { } process || DisksOf(process).Has(by)) return null;
        var old = DisksOf(process).Names[0];
        process.Guest.Disks = new(DisksOf(process).Names.Skip(1).Append(by));
        process.Guest.BlockJob = "";
        world.Say("people", $"{vm} on {host.Name} writes to {by} instead of {old}");
        world.Audit.Data.Replaced(host, process, old, by);
        host.Supervisors.DisksChanged(vm);
        return old;
    }

    /// <summary>A block job begins, which <see cref="Replace"/> ends.</summary>
    public void BeginCopy(SimMember host, VmName vm, string to)
    {
        if (Running(host, vm) is not { } process) return;
        process.Guest.BlockJob = $"a block copy to {to} is running";
        host.Supervisors.DisksChanged(vm);
    }

    /// <summary>People abort the block jobs that they could not end, because the host hung just then.</summary>
    public static void AbortCopies(SimMember host)
    {
        foreach (var process in host.Machine.Processes.Where(process => process.Guest.BlockJob.Length > 0))
        {
            process.Guest.BlockJob = "";
            host.Supervisors.DisksChanged(process.Vm);
        }
    }

    /// <summary>An operator has accepted whatever a host's copies of a VM's disks lack.</summary>
    internal void Accepted(VmName vm, MemberName host)
    {
        var disks = Configured(vm) ?? DiskSet.Empty;
        foreach (var replica in Replicas.Where(replica => disks.Has(replica.Name))) replica.Audit.Accepted(host);
        foreach (var namesake in Namesakes.Where(namesake => disks.Has(namesake.Name))) namesake.Audit.Accepted(host);
    }

    /// <summary>A host has lost its power while this process ran.</summary>
    internal void Abandon(SimMachine machine, SimProcess process)
    {
        if (Lease == TimeSpan.Zero) return;
        foreach (var disk in DisksOf(process).Names) _locks[disk] = (world.Time.Now + Lease, ClientOf(machine));
    }

    /// <summary>What the server calls a host's present boot.</summary>
    internal StorageClient ClientOf(SimMachine machine) =>
        new("server", machine.Name.Value, NamesBoots ? machine.Boot.Value : "")
        {
            IsOfAnyBoot = !NamesBoots,
            Lease = NamesBoots ? TimeSpan.Zero : Lease,
        };

    /// <summary>Drops a client's locks; false if it had none.</summary>
    internal bool Unlock(StorageClient client)
    {
        var disks = _locks.Where(held => held.Value.By == client with { Lease = held.Value.By.Lease }).Select(held => held.Key).ToList();
        disks.ForEach(disk => _locks.Remove(disk));
        return disks.Count > 0;
    }

    /// <summary>Only a libvirt domain's disks can be changed, and not in the middle of a migration.</summary>
    private SimProcess? Running(SimMember host, VmName vm)
    {
        if (!host.Machine.Runs || world.Journal.State.Config.Vms.GetValueOrDefault(vm)?.Driver != "libvirt") return null;
        if (world.Members.Sum(m => m.Machine.Processes.Count(p => p.Vm == vm)) != 1) return null;
        return host.Machine.Processes.Find(p => p.Vm == vm && !DisksOf(p).IsEmpty && p.Guest is { IsExecuting: true, IsMigrating: false });
    }
}
