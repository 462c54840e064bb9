using ActorHa.Hocon;
using ActorHa.Hooks;

namespace ActorHa.Import;

/// <summary>
/// Reads libvirt's state beside a definition: autostart links in /etc/libvirt/qemu, and saved memory in /var/lib/libvirt/qemu/save. Neither
/// is known for a definition that was dumped elsewhere.
/// </summary>
internal static class LibvirtFolder
{
    private static readonly string Own = Path.Combine("etc", "libvirt", "qemu");

    /// <summary>The XML files in a folder, or the path itself if it is a file.</summary>
    public static IEnumerable<string> Definitions(string path) => Directory.Exists(path) ? ImportFolder.Files(path, "*.xml") : [path];

    /// <summary>Whether the domain of one of a host's own definitions runs there.</summary>
    public static bool IsRunning(LocalMachine host, string file) =>
        File.Exists(host.At($"/run/libvirt/qemu/{Path.GetFileNameWithoutExtension(file)}.pid"));

    /// <summary>Whether a file lies where libvirt keeps its definitions.</summary>
    public static bool Has(ImportFile file) => FolderOf(file) is not null;

    /// <summary>Reports a domain's autostart and its saved memory.</summary>
    public static void Look(ImportFile file, string name, string vm, Origin at, ImportReport report)
    {
        // A name with a slash would lead out of the folder.
        if (FolderOf(file) is not { } folder || Path.GetFileName(name) != name) return;
        if (Path.Exists(Path.Combine(folder, "autostart", $"{name}.xml")))
            report.Changed(at, $"{vm}: ActorHa starts it, not libvirt at boot: its autostart will be disabled");
        if (Path.Exists(Path.Combine(folder, "..", "..", "..", "var", "lib", "libvirt", "qemu", "save", $"{name}.save")))
            report.Unsafe(at,
                $"{vm}: its memory was saved on this host and would be lost: start it once more, or virsh managedsave-remove {name}");
    }

    private static string? FolderOf(ImportFile file)
    {
        var folder = Path.GetDirectoryName(Path.GetFullPath(file.Name));
        return folder?.EndsWith(Path.DirectorySeparatorChar + Own, StringComparison.Ordinal) == true ? folder : null;
    }
}
