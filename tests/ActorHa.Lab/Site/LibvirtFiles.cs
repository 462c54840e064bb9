namespace ActorHa.Lab;

/// <summary>A libvirt of each host's own: its settings, and what starts it (see init.sh).</summary>
public sealed class LibvirtFiles(LabPaths paths)
{
    /// <summary>
    /// Without udev, only root may open /dev/kvm. libvirt's probe of QEMU then finds KVM that QEMU's user cannot use, and is repeated for
    /// every call, which takes seconds. So such a host gets no KVM.
    /// </summary>
    private const string HideKvmOfRoot = """
        if [ -c /dev/kvm ] && ! setpriv --reuid libvirt-qemu --regid libvirt-qemu --init-groups test -w /dev/kvm; then
          install -m 600 /dev/null /run/no-kvm && mount --bind /run/no-kvm /dev/kvm || exit 1
        fi
        """;

    /// <summary>What the daemon has of its own; all but the last is on the host's disk.</summary>
    private static readonly IReadOnlyList<(string Folder, string Place)> Places =
    [
        ("etc", "/etc/libvirt"), ("lib", "/var/lib/libvirt"), ("cache", "/var/cache/libvirt"), ("log", "/var/log/libvirt"),
    ];

    /// <summary>The URI at which other hosts reach a host's daemon. It stands for <c>qemu+ssh://HOST/system</c>.</summary>
    public static string UriOf(LabPaths paths, string host) => $"qemu+unix:///system?socket={SocketOf(paths, host)}";

    /// <summary>The definition of the lab's domains, with its placeholders.</summary>
    public static string Domain(LabPaths paths) =>
        SiteFiles.Resource("lab-libvirt.conf").Split("\"\"\"")[1].Replace(LabPaths.DefaultDir, paths.Dir);

    /// <summary>Lets QEMU write to an image or a socket. libvirt runs it as another user, and does not change the owner here.</summary>
    public static void AllowQemu(string path)
    {
        if (OperatingSystem.IsWindows()) throw new PlatformNotSupportedException("the lab needs Linux");
        File.SetUnixFileMode(path, File.GetUnixFileMode(path) | UnixFileMode.OtherRead | UnixFileMode.OtherWrite);
    }

    private static string SocketOf(LabPaths paths, string host) => Path.Combine(paths.Disk(host), "libvirt", "libvirt-sock");

    /// <summary>Writes them for one host.</summary>
    public void Write(MemberDescription member)
    {
        var disk = Path.Combine(paths.Disk(member.Name), "libvirt");
        foreach (var (folder, _) in Places) Directory.CreateDirectory(Path.Combine(disk, folder));
        File.WriteAllText(Path.Combine(disk, "etc", "libvirtd.conf"), $"host_uuid = \"{Guid.NewGuid()}\"\nunix_sock_dir = \"{disk}\"\n");
        // Images belong to both hosts: no daemon may give them another owner, or write on them who has them. The power of a host is a
        // control group, which its VMs must not leave.
        File.WriteAllText(Path.Combine(disk, "etc", "qemu.conf"),
            """
            security_driver = "none"
            dynamic_ownership = 0
            remember_owner = 0
            stdio_handler = "file"
            cgroup_controllers = []
            namespaces = []

            """);
        var mounts = Places.Select(p => $"mountpoint -q {p.Place} || mount --bind {disk}/{p.Folder} {p.Place} || exit 1\n");
        // A host's /run is its own, so the socket lies where the other hosts see it too.
        var link = $"mkdir -p /run/libvirt && ln -sf {SocketOf(paths, member.Name)} /run/libvirt/libvirt-sock || exit 1\n";
        var script = $"{string.Concat(mounts)}{link}{HideKvmOfRoot}\nexec libvirtd\n";
        File.WriteAllText(Path.Combine(paths.Etc(member.Name), "start-libvirtd"), script);
    }
}
