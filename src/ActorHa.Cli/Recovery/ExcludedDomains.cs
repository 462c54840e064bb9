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

    /// <summary>
    /// The variable store and the TPM's state may be on shared storage, and in use. Saved memory is older than the disks.
    /// </summary>
    private static readonly string[] UndefineOptions =
        ["--keep-nvram", "--keep-tpm", "--managed-save", "--snapshots-metadata", "--checkpoints-metadata"];

    /// <summary>Saves and removes each definition, and yields a line for it.</summary>
    /// <exception cref="SetupException">A definition may be left.</exception>
    public IEnumerable<string> Undefine()
    {
        // The hook's list has each domain's name and its UUID.
        var managed = new ManagedVmList(ManagedVmList.FolderIn(settings.StateDir)).Ids("libvirt");
        if (managed.Count == 0) yield break;
        foreach (var uuid in Virsh("list", "--inactive", "--uuid").Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            var name = Virsh("domname", uuid.Trim()).Trim();
            if (!managed.Contains(uuid.Trim()) && !managed.Contains(name)) continue;
            var file = host.At($"{Folder}/{name}.xml");
            SetupFiles.WritePrivate(file, Virsh("dumpxml", "--inactive", "--security-info", "--domain", name));
            Virsh(["undefine", .. UndefineOptions, "--domain", name]);
            yield return $"{name} belongs to the cluster, and is no longer defined here. Its XML is in {file}.";
        }
    }

    private string Virsh(params IReadOnlyList<string> arguments) =>
        host.OutputOf("virsh", ["--connect", settings.Libvirt.Uri, .. arguments])
        ?? throw new SetupException(
            $"virsh {string.Join(' ', arguments)} has failed, so a guest of the cluster could be started here: is libvirt running?");
}
