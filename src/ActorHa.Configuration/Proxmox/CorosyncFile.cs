using System.Globalization;
using System.Text.RegularExpressions;

namespace ActorHa.Configuration.Proxmox;

/// <summary>A node in <c>corosync.conf</c>.</summary>
/// <param name="Name">The node's name; its first address where it has none.</param>
/// <param name="Line">The line where its block begins, from 1.</param>
/// <param name="Links">The node's addresses, in the order of the file.</param>
public sealed record CorosyncMember(string Name, int Line, IReadOnlyList<string> Links)
{
    /// <summary>Its <c>nodeid</c>; null where it has none.</summary>
    public long? Id { get; init; }
}

/// <summary>The <c>corosync.conf</c> of a Proxmox VE cluster: the cluster's name, its nodes and the sources of its votes.</summary>
public sealed partial class CorosyncFile
{
    private readonly List<(int Line, List<(string Key, string Value)> Settings)> _nodes = [];
    private bool _hasDevice;
    private int? _deviceVotes;
    private bool _isTwoNode;

    /// <summary>Parses any text.</summary>
    public CorosyncFile(string text)
    {
        var blocks = new Stack<string>();
        var number = 0;
        foreach (var line in text.Split('\n'))
        {
            number++;
            var block = blocks.TryPeek(out var open) ? open : "";
            if (Block().Match(line) is { Success: true } begin)
            {
                blocks.Push(begin.Groups[1].Value);
                if (blocks.Peek() == "node") _nodes.Add((number, []));
                _hasDevice |= (block, blocks.Peek()) == ("quorum", "device");
            }
            else if (line.Trim() == "}") blocks.TryPop(out _);
            else if (Setting().Match(line) is { Success: true } setting)
                Read(block, setting.Groups[1].Value, setting.Groups[2].Value, number);
        }

        Nodes = [.. _nodes.Select(node => Member(node.Line, node.Settings))];
    }

    /// <summary>The cluster's name; null where the file has none.</summary>
    public string? Name { get; private set; }

    /// <summary>The line of the name.</summary>
    public int NameLine { get; private set; }

    /// <summary>All nodes. A node that was removed keeps its directory in <c>/etc/pve</c>, but is not listed here.</summary>
    public IReadOnlyList<CorosyncMember> Nodes { get; }

    /// <summary>Two nodes and no QDevice: when either is off, the other has no quorum.</summary>
    public bool NeedsBothNodes => Nodes.Count == 2 && !_hasDevice && !_isTwoNode;

    /// <summary>The QDevice's votes, which by default are one fewer than the nodes; 0 without a QDevice.</summary>
    public int DeviceVotes => _hasDevice ? _deviceVotes ?? Math.Max(Nodes.Count - 1, 0) : 0;

    /// <summary>The address of the QDevice's server; null without a QDevice.</summary>
    public string? DeviceHost { get; private set; }

    private void Read(string block, string key, string value, int line)
    {
        if ((block, key) == ("totem", "cluster_name")) (Name, NameLine) = (value, line);
        if ((block, key) == ("quorum", "two_node")) _isTwoNode = value == "1";
        if ((block, key) == ("device", "votes") && int.TryParse(value, CultureInfo.InvariantCulture, out var votes)) _deviceVotes = votes;
        if ((block, key) == ("net", "host")) DeviceHost = value;
        if (block == "node") _nodes[^1].Settings.Add((key, value));
    }

    private static CorosyncMember Member(int line, List<(string Key, string Value)> settings)
    {
        List<string> links = [.. settings.Where(s => Link().IsMatch(s.Key)).Select(s => s.Value)];
        return new CorosyncMember(settings.FindLast(s => s.Key == "name").Value ?? links.FirstOrDefault() ?? "", line, links)
        {
            Id = long.TryParse(settings.FindLast(s => s.Key == "nodeid").Value, CultureInfo.InvariantCulture, out var id) ? id : null,
        };
    }

    [GeneratedRegex(@"^\s*([a-z]+)\s*\{")]
    private static partial Regex Block();

    [GeneratedRegex(@"^\s*([a-z0-9_]+)\s*:\s*(\S+)\s*$")]
    private static partial Regex Setting();

    [GeneratedRegex(@"^ring[0-9]_addr\z")]
    private static partial Regex Link();
}
