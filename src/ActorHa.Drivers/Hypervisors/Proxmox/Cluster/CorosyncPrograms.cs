using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Net;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>What the running corosync says on this node.</summary>
/// <param name="Nodes">The nodes in its membership, with this one.</param>
/// <param name="IsQuorate">Whether they have quorum.</param>
/// <param name="SpareVotes">How many votes they can lose and keep it.</param>
/// <param name="DeviceVotesHere">The QDevice casts its vote for this node.</param>
/// <param name="IsLowered">The QDevice's vote is set to zero.</param>
/// <param name="Server">The QDevice's server; null = none is named.</param>
internal sealed record CorosyncStatus(int Nodes, bool IsQuorate, int SpareVotes, bool DeviceVotesHere, bool IsLowered, DnsEndPoint? Server)
{
    /// <summary>The votes of each node in the membership, by its <c>nodeid</c>.</summary>
    internal required IReadOnlyDictionary<long, int> Votes { get; init; }
}

/// <summary>
/// Reads and changes the running corosync, never its files. Exit codes are ignored: the tools exit with 0 after changing nothing, and with
/// 2 after a good reading without quorum. Every method blocks, and throws an <see cref="IOException"/> if its program does not answer.
/// </summary>
internal sealed class CorosyncPrograms(ProxmoxOptions options)
{
    private const string VotesKey = "quorum.device.votes";
    private const int DefaultPort = 5403;

    /// <summary>Null if corosync is not running.</summary>
    internal CorosyncStatus? Read()
    {
        var keys = Run("corosync-cmapctl", "quorum.");
        if (keys.Contains("CS_ERR_LIBRARY", StringComparison.Ordinal)) return null;
        if (Key("quorum.provider") is null) throw new IOException($"corosync-cmapctl is not understood: {keys}");

        var status = Run("corosync-quorumtool", "-s");
        var rows = Rows(status);
        var port = ushort.TryParse(Key("quorum.device.net.port"), CultureInfo.InvariantCulture, out var named) ? named : DefaultPort;
        return new CorosyncStatus(
            Nodes: Number("Nodes:"),
            IsQuorate: rows.Exists(row => row is ["Quorate:", "Yes"]),
            SpareVotes: Number("Total", "votes:") - Number("Quorum:"),
            DeviceVotesHere: rows.Exists(row => row is [_, _, "A,V,NMW" or "A,V,MW", .., "(local)"]),
            IsLowered: Key(VotesKey) == "0",
            Server: Key("quorum.device.net.host") is { } host ? new DnsEndPoint(host, port) : null)
        {
            Votes = VotesIn(rows),
        };

        string? Key(string name) => Rows(keys).Find(row => row is [var key, _, "=", _] && key == name)?[3];

        int Number(params string[] label)
        {
            var value = rows.Find(row => row.Take(label.Length).SequenceEqual(label))?.ElementAtOrDefault(label.Length);
            if (int.TryParse(value, CultureInfo.InvariantCulture, out var number)) return number;
            throw new IOException($"corosync-quorumtool is not understood: {status}");
        }
    }

    /// <summary>Sets the QDevice's votes, which also resets the expected votes. Null if a reading confirms it; otherwise why not.</summary>
    internal string? SetDeviceVotes(int votes)
    {
        var said = Run("corosync-cmapctl", "-s", VotesKey, "u32", votes.ToString(CultureInfo.InvariantCulture));
        return Read()?.IsLowered == (votes == 0) ? null : $"corosync has not set {VotesKey} to {votes}. {said}".TrimEnd();
    }

    /// <summary>Restarts the QDevice's daemon on this node, also if systemd has given up on it.</summary>
    internal void RestartDevice()
    {
        Run("systemctl", "reset-failed", "corosync-qdevice");
        Run("systemctl", "restart", "corosync-qdevice");
    }

    /// <summary>Runs <c>pvecm</c>, and returns what it has printed.</summary>
    internal string Pvecm(params string[] words) => Run(options.Pvecm, words);

    /// <summary>The rows of the membership begin with a node's ID and its votes.</summary>
    private static Dictionary<long, int> VotesIn(List<string[]> rows)
    {
        var votes = new Dictionary<long, int>();
        foreach (var row in rows.Where(row => row.Length > 2))
            if (long.TryParse(row[0], CultureInfo.InvariantCulture, out var id) && int.TryParse(row[1], out var count)) votes[id] = count;
        return votes;
    }

    private static List<string[]> Rows(string text) =>
        [.. text.Split('\n').Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))];

    /// <summary>A program in the folder of a configured <c>pvecm</c> is preferred.</summary>
    private string Run(string program, params string[] words)
    {
        var path = ProgramLocator.OnPath(Path.Combine(Path.GetDirectoryName(options.Pvecm)!, program))
            ?? ProgramLocator.OnPath(program)
            ?? throw new IOException($"{program} is not installed");
        try
        {
            var run = new ProcessRunner(options.CallTimeout).Run(new ProcessStartInfo(path, words) { RedirectStandardError = true });
            if (run.ExitCode is null) throw new IOException($"{program} does not answer");
            return (run.ReadOutput() + run.ReadErrors()).Trim();
        }
        catch (Win32Exception e)
        {
            throw new IOException($"{program} cannot be run: {e.Message}", e);
        }
    }
}
