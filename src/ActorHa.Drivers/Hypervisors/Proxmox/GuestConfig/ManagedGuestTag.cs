using ActorHa.Configuration.Proxmox;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// A managed VM carries the tag <c>actorha</c>, and loses it when it leaves the cluster. A note says that the tag is ActorHa's. Without
/// one a person has set it, and asks for the VM to be protected.
/// </summary>
/// <param name="files">Where the notes lie.</param>
/// <param name="numbers">Which VMs are managed. Nothing is changed while that is not confirmed.</param>
/// <param name="set">Calls <c>qm set</c> for an ID with these options; null, or what is wrong.</param>
internal sealed class ManagedGuestTag(ProxmoxClusterFiles files, ProxmoxVmIdMap numbers, Func<string, string[], string?> set)
{
    internal const string Name = "actorha";

    /// <summary>Each call takes a second or more, and the VMs' descriptions wait for it.</summary>
    private const int MaxPerLook = 2;

    /// <summary>The IDs of the VMs that have a note. Read it before their tags: a tag is removed before its note.</summary>
    internal static HashSet<string> Noted(ProxmoxClusterFiles files) => Directory.Exists(files.TagNotes)
        ? [.. (NativeDirectory.List(files.TagNotes) ?? throw new IOException($"{files.TagNotes} cannot be listed"))
            .Select(note => note.Name)]
        : [];

    /// <summary>Tags the managed VMs among these, and untags those that have left. What fails is tried at a later look.</summary>
    /// <param name="here">The IDs of this node's VMs.</param>
    /// <param name="read">A VM's configuration, if it can be changed now.</param>
    internal void Follow(IEnumerable<string> here, Func<string, VmFile?> read)
    {
        var (noted, calls) = (Noted(files), 0);
        foreach (var id in here)
        {
            if (numbers.IsManaged(id) is not { } isManaged || (!isManaged && !noted.Contains(id)) || read(id) is not { } file) continue;
            var note = Path.Combine(files.TagNotes, id);
            // Another guest has the ID now, and its tags are its owner's.
            if (isManaged ? numbers.IsOther(id, file) : ProxmoxGuestIdentity.Differ(File.ReadAllText(note), file.Identity))
            {
                if (noted.Contains(id)) File.Delete(note);
                continue;
            }

            if (!noted.Contains(id))
            {
                Directory.CreateDirectory(files.TagNotes);
                File.WriteAllText(note, file.Identity);
            }

            var isRight = file.HasTag(Name) == isManaged || (calls++ < MaxPerLook && Set(id, file, isManaged) is null);
            if (isRight && !isManaged) File.Delete(note);
        }
    }

    /// <summary>Untags copies of managed VMs. One that kept the tag would be added once its original is gone.</summary>
    /// <param name="copies">The IDs of those on this node.</param>
    /// <param name="read">A VM's configuration, if it can be changed now.</param>
    internal void RemoveFrom(IEnumerable<string> copies, Func<string, VmFile?> read)
    {
        var tagged =
            from id in copies
            let file = numbers.IsManaged(id) == false ? read(id) : null
            where file is not null && file.HasTag(Name)
            select (id, file);
        foreach (var (id, file) in tagged.Take(MaxPerLook)) Set(id, file, isManaged: false);
    }

    private string? Set(string id, VmFile file, bool isManaged)
    {
        string[] tags = isManaged
            ? [.. file.Tags, Name]
            : [.. file.Tags.Where(tag => !tag.Equals(Name, StringComparison.OrdinalIgnoreCase))];
        return set(id, tags.Length == 0 ? ["--delete", "tags"] : ["--tags", string.Join(';', tags)]);
    }
}
