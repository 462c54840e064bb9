using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// Lowers and restores the QDevice's vote in the running corosync. Corosync never expects fewer votes than those of the live nodes and the
/// configured device, so <c>pvecm expected 1</c> alone gives no quorum. <see cref="ProxmoxQuorumControl"/> says when lowering is allowed.
/// The backends of a host share one instance. Its methods block, and throw an <see cref="IOException"/> if corosync does not follow.
/// </summary>
internal sealed class QDeviceControl(HypervisorOptions options)
{
    /// <summary>The pause between trials doubles only this often.</summary>
    private const int MostDoublings = 6;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250), ConnectTimeout = TimeSpan.FromSeconds(2);

    private readonly CorosyncPrograms _corosync = new(options.Proxmox);
    private readonly Lock _changing = new();
    private volatile CorosyncStatus? _newest;
    private long _loweredAt = Stopwatch.GetTimestamp();
    private int _failedTrials;

    /// <summary>The result of the last <see cref="Look"/>.</summary>
    internal CorosyncStatus? Newest => _newest;

    /// <summary>
    /// Exists from the lowering until the device's daemon has been restarted. That restart is still due if the agent has ended halfway,
    /// or if a reload of <c>corosync.conf</c> has put the vote back.
    /// </summary>
    private string Marker => Path.Combine(options.Qemu.RuntimeDirectory, ".proxmox", "qdevice-lowered");

    /// <summary>Whether ActorHa has a change to undo. A vote that a person has lowered is left alone.</summary>
    internal bool IsChanged => File.Exists(Marker);

    /// <summary>Null if corosync is not running.</summary>
    internal CorosyncStatus? Look() => _newest = _corosync.Read();

    /// <summary>Lowers the vote if this node is alone and has no quorum.</summary>
    /// <param name="mayRunAlone">Asked last, because a trial may keep the caller waiting.</param>
    internal void Lower(Func<bool> mayRunAlone)
    {
        lock (_changing)
        {
            if (_corosync.Read() is not { Nodes: 1, IsQuorate: false, IsLowered: false } || !mayRunAlone()) return;
            Directory.CreateDirectory(Path.GetDirectoryName(Marker)!);
            File.WriteAllText(Marker, "");
            _loweredAt = Stopwatch.GetTimestamp();
            if (_corosync.SetDeviceVotes(0) is { } refused)
            {
                File.Delete(Marker);
                throw new IOException(refused);
            }

            options.Log("The QDevice does not vote, and every other host is proven off: its vote is set to 0 in the running corosync");
        }
    }

    /// <summary>Gives the vote back if another node or the device has returned.</summary>
    /// <param name="votes">The device's configured votes.</param>
    /// <param name="isOtherHostRunning">That host may have quorum by the device, so this one must lose its own.</param>
    /// <param name="mayRunAlone">Whether the vote could be lowered again.</param>
    internal void Restore(int votes, bool isOtherHostRunning, Func<bool> mayRunAlone)
    {
        lock (_changing)
        {
            if (Look() is not { } now || !IsChanged) return;
            if (now.Nodes > 1 || isOtherHostRunning)
            {
                GiveBack(votes, "another node is running");
                _failedTrials = 0;
            }
            else if (!now.IsLowered) TryDevice(votes, "corosync has read its configuration again", mayRunAlone);
            else if (IsTrialDue && mayRunAlone() && Answers(now.Server)) TryDevice(votes, "its server answers", mayRunAlone);
        }
    }

    private bool IsTrialDue =>
        Stopwatch.GetElapsedTime(_loweredAt) >= options.Proxmox.DeviceTrialAfter * (1 << Math.Min(_failedTrials, MostDoublings));

    /// <summary>
    /// corosync-qdevice exits while its vote is 0 ("50:50 split algorithm works only if qdevice has exactly 1 vote"). So only giving the
    /// vote back shows whether the device would vote. Proxmox has no quorum meanwhile.
    /// </summary>
    private void TryDevice(int votes, string why, Func<bool> mayRunAlone)
    {
        var doesVote = false;
        try
        {
            GiveBack(votes, why);
            doesVote = AwaitVote();
        }
        finally
        {
            _failedTrials = doesVote ? 0 : _failedTrials + 1;
            if (!doesVote) LowerAgain(mayRunAlone);
        }
    }

    private void LowerAgain(Func<bool> mayRunAlone)
    {
        Lower(mayRunAlone);
        if (Look() is { IsLowered: true, Nodes: 1 } && mayRunAlone()) _corosync.Pvecm("expected", "1");
    }

    /// <summary>Polls corosync, because a restarted QDevice votes only after it has connected to its server.</summary>
    private bool AwaitVote()
    {
        var began = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(began) < options.Proxmox.CallTimeout)
        {
            if (Look() is { DeviceVotesHere: true }) return true;
            Thread.Sleep(Pause);
        }
        return false;
    }

    private void GiveBack(int votes, string why)
    {
        if (_corosync.SetDeviceVotes(votes) is { } refused) throw new IOException(refused);
        _corosync.RestartDevice();
        File.Delete(Marker);
        options.Log($"The QDevice has its vote back, because {why}");
    }

    private bool Answers(DnsEndPoint? server)
    {
        if (server is null) return false;
        using var timeout = new CancellationTokenSource(ConnectTimeout);
        using var socket = options.Proxmox.NewSocket();
        try
        {
            socket.ConnectAsync(server, timeout.Token).AsTask().GetAwaiter().GetResult();
            return true;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            return false;
        }
    }
}
