using System.Runtime.InteropServices;
using System.Text;
using System.Xml.Linq;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>A domain that libvirt knows. As with its connection, each call may hang.</summary>
internal sealed partial class LibvirtDomainRef(DomainHandle handle) : IDisposable
{
    private const int UuidLength = 36;

    // VIR_DOMAIN_SNAPSHOT_CREATE_REDEFINE (the same for checkpoints), VIR_DOMAIN_SNAPSHOT_CREATE_CURRENT
    private const uint OnlyRecord = 1, AsCurrent = 2;

    // VIR_DOMAIN_CHECKPOINT_XML_NO_DOMAIN
    private const uint WithoutDomain = 2;

    /// <summary>Whether the domain has a process, or is about to get one.</summary>
    internal bool IsActive
    {
        get
        {
            var answer = LibvirtCalls.virDomainIsActive(handle);
            if (answer >= 0) return answer == 1;
            var error = LibvirtException.Last();
            // libvirt has removed the domain since the lookup.
            return error.Code == LibvirtCalls.NoSuchDomain ? false : throw error;
        }
    }

    /// <summary>Whether libvirt keeps the domain's definition when it stops.</summary>
    internal bool IsPersistent => Check(LibvirtCalls.virDomainIsPersistent(handle)) == 1;

    /// <summary>The domain's autostart flag.</summary>
    internal bool StartsWithHost
    {
        get
        {
            Check(LibvirtCalls.virDomainGetAutostart(handle, out var autostart));
            return autostart != 0;
        }
        set => Check(LibvirtCalls.virDomainSetAutostart(handle, value ? 1 : 0));
    }

    internal unsafe string Uuid
    {
        get
        {
            var text = stackalloc byte[UuidLength + 1];
            Check(LibvirtCalls.virDomainGetUUIDString(handle, text));
            return Encoding.ASCII.GetString(text, UuidLength);
        }
    }

    /// <summary>The definition that its next start would take, with its passwords.</summary>
    internal string Definition() =>
        LibvirtCalls.Text(LibvirtCalls.virDomainGetXMLDesc(handle, LibvirtCalls.AsDefined | LibvirtCalls.WithSecrets));

    /// <summary>libvirt's records of its snapshots and checkpoints.</summary>
    internal unsafe List<DomainSnapshotRecord> Records()
    {
        var count = Check(LibvirtCalls.virDomainListAllSnapshots(handle, out var snapshots, 0));
        var records = Read(snapshots, count, LibvirtCalls.virDomainSnapshotFree, snapshot => Record(
            DomainSnapshotRecord.Snapshot,
            LibvirtCalls.Text(LibvirtCalls.virDomainSnapshotGetXMLDesc(snapshot, LibvirtCalls.WithSecrets)),
            Check(LibvirtCalls.virDomainSnapshotIsCurrent(snapshot, 0)) == 1));
        count = Check(LibvirtCalls.virDomainListAllCheckpoints(handle, out var checkpoints, 0));
        records.AddRange(Read(checkpoints, count, LibvirtCalls.virDomainCheckpointFree, checkpoint => Record(
            DomainSnapshotRecord.Checkpoint, LibvirtCalls.Text(LibvirtCalls.virDomainCheckpointGetXMLDesc(checkpoint, WithoutDomain)),
            false)));
        return records;
    }

    /// <summary>Gives libvirt a record back, after its parent. No image is touched.</summary>
    internal void Redefine(DomainSnapshotRecord record)
    {
        var isSnapshot = record.Kind == DomainSnapshotRecord.Snapshot;
        var flags = record.IsCurrent ? OnlyRecord | AsCurrent : OnlyRecord;
        var made = isSnapshot
            ? LibvirtCalls.virDomainSnapshotCreateXML(handle, record.Xml, flags)
            : LibvirtCalls.virDomainCheckpointCreateXML(handle, record.Xml, flags);
        if (made == 0) throw LibvirtException.Last();
        _ = isSnapshot ? LibvirtCalls.virDomainSnapshotFree(made) : LibvirtCalls.virDomainCheckpointFree(made);
    }

    /// <summary>Presses its power button, by the guest's agent where that listens.</summary>
    internal void PressPowerButton() => Check(LibvirtCalls.virDomainShutdownFlags(handle, 0));

    /// <summary>Kills the domain.</summary>
    internal void Destroy() => Check(LibvirtCalls.virDomainDestroyFlags(handle, 0));

    /// <summary>Removes the domain's definition, but keeps its NVRAM and its TPM's state. A running domain becomes transient.</summary>
    /// <param name="hasTpm">The domain has an emulated TPM. libvirt before 8.9 would delete its state, so the call fails there.</param>
    /// <param name="withRecords">
    /// The domain's snapshot and checkpoint records go too; otherwise libvirt refuses if it has any. Images stay.
    /// </param>
    internal void Undefine(bool hasTpm, bool withRecords = false)
    {
        var records = withRecords ? LibvirtCalls.SnapshotRecords | LibvirtCalls.CheckpointRecords : 0;
        // An older libvirt, or one of its drivers, may not know these flags. Without flags it refuses if data would be lost.
        uint[] flagSets = hasTpm
            ? [LibvirtCalls.KeepNvram | LibvirtCalls.KeepTpm]
            : [LibvirtCalls.KeepNvram | LibvirtCalls.KeepTpm, LibvirtCalls.KeepNvram, 0];
        foreach (var flags in flagSets)
        {
            if (LibvirtCalls.virDomainUndefineFlags(handle, flags | records) == 0) return;
            var error = LibvirtException.Last();
            if (flags == flagSets[^1] || error.Code != LibvirtCalls.InvalidArgument) throw error;
        }
    }

    public void Dispose() => handle.Dispose();

    private static DomainSnapshotRecord Record(string kind, string xml, bool isCurrent)
    {
        var root = XElement.Parse(xml);
        return new DomainSnapshotRecord(kind, root.Element("name")!.Value, root.Element("parent")?.Element("name")?.Value, isCurrent, xml);
    }

    private static unsafe List<DomainSnapshotRecord> Read(
        nint* list, int count, Func<nint, int> free, Func<nint, DomainSnapshotRecord> read)
    {
        var objects = new ReadOnlySpan<nint>(list, count).ToArray();
        NativeMemory.Free(list);
        try
        {
            return [.. objects.Select(read)];
        }
        finally
        {
            foreach (var one in objects) _ = free(one);
        }
    }

    private static int Check(int answer) => answer >= 0 ? answer : throw LibvirtException.Last();
}
