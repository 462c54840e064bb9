using ActorHa.Core;

namespace ActorHa.Drivers.Storage.Drbd;

/// <summary>A resource as <c>drbdsetup events2 --now</c> shows it, in DRBD 8.4 and 9.</summary>
/// <param name="Copy">The resource's state; whether it is guarded is not known from this.</param>
/// <param name="Devices">The resource's volumes, such as <c>drbd0</c>.</param>
/// <param name="CanHaveQuorum">Whether this is DRBD 9, which supports quorum.</param>
internal sealed record DrbdStatus(ReplicaCopy Copy, IReadOnlyList<string> Devices, bool CanHaveQuorum)
{
    /// <summary>The number of nodes that are meant to have a copy.</summary>
    public int Copies { get; private init; }

    /// <summary>The number of nodes that are meant to have none, such as a tie-breaker.</summary>
    public int Clients { get; private init; }

    /// <summary>Whether this host is meant to have no copy.</summary>
    public bool IsClient { get; private init; }

    /// <summary>Reads all resources.</summary>
    public static List<DrbdStatus> Parse(string text) =>
        [.. text.Split('\n').Select(line => line.Split(' ', StringSplitOptions.TrimEntries))
        .Where(words => words is ["exists", _, _, ..]).Select(Line.Of).GroupBy(line => line["name"]).Select(Of)];

    private static DrbdStatus Of(IGrouping<string, Line> lines)
    {
        var all = lines.ToLookup(line => line.Kind);
        var role = all["resource"].FirstOrDefault()?["role"];
        var (disks, links) = (States("device", "disk"), States("connection", "connection"));
        // A client has no copy that could fall behind.
        var peers = all["peer-device"].Where(peer => peer["peer-client"] != "yes").ToList();
        var copy = new ReplicaCopy(PlainText.Short(lines.Key))
        {
            IsPrimary = role == "Primary",
            IsUsable = disks.Count > 0 && disks.TrueForAll(disk => disk is "UpToDate" or "Consistent"),
            IsUpToDate = disks is ["UpToDate"],
            IsPeerUpToDate = links is ["Connected"] && peers.Count > 0 && peers.TrueForAll(peer => peer["peer-disk"] == "UpToDate"),
            IsPeerPrimary = States("connection", "role").Contains("Primary"),
            IsSuspended = States("resource", "suspended").Exists(reason => reason is not ("no" or "")),
            Detail = PlainText.Short($"{string.Join('/', disks)}, {role} and {(links is ["Connected"] ? "connected" : "not connected")}"),
        };
        var isClient = States("device", "client") is ["yes"];
        var copies = peers.DistinctBy(peer => peer["conn-name"]).Count() + (isClient ? 0 : 1);
        var devices = States("device", "minor").ConvertAll(minor => $"drbd{minor}");
        return new(copy, devices, all["device"].Any(device => device["quorum"] != ""))
        {
            Copies = copies,
            Clients = all["connection"].Count() + 1 - copies,
            IsClient = isClient,
        };

        List<string> States(string kind, string key) => [.. all[kind].Select(line => line[key]).Distinct()];
    }

    private sealed record Line(string Kind, ILookup<string, string> Values)
    {
        public string this[string key] => Values[key].FirstOrDefault() ?? "";

        public static Line Of(string[] words) =>
            new(words[1], words[2..].Select(word => word.Split(':', 2)).ToLookup(p => p[0], p => p[^1]));
    }
}
