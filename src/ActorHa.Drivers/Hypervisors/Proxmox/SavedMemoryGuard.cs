using System.Collections.Concurrent;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// Decides whether a hibernated VM may continue from its saved memory. Proxmox restores whatever <c>vmstate</c> the configuration names,
/// and removes that line only after the guest has resumed. If the host dies in between, the memory is older than the disks. So a marker
/// that all hosts can read is written before each restore, and from then on only the journal can vouch for the memory.
/// </summary>
/// <param name="files">Where the markers are.</param>
/// <param name="discard"><c>qm set ID --delete vmstate</c>; null, or its error.</param>
/// <param name="log">Logs each time that saved memory is discarded.</param>
internal sealed class SavedMemoryGuard(ProxmoxClusterFiles files, Func<string, string?> discard, Action<string> log)
{
    private readonly ConcurrentDictionary<string, bool> _outdated = new();

    /// <summary>Whether the VM has saved memory, and nothing has tried to restore it yet.</summary>
    internal bool IsUntouched(string id, VmFile file) => file.IsHibernated && !File.Exists(PathOf(id));

    /// <summary>Writes the marker that says that the guest may have run since its memory was saved.</summary>
    internal void Mark(string id)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(id))!);
        File.WriteAllText(PathOf(id), "a start may have used its saved memory\n");
    }

    /// <summary>A start has failed after its guest had resumed. The journal does not know that.</summary>
    internal void Outdate(string id) => _outdated[id] = true;

    /// <summary>Before a start of ours: discards memory that may be out of date. Null, or why the VM must not start.</summary>
    /// <param name="id">The VM's number.</param>
    /// <param name="file">The VM's configuration, before any lock was removed.</param>
    /// <param name="isVouchedFor">See <see cref="Ports.StartOrder.RestoresMemory"/>.</param>
    internal StartRefusal? Prepare(string id, VmFile file, bool isVouchedFor)
    {
        if (!file.HasSavedMemory) return null;
        var isUnusable = file.Lock == "suspending" || _outdated.ContainsKey(id);
        var isCurrent = !isUnusable && (isVouchedFor || IsUntouched(id, file));
        if (isCurrent)
        {
            Mark(id);
            return null;
        }

        if (discard(id) is { } why) return new StartRefusal($"the saved memory of VM {id} is out of date, and cannot be removed: {why}");
        _outdated.TryRemove(id, out _);
        log($"the saved memory of VM {id} was incomplete, or the VM may have run since: it was discarded, and the guest boots");
        return null;
    }

    /// <summary>Keeps the marker of a VM on this node up to date, also after a start that the hook did not ask about.</summary>
    internal void Review(string id, VmFile file, bool isRunning)
    {
        if (file.HasSavedMemory)
        {
            if (isRunning && IsUntouched(id, file)) Mark(id);
            return;
        }

        _outdated.TryRemove(id, out _);
        if (File.Exists(PathOf(id))) File.Delete(PathOf(id));
    }

    private string PathOf(string id) => Path.Combine(files.Restores, id);
}
