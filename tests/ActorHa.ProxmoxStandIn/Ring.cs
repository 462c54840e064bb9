using System.Buffers.Binary;
using System.Globalization;

namespace ActorHa.ProxmoxStandIn;

/// <summary>
/// Who is there, in the place of corosync. After a node's death it takes the others a while to find a new ring: writes stand still
/// meanwhile, and everybody still believes in the old majority (pve-cluster 9.1.6 on corosync 3.1, measured).
/// </summary>
/// <remarks>Nodes beat into files of the folder that they share: a dead one and a frozen one stop. Cut links are not played.</remarks>
internal sealed class Ring(StandInNode node)
{
    private const int BeatMs = 20;
    private const int NotPermitted = 1, NoAccess = 13, Busy = 16;

    private string Expected => Path.Combine(node.Ring, "expected");

    private string Lowered => Path.Combine(node.Ring, $"lowered.{node.Name}");

    /// <summary>Beats for as long as the process lives.</summary>
    internal void Join()
    {
        // Runtime only: it is normal again when nodes rejoin.
        File.Delete(Expected);
        File.Delete(Lowered);
        File.Delete(node.QDeviceDaemonStopped);
        var file = new FileStream(BeatOf(node.Name), FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
        Beat(file);
        new Thread(() =>
        {
            while (true)
            {
                Thread.Sleep(BeatMs);
                Beat(file);
            }
        })
        { IsBackground = true }.Start();
    }

    private static void Beat(FileStream file)
    {
        var now = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(now, Environment.TickCount64);
        file.Position = 0;
        file.Write(now);
    }

    /// <summary>By the newest ring: the flag that <c>qm start</c> looks at.</summary>
    internal bool IsQuorate => !File.Exists(node.CorosyncStopped) && TotalVotes >= Quorum;

    internal int LiveNodes => node.Nodes.Count(n => !IsDown(n));

    internal int TotalVotes => LiveNodes + (DeviceVotesHere ? 1 : 0);

    /// <summary>The expected votes are never fewer than those of the live nodes and the device, even a dead one.</summary>
    internal int Quorum => (Math.Max(ExpectedVotes, LiveNodes + DeviceVotes) / 2) + 1;

    internal bool DeviceVotesHere => node.HasWitness && !File.Exists(node.QDeviceDead) && !File.Exists(node.QDeviceDaemonStopped);

    /// <summary>Whether this node's <c>quorum.device.votes</c> is 0.</summary>
    internal bool IsLowered => File.Exists(Lowered);

    /// <summary>A node that joins brings the device's vote back into the count, but not into this node's setting.</summary>
    private int DeviceVotes => node.HasWitness && (!IsLowered || LiveNodes > 1) ? 1 : 0;

    /// <summary>Any change resets the expected votes, and a vote of 0 ends the device's daemon.</summary>
    internal void SetDeviceVote(bool isLowered)
    {
        File.Delete(Expected);
        File.Delete(Lowered);
        if (!isLowered) return;
        File.WriteAllText(Lowered, "");
        File.WriteAllText(node.QDeviceDaemonStopped, "");
    }

    /// <summary>Whether the others have given up on a node.</summary>
    internal bool IsDown(string name) => Silence(name) >= node.StandstillMs;

    private int ExpectedVotes
    {
        get
        {
            try
            {
                if (File.Exists(Expected)) return int.Parse(File.ReadAllText(Expected), CultureInfo.InvariantCulture);
            }
            catch (FileNotFoundException)
            {
                // The expected votes have just been reset.
            }

            return node.Nodes.Count + DeviceVotes;
        }
    }

    /// <summary><c>pvecm expected N</c>.</summary>
    internal void Expect(int votes)
    {
        // The node's file system reads it at any moment, and must never find it empty.
        var written = $"{Expected}.{Environment.ProcessId}";
        File.WriteAllText(written, votes.ToString(CultureInfo.InvariantCulture));
        File.Move(written, Expected, overwrite: true);
    }

    /// <summary>Waits until a write may be done; 0, or the error that it ends with.</summary>
    internal int AwaitWrite()
    {
        if (!IsQuorate) return NoAccess;
        // Each member of the ring has to hear of it; whether it does shows its next beat.
        var began = Environment.TickCount64;
        while (node.Nodes.Any(member => IsAwaited(member, began))) Thread.Sleep(5);
        // pve-cluster, measured: the one that has waited ends otherwise than those that come later.
        if (!IsQuorate) return NotPermitted;
        if (!File.Exists(Expected)) return 0;
        return DateTime.UtcNow < File.GetLastWriteTimeUtc(Expected).AddMilliseconds(node.SynchronisingMs) ? Busy : 0;
    }

    /// <summary>A member of the ring that has not beaten since then.</summary>
    private bool IsAwaited(string member, long since)
    {
        var silence = Silence(member);
        return silence < node.StandstillMs && Environment.TickCount64 - silence <= since;
    }

    /// <summary>Since its last beat, ms; of one that never was there, for ever.</summary>
    private long Silence(string name)
    {
        try
        {
            var beat = File.ReadAllBytes(BeatOf(name));
            return beat.Length < sizeof(long) ? 0 : Environment.TickCount64 - BinaryPrimitives.ReadInt64LittleEndian(beat);
        }
        catch (FileNotFoundException)
        {
            return long.MaxValue;
        }
    }

    private string BeatOf(string name) => Path.Combine(node.Ring, $"beat.{name}");
}
