using ActorHa.Hocon;
using ActorHa.Hooks;

namespace ActorHa.Import;

/// <summary>
/// libvirt's own folders beside a definition: /etc/libvirt/qemu knows what is started at boot, /var/lib/libvirt/qemu/save what was put to
/// sleep. A definition that was dumped elsewhere says neither.
/// </summary>
internal static class LibvirtFolder
{
    private static readonly string Own = Path.Combine("etc", "libvirt", "qemu");

    /// <summary>The definitions that a path means: a file itself, of a folder those that lie in it.</summary>
    public static IEnumerable<string> Definitions(string path) => Directory.Exists(path) ? SourceFolder.Files(path, "*.xml") : [path];

    /// <summary>Whether the domain of one of a host's own definitions runs there.</summary>
    public static bool IsRunning(Host host, string file) =>
        File.Exists(host.At($"/run/libvirt/qemu/{Path.GetFileNameWithoutExtension(file)}.pid"));

    /// <summary>Whether a file lies where libvirt keeps its definitions.</summary>
    public static bool Has(SourceFile file) => FolderOf(file) is not null;

    /// <summary>Says what libvirt would do with a domain by itself.</summary>
    public static void Look(SourceFile file, string name, string vm, Origin at, ImportReport report)
    {
        // A name with a slash in it leads elsewhere.
        if (FolderOf(file) is not { } folder || Path.GetFileName(name) != name) return;
        if (Path.Exists(Path.Combine(folder, "autostart", $"{name}.xml")))
            report.Changed(at, $"{vm}: ActorHa starts it, not libvirt at boot: its autostart will be disabled");
        if (Path.Exists(Path.Combine(folder, "..", "..", "..", "var", "lib", "libvirt", "qemu", "save", $"{name}.save")))
            report.Unsafe(at,
                $"{vm}: its memory was saved on this host and would be lost: start it once more, or virsh managedsave-remove {name}");
    }

    private static string? FolderOf(SourceFile file)
    {
        var folder = Path.GetDirectoryName(Path.GetFullPath(file.Name));
        return folder?.EndsWith(Path.DirectorySeparatorChar + Own, StringComparison.Ordinal) == true ? folder : null;
    }
}
