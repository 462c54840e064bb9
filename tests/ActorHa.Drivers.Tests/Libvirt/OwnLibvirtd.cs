using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Hypervisors.Libvirt;

namespace ActorHa.Drivers.Tests.Libvirt;

/// <summary>
/// A real libvirtd of a test's own: with its own /run, /etc/libvirt and /var, without the machine's network, systemd or machined. Its QEMU
/// processes stand in the test's process table.
/// </summary>
internal sealed class OwnLibvirtd : IAsyncDisposable
{
    public const string Programs = "libvirtd qemu-system-x86_64 unshare setsid";

    private const int Kill = 9, Terminate = 15, Continue = 18, Stop = 19;

    /// <summary>What libvirt learns of a QEMU, by starting it some times: once for all tests.</summary>
    private static readonly string Cache = Path.Combine(Path.GetTempPath(), "actorha-libvirt-cache");

    private const string Script = """
        mount -t tmpfs run /run && mkdir /run/libvirt
        for place in etc:/etc/libvirt run:/run/libvirt lib:/var/lib/libvirt log:/var/log/libvirt; do
          mount --bind "$1/${place%%:*}" "${place#*:}" || exit 1
        done
        mount --bind "$2" /var/cache/libvirt || exit 1
        for place in swtpm-log:/var/log/swtpm swtpm-ca:/var/lib/swtpm-localca; do
          [ ! -d "${place#*:}" ] || mount -t tmpfs "${place%%:*}" "${place#*:}" || exit 1
        done
        for place in qemu/nvram swtpm; do
          [ -z "$3" ] || { mkdir -p "$3/$place" "$1/lib/$place" && mount --bind "$3/$place" "/var/lib/libvirt/$place"; } || exit 1
        done
        exec libvirtd --pid-file "$1/libvirtd.pid" </dev/null >>"$1/libvirtd.log" 2>&1
        """;

    private readonly string _share;
    private Process? _process;

    /// <param name="ownsImages">As libvirt is installed: QEMU runs as another user, who is given the images while it runs.</param>
    /// <param name="share">A folder in which several daemons keep UEFI variables and TPM state; empty = each has its own.</param>
    public OwnLibvirtd(bool ownsImages = false, string share = "")
    {
        _share = share;
        foreach (var folder in new[] { "etc", "run", "lib", "log" }) Directory.CreateDirectory(Path.Combine(Dir, folder));
        Directory.CreateDirectory(Cache);
        File.WriteAllText(Path.Combine(Dir, "etc", "libvirtd.conf"), $"host_uuid = \"{Guid.NewGuid()}\"\n");
        // Files stay whose they are; output goes to a file, not to another daemon; processes stay in the control group that they are in.
        File.WriteAllText(Path.Combine(Dir, "etc", "qemu.conf"), $"""
            user = "{(ownsImages ? "libvirt-qemu" : "root")}"
            group = "{(ownsImages ? "libvirt-qemu" : "root")}"
            swtpm_user = "root"
            swtpm_group = "root"
            security_driver = "none"
            {(ownsImages ? "#" : "")}dynamic_ownership = 0
            remember_owner = 0
            stdio_handler = "file"
            cgroup_controllers = []
            namespaces = []

            """);
        Begin();
    }

    public string Dir { get; } = Directory.CreateTempSubdirectory("ah-lv-").FullName;

    public LibvirtOptions Options => new()
    {
        Uri = $"qemu+unix:///system?socket={Dir}/run/libvirt-sock",
        StateDirectory = Path.Combine(Dir, "taken"),
        RuntimeDirectory = Path.Combine(Dir, "run", "qemu"),
        QemuConfig = Path.Combine(Dir, "etc", "qemu.conf"),
        HookFile = Path.Combine(Dir, "etc", "hooks", "qemu.d", "actorha"),
        SaveDirectory = Path.Combine(Dir, "lib", "qemu", "save"),
        DefinitionDirectory = Path.Combine(Dir, "etc", "qemu"),
        LogDirectory = Path.Combine(Dir, "log", "qemu"),
        DaemonRuns = () => Runs,
    };

    /// <summary>Whether it has a process.</summary>
    public bool Runs => _process is { HasExited: false };

    /// <summary>Starts it, and waits until it answers.</summary>
    public void Begin()
    {
        var socket = Path.Combine(Dir, "run", "libvirt-sock");
        File.Delete(socket);
        string[] script = ["sh", "-c", Script, "sh", Dir, Cache, _share];
        _process = Process.Start("unshare", ["--mount", "--net", "--propagation=private", "setsid", .. script]);
        for (var since = Stopwatch.GetTimestamp(); !Accepts(socket); Thread.Sleep(10))
        {
            Assert.True(Runs, $"libvirtd has ended: {Log()}");
            Assert.True(Stopwatch.GetElapsedTime(since) < TimeSpan.FromSeconds(30), $"libvirtd does not listen: {Log()}");
        }
    }

    /// <summary>libvirtd creates the file some time before it listens on it.</summary>
    private static bool Accepts(string path)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Connect(new UnixDomainSocketEndPoint(path));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>Its power is pulled, so to speak: the VMs run on.</summary>
    public async Task KillAsync()
    {
        Signal(Kill);
        await _process!.WaitForExitAsync();
    }

    /// <summary>The host's power is pulled and comes back, as far as libvirtd sees it: what lay in memory is gone.</summary>
    public async Task BootAsync()
    {
        await KillAsync();
        Directory.Delete(Path.Combine(Dir, "run"), recursive: true);
        Directory.CreateDirectory(Path.Combine(Dir, "run"));
        Begin();
    }

    /// <summary>As "systemctl restart libvirtd" does it.</summary>
    public async Task RestartAsync()
    {
        Signal(Terminate);
        await _process!.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(60));
        Begin();
    }

    /// <summary>It stands still: whoever asks it waits.</summary>
    public void Freeze() => Signal(Stop);

    public void Thaw() => Signal(Continue);

    private void Signal(int signal)
    {
        // unshare and setsid have become it.
        if (Runs) Assert.Equal(0, LinuxNative.Kill(_process!.Id, signal));
    }

    public string Log() => File.Exists(Path.Combine(Dir, "libvirtd.log")) ? File.ReadAllText(Path.Combine(Dir, "libvirtd.log")) : "";

    public async ValueTask DisposeAsync()
    {
        // Whatever a failed test has left.
        var left = Directory.Exists(Options.RuntimeDirectory) ? Directory.EnumerateFiles(Options.RuntimeDirectory, "*.pid") : [];
        foreach (var file in left)
        {
            var isNumber = int.TryParse(await File.ReadAllTextAsync(file), CultureInfo.InvariantCulture, out var pid);
            if (isNumber && Qemu.Bench.Runs(pid)) _ = LinuxNative.Kill(pid, Kill);
        }

        await KillAsync();
        _process!.Dispose();
        Directory.Delete(Dir, recursive: true);
    }
}
