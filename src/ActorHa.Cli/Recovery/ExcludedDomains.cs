using ActorHa.Configuration;
using ActorHa.Hooks;
using ActorHa.Setup;

namespace ActorHa.Cli.Recovery;

/// <summary>
/// Takes the managed domains out of an excluded host's libvirt, where they are shown as shut off while they run elsewhere.
/// </summary>
internal sealed class ExcludedDomains(LocalMachine host, MemberSettings settings)
{
    /// <summary>It is outside the package's folders, so it outlasts a purge.</summary>
    private const string Folder = "/var/backups/actorha";

    /// <summary>Where libvirt keeps the memory of <c>virsh managedsave</c>. No command of virsh exports it.</summary>
    private const string SavedMemoryFolder = "/var/lib/libvirt/qemu/save";

    /// <summary>Saves and removes each definition, and yields lines that say where it is.</summary>
    /// <exception cref="SetupException">A definition may be left.</exception>
    public IEnumerable<string> Undefine()
    {
        // The hook's list has each domain's name and its UUID.
        var managed = new ManagedVmList(ManagedVmList.FolderIn(settings.StateDir)).Ids("libvirt");
        if (managed.Count == 0) yield break;
        foreach (var uuid in Lines(Virsh("list", "--inactive", "--uuid")))
        {
            var name = Virsh("domname", uuid.Trim()).Trim();
            if (!managed.Contains(uuid.Trim()) && !managed.Contains(name)) continue;
            foreach (var line in Undefine(name)) yield return line;
        }
    }

    private static string[] Lines(string text) => text.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>This may be the only host that has the guest, so everything that libvirt deletes with a domain is saved first.</summary>
    private IEnumerable<string> Undefine(string name)
    {
        var backup = host.At($"{Folder}/{name}");
        var xml = Virsh("dumpxml", "--inactive", "--security-info", "--domain", name);
        SetupFiles.WritePrivate($"{backup}.xml", xml);
        var records = SaveRecords(name, "snapshot", backup) + SaveRecords(name, "checkpoint", backup);
        var hasMemory = MoveSavedMemory(name, $"{backup}.save");

        // The variable store and the TPM's state may be on shared storage, and in use.
        List<string> options = ["--keep-nvram", "--snapshots-metadata", "--checkpoints-metadata"];
        var hasTpm = LibvirtDomain.Read(xml, out _) is not { HasEmulatedTpm: false };
        if (hasTpm) options.Add("--keep-tpm");
        if (hasMemory) options.Add("--managed-save");
        var advice = hasTpm
            ? "libvirt before 8.9 cannot keep a TPM's state, so copy its folder in /var/lib/libvirt/swtpm and undefine it yourself"
            : "run that command yourself to see why";
        Virsh(["undefine", .. options, "--domain", name], advice);

        yield return $"{name} belongs to the cluster, and is no longer defined here. Its XML is in {backup}.xml.";
        if (records > 0) yield return $"The records of its snapshots and checkpoints are in {backup}.*-*.xml.";
        if (hasMemory) yield return $"Its saved memory is in {backup}.save. Never restore that if the guest has run since.";
    }

    /// <summary>Numbers the files so that each follows its parent, as <c>--redefine</c> needs. Returns how many there are.</summary>
    private int SaveRecords(string name, string kind, string backup)
    {
        var records = Lines(Virsh($"{kind}-list", "--name", "--topological", "--domain", name));
        foreach (var (index, record) in records.Index())
        {
            var xml = Virsh($"{kind}-dumpxml", "--security-info", "--domain", name, $"--{kind}name", record);
            SetupFiles.WritePrivate($"{backup}.{kind}-{index + 1:000}.xml", xml);
        }
        return records.Length;
    }

    /// <summary>Whether the domain's saved memory is in the backup, perhaps from a run that has failed later.</summary>
    private bool MoveSavedMemory(string name, string backup)
    {
        var saved = host.At($"{SavedMemoryFolder}/{name}.save");
        try
        {
            if (File.Exists(saved)) File.Move(saved, backup, overwrite: true);
            return File.Exists(backup);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new SetupException(
                $"{saved} cannot be moved to {backup} ({e.Message}): make room, or discard it with virsh managedsave-remove {name}");
        }
    }

    private string Virsh(params IReadOnlyList<string> arguments) => Virsh(arguments, "is libvirt running?");

    private string Virsh(IReadOnlyList<string> arguments, string advice) =>
        host.OutputOf("virsh", ["--connect", settings.Libvirt.Uri, .. arguments])
        ?? throw new SetupException(
            $"virsh {string.Join(' ', arguments)} has failed, so a guest of the cluster could be started here: {advice}");
}
