using ActorHa.Configuration.Proxmox;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// A VM with <c>onboot: 1</c> is started by its node at boot, whoever runs it by then. It is 0 while the VM is in the cluster, and given
/// back when it leaves. The note of it lies where all hosts read it: the VM may leave from another one. Its second line
/// is the VM's identity, because a later VM may have the same ID.
/// </summary>
/// <param name="files">Where the notes lie.</param>
/// <param name="numbers">Which VMs are managed. Nothing is changed while that is not confirmed.</param>
/// <param name="set"><c>qm set ID --onboot</c>; null, or what is wrong.</param>
/// <param name="say">Hears of each change.</param>
internal sealed class OnbootOverride(ClusterFiles files, VmNumbers numbers, Func<string, bool, string?> set, Action<string> say)
{
    /// <summary>The VMs whose onboot a person has set while they were managed.</summary>
    internal UndoneChanges Undone { get; } = new();

    /// <summary>Of a VM in the cluster whose configuration stands here; null, or what a person must do.</summary>
    internal string? Take(string id, VmName vm, VmFile file)
    {
        if (numbers.IsManaged(id) != true) return null;
        var (note, text) = (Path.Combine(files.Notes, id), $"onboot of {vm}\n{file.Identity}\n");
        if (!file.StartsAtBoot)
        {
            // Earlier versions noted no identity.
            if (file.Identity is not null && File.Exists(note) && IdentityIn(note) is null or "") File.WriteAllText(note, text);
            return null;
        }

        // First: what is noted and not taken is taken the next time.
        Directory.CreateDirectory(files.Notes);
        File.WriteAllText(note, text);
        if (set(id, false) is { } why) return $"Proxmox starts VM {id} at boot, too, and its onboot could not be set to 0: {why}";
        if (file.HasTag(ManagedTag.Name))
            Undone.Note(vm, $"\"Start at boot\" was set for {vm}, and ActorHa has cleared it: the cluster starts the guest itself");
        say($"VM {id} is now managed by ActorHa as {vm}: its onboot was set to 0, and is restored when it leaves");
        return null;
    }

    /// <summary>The VMs whose onboot is still overridden.</summary>
    internal IEnumerable<string> Taken =>
        Directory.Exists(files.Notes) ? Directory.GetFiles(files.Notes).Select(f => Path.GetFileName(f)) : [];

    /// <summary>To VMs that have left the cluster, by the host where their configuration stands.</summary>
    internal void GiveBack(Func<string, bool> standsHere)
    {
        if (!Directory.Exists(files.Notes)) return;
        foreach (var note in Directory.EnumerateFiles(files.Notes))
        {
            var id = Path.GetFileName(note);
            if (numbers.IsManaged(id) != false || !standsHere(id)) continue;
            // Without an identity, a locked configuration may be that of a VM that is being created.
            if (files.Find(id) is not { } file || file is { Identity: null, Lock: not null }) continue;
            if (ProxmoxIdentity.Differ(IdentityIn(note), file.Identity))
            {
                File.Delete(note);
                continue;
            }

            if (set(id, true) is { } why)
            {
                say($"VM {id} has left ActorHa, and its onboot could not be set to 1 again: {why}");
                continue;
            }
            File.Delete(note);
            say($"VM {id} has left ActorHa: its onboot is 1 again");
        }
    }

    private static string? IdentityIn(string note) => File.ReadAllLines(note).ElementAtOrDefault(1);
}
