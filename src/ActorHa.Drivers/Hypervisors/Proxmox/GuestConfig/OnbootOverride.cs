using ActorHa.Configuration.Proxmox;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// Sets <c>onboot</c> to 0 while a VM is managed, and restores it when the VM leaves. Otherwise its node would start the VM at boot, even
/// if it ran elsewhere. The original setting is noted in a file that all hosts share, because the VM may leave from another host. The
/// file's second line is the VM's identity, because a later VM may get the same ID.
/// </summary>
/// <param name="files">Where the notes lie.</param>
/// <param name="numbers">Which VMs are managed. Nothing is changed while that is not confirmed.</param>
/// <param name="set"><c>qm set ID --onboot</c>; null, or what is wrong.</param>
/// <param name="log">Logs each change.</param>
internal sealed class OnbootOverride(ProxmoxClusterFiles files, ProxmoxVmIdMap numbers, Func<string, bool, string?> set, Action<string> log)
{
    /// <summary>The VMs whose onboot a person has set while they were managed.</summary>
    internal RevertedUserChanges Undone { get; } = new();

    /// <summary>Clears <c>onboot</c> of a managed VM on this node. Returns null, or a problem for the operator.</summary>
    internal string? Take(string id, VmName vm, VmFile file)
    {
        if (numbers.IsManaged(id) != true) return null;
        var (note, text) = (Path.Combine(files.OnbootNotes, id), $"onboot of {vm}\n{file.Identity}\n");
        if (!file.StartsAtBoot)
        {
            // Earlier versions noted no identity.
            if (file.Identity is not null && File.Exists(note) && IdentityIn(note) is null or "") File.WriteAllText(note, text);
            return null;
        }

        // Write the note first: if clearing onboot is interrupted, the next pass repeats it.
        Directory.CreateDirectory(files.OnbootNotes);
        File.WriteAllText(note, text);
        if (set(id, false) is { } why) return $"Proxmox starts VM {id} at boot, too, and its onboot could not be set to 0: {why}";
        if (file.HasTag(ManagedGuestTag.Name))
            Undone.Note(vm, $"\"Start at boot\" was set for {vm}, and ActorHa has cleared it: the cluster starts the guest itself");
        log($"VM {id} is now managed by ActorHa as {vm}: its onboot was set to 0, and is restored when it leaves");
        return null;
    }

    /// <summary>The VMs whose onboot is still overridden.</summary>
    internal IEnumerable<string> Taken =>
        Directory.Exists(files.OnbootNotes) ? Directory.GetFiles(files.OnbootNotes).Select(f => Path.GetFileName(f)) : [];

    /// <summary>Restores <c>onboot</c> of this node's VMs that have left the cluster.</summary>
    internal void GiveBack(Func<string, bool> isOnThisNode)
    {
        if (!Directory.Exists(files.OnbootNotes)) return;
        foreach (var note in Directory.EnumerateFiles(files.OnbootNotes))
        {
            var id = Path.GetFileName(note);
            if (numbers.IsManaged(id) != false || !isOnThisNode(id)) continue;
            // Without an identity, a locked configuration may be that of a VM that is being created.
            if (files.Find(id) is not { } file || file is { Identity: null, Lock: not null }) continue;
            if (ProxmoxGuestIdentity.Differ(IdentityIn(note), file.Identity))
            {
                File.Delete(note);
                continue;
            }

            if (set(id, true) is { } why)
            {
                log($"VM {id} has left ActorHa, and its onboot could not be set to 1 again: {why}");
                continue;
            }
            File.Delete(note);
            log($"VM {id} has left ActorHa: its onboot is 1 again");
        }
    }

    private static string? IdentityIn(string note) => File.ReadAllLines(note).ElementAtOrDefault(1);
}
