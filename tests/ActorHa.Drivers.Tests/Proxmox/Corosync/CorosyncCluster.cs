using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Hypervisors.Proxmox;
using ActorHa.Drivers.Hypervisors.Qemu;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>
/// Real corosync on ash and elm, and a real QDevice on the witness. The driver runs for ash. Not real: <c>pvecm</c> and <c>systemctl</c>
/// (see <c>machine.sh</c>), and <c>/etc/pve</c>, a folder whose mode follows corosync's quorum as that of pmxcfs does.
/// </summary>
[SupportedOSPlatform("linux")]
internal sealed class CorosyncCluster : IAsyncDisposable
{
    public const string Programs = "corosync corosync-qdevice corosync-qnetd ip nsenter unshare setsid";

    private static readonly string Files = Path.Combine(AppContext.BaseDirectory, "Proxmox", "Corosync");
    private static readonly string Script = Path.Combine(Files, "machine.sh");

    private readonly string _folder = Directory.CreateTempSubdirectory("ah-corosync-").FullName;
    private readonly Dictionary<string, Process> _machines = [];
    private readonly List<HostHypervisor> _agents = [];

    public CorosyncCluster()
    {
        File.Copy(Path.Combine(Files, "corosync.conf"), At("corosync.conf"));
        File.WriteAllText(At(".vmlist"), "{}");
        Directory.CreateDirectory(At("nodes/ash/qemu-server"));
        Directory.CreateDirectory(At("nodes/elm/qemu-server"));
        foreach (var program in (string[])["pvecm", "systemctl", "corosync-cmapctl", "corosync-quorumtool"])
        {
            File.WriteAllText(At(program), $"#!/bin/sh\nexec bash '{Script}' '{_folder}' ash {program} \"$@\"\n");
            File.SetUnixFileMode(At(program), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }
    }

    public ConcurrentQueue<string> Log { get; } = [];

    public HypervisorOptions Options => new()
    {
        Qemu = new QemuOptions { Host = new("ash"), RuntimeDirectory = At("run"), UseScopes = false },
        Proxmox = new() { Directory = _folder, Pvecm = At("pvecm"), DeviceTrialAfter = TimeSpan.Zero, NewSocket = SocketOfAsh },
        Log = Log.Enqueue,
    };

    /// <summary>A newly started agent on ash, for which elm is proven off.</summary>
    public HostHypervisor NewAgent()
    {
        var agent = new HostHypervisor(Options);
        agent.Know(new Dictionary<MemberName, bool> { [new("ash")] = false, [new("elm")] = true });
        agent.Confirm(true);
        _agents.Add(agent);
        return agent;
    }

    /// <summary>Before any boot: adds the node oak, which is no host of ActorHa, and gives elm the VM 101.</summary>
    /// <param name="hasDevice">Whether the QDevice stays. With three nodes Proxmox VE gives it the algorithm lms, and two votes.</param>
    public void AddThirdNode(bool hasDevice)
    {
        const string Oak = "  node {\n    name: oak\n    nodeid: 3\n    quorum_votes: 1\n    ring0_addr: 192.0.2.14\n  }\n";
        var text = File.ReadAllText(At("corosync.conf")).Replace("}\nquorum {", $"{Oak}}}\nquorum {{", StringComparison.Ordinal);
        var withDevice = text.Replace("    votes: 1\n", "", StringComparison.Ordinal).Replace("ffsplit", "lms", StringComparison.Ordinal);
        var withoutDevice = text[..text.IndexOf("  device {", StringComparison.Ordinal)] + "}\n";
        File.WriteAllText(At("corosync.conf"), hasDevice ? withDevice : withoutDevice);
        File.WriteAllText(At(".vmlist"), """{"ids": {"101": {"node": "elm", "type": "qemu"}}}""");
        File.WriteAllText(At("nodes/elm/qemu-server/101.conf"), "kvm: 0\n");
    }

    public async Task BootAsync(string name)
    {
        var start = Command(name, "boot");
        start.RedirectStandardInput = true;
        _machines[name] = Process.Start(start)!;
        Assert.Equal("booted", await _machines[name].StandardOutput.ReadLineAsync());
        if (name == "witness") return;
        await UntilAsync(name, "Quorate:");
        Run(name, "systemctl restart corosync-qdevice");
    }

    public void CutPower(string name)
    {
        using var machine = _machines[name];
        _machines.Remove(name);
        machine.StandardInput.Close();
        machine.WaitForExit();
    }

    public string Run(string name, string command)
    {
        using var call = Process.Start(Command(name, command))!;
        var output = call.StandardOutput.ReadToEnd();
        call.WaitForExit();
        return output;
    }

    /// <summary>What corosync itself says, with single blanks.</summary>
    public string Status(string name) =>
        string.Join(' ', Run(name, "corosync-quorumtool -s").Split(' ', StringSplitOptions.RemoveEmptyEntries));

    public Task UntilAsync(string name, string status) =>
        ProxmoxCalls.UntilAsync(() => Task.FromResult(Status(name).Contains(status, StringComparison.Ordinal)));

    public Task UntilReadOnlyAsync() =>
        ProxmoxCalls.UntilAsync(() => Task.FromResult(!File.GetUnixFileMode(At("nodes/ash/qemu-server")).HasFlag(UnixFileMode.UserWrite)));

    public async ValueTask DisposeAsync()
    {
        foreach (var agent in _agents) await agent.DisposeAsync();
        foreach (var name in _machines.Keys.ToList()) CutPower(name);
        Directory.Delete(_folder, recursive: true);
    }

    private string At(string name) => Path.Combine(_folder, name);

    private ProcessStartInfo Command(string name, string command) =>
        new("bash", [Script, _folder, name, .. command.Split(' ')]) { RedirectStandardOutput = true };

    /// <summary>A socket stays in the network in which it was made. The thread that enters that network ends at once.</summary>
    private Socket SocketOfAsh()
    {
        using var network = File.OpenHandle($"/proc/{File.ReadAllText(At("ash.pid")).Trim()}/ns/net");
        Socket? socket = null;
        var thread = new Thread(() =>
        {
            if (setns((int)network.DangerousGetHandle(), 0) == 0) socket = new ProxmoxOptions().NewSocket();
        });
        thread.Start();
        thread.Join();
        return socket ?? throw new InvalidOperationException("the network of ash cannot be entered");
    }

    [DllImport("libc")]
    private static extern int setns(int fd, int type);
}
