using System.Net;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>
/// A file of a whole site, as the example is one: the cluster's part and, under <c>members</c>, each member's own. Whether they
/// fit together is known here only; a member reads no other's part. Files that lie on a member (keys, certificates) are its own
/// agent's to read.
/// </summary>
public static class SiteFileCheck
{
    /// <summary>What is wrong with the members' parts; none where the file has no such parts.</summary>
    /// <param name="document">The file.</param>
    /// <param name="config">What its cluster's part says; null where that is wrong: each part is then looked at alone.</param>
    /// <param name="doubts">Is told of what may be meant.</param>
    public static IReadOnlyList<HoconError> Of(HoconDocument document, ClusterConfig? config, Doubts? doubts = null)
    {
        if (document.Errors.Count > 0) return []; // what is missing may stand in a line that could not be read
        if (!document.Root.Fields.TryGetValue("members", out var members)) return [];
        if (members.Value is not HoconObject parts)
            return [new(members.Value.Origin, "members", members.Value.Describe(), "an object with each member's settings")];
        var errors = new List<HoconError>();
        var well = new List<(HoconField Part, MemberSettings Settings)>();
        foreach (var (name, part) in parts.Fields)
        {
            var alone = HoconObject.Empty(part.KeyOrigin);
            alone.Fields["member"] = part;
            var read = MemberSettingsReader.Read(new HoconDocument(alone, [], true, ""), "", new ElsewhereFiles());
            if (read.Settings is not { } settings) { errors.AddRange(read.Errors.Select(e => e with { Key = Within(name, e.Key) })); continue; }
            if (config is not null) errors.AddRange(Compare(name, part.KeyOrigin, settings, config));
            if (config is not null) doubts?.Warn(SecretCheck.Missing(document, $"members.{name}", part, settings, config));
            if (doubts is not null) NameServers.LookAtMember(part.KeyOrigin, $"members.{name}", settings, doubts);
            doubts?.Warn(MemberAddresses.OfEtcd($"members.{name}", part.Value, settings));
            well.Add((part, settings));
        }
        foreach (var (part, settings) in well)
            doubts?.Warn(MemberAddresses.OfPeers($"members.{settings.Name}", part.Value, settings, well.Select(m => m.Settings)));
        // All on one machine is a site for trying things out.
        var isSpread = well.Exists(m => !IPAddress.IsLoopback(m.Settings.Heartbeat.Listen.Address));
        var unreached = well.ToLookup(m => isSpread && MemberAddresses.IsNowhere(m.Settings.Heartbeat.Listen.Address));
        errors.AddRange(unreached[true].Select(m => new HoconError(
            ListenOf(m.Part).Origin,
            $"members.{m.Settings.Name}.heartbeat.listen",
            $"{m.Settings.Heartbeat.Listen.Address}",
            MemberAddresses.Reached)));
        // Nobody is told to send to such an address.
        return [.. errors, .. well.SelectMany(m => Addresses(m.Part.KeyOrigin, m.Settings, unreached[false].Select(w => w.Settings)))];
    }

    /// <summary>What keeps the agent from starting, or from being heard, whose own file this is; none where it is nobody's.</summary>
    /// <param name="document">The file.</param>
    /// <param name="folder">Where it lies: its relative paths count from there.</param>
    /// <param name="config">What its cluster's part says; null where it has none, or a wrong one.</param>
    /// <param name="isHere">It is this machine's: the keys and certificates that it names must be here.</param>
    public static IReadOnlyList<HoconError> OfOwn(HoconDocument document, string folder, ClusterConfig? config, bool isHere)
    {
        if (document.Errors.Count > 0 || (!isHere && !document.Root.Fields.ContainsKey("member"))) return [];
        var read = MemberSettingsReader.Read(document, folder, isHere ? null : new ElsewhereFiles());
        // The agent may have variables that nobody has who types.
        if (read.Settings is not { } settings) return [.. read.Errors.Where(e => !document.Unset.Contains(e.Key))];
        if (config is null) return [];
        var name = settings.Name.Value;
        return
        [
            .. Compare(name, document.Root.Fields["member"].KeyOrigin, settings, config)
                .Select(e => e with { Key = $"member{e.Key[$"members.{name}".Length..]}" }),
        ];
    }

    /// <summary>What is doubtful in the addresses of a member's own file; none where it is nobody's, or cannot be read.</summary>
    /// <param name="document">The file.</param>
    /// <param name="folder">Where it lies: its relative paths count from there.</param>
    public static IReadOnlyList<HoconError> DoubtsOfOwn(HoconDocument document, string folder)
    {
        if (!document.Root.Fields.TryGetValue("member", out var own)) return [];
        if (MemberSettingsReader.Read(document, folder, new ElsewhereFiles()).Settings is not { } settings) return [];
        var doubts = new Doubts();
        doubts.Warn(MemberAddresses.OfBeats("member", own.Value, settings));
        doubts.Warn(MemberAddresses.OfEtcd("member", own.Value, settings));
        NameServers.LookAtMember(own.KeyOrigin, "member", settings, doubts);
        return doubts.Warnings;
    }

    private static HoconValue ListenOf(HoconField part) => Inside(Inside(part.Value, "heartbeat"), "listen");

    /// <summary>What a key of an object says; the object itself where the key is left out.</summary>
    internal static HoconValue Inside(HoconValue value, string key) =>
        (value as HoconObject)?.Fields.GetValueOrDefault(key)?.Value ?? value;

    /// <summary>Beats go where a member listens: sent elsewhere they are lost, and it is called silent.</summary>
    private static IEnumerable<HoconError> Addresses(Origin at, MemberSettings one, IEnumerable<MemberSettings> all)
    {
        foreach (var other in all)
            if (one.Peers.TryGetValue(other.Name, out var peer) && !peer.Heartbeat.Equals(other.Heartbeat.Listen))
                yield return new(at, $"members.{one.Name}.peers.{other.Name}.heartbeat", peer.Heartbeat.ToString(), other.Heartbeat.Listen.ToString(), $"where {other.Name} listens");
    }

    private static IEnumerable<HoconError> Compare(string name, Origin at, MemberSettings settings, ClusterConfig config)
    {
        if (settings.Name.Value != name) yield return new(at, $"members.{name}.name", settings.Name.Value, name);
        if (settings.Cluster != config.Name) yield return new(at, $"members.{name}.cluster", settings.Cluster, config.Name, "the name of the cluster in this file");
        var all = config.Hosts.Keys.Concat(config.Witnesses).ToHashSet();
        if (!all.Contains(settings.Name)) yield return new(at, $"members.{name}", "neither a host nor a witness of the cluster", $"one of {string.Join(", ", all.Order())}");
        else if (settings.Role == MemberRole.Witness != config.Witnesses.Contains(settings.Name))
            yield return new(at, $"members.{name}.role", settings.Role == MemberRole.Witness ? "witness" : "host",
                settings.Role == MemberRole.Witness ? "host" : "witness", "that is its role in the cluster section");
        all.Remove(settings.Name);
        if (!all.SetEquals(settings.Peers.Keys))
            yield return new(at, $"members.{name}.peers", settings.Peers.IsEmpty ? "none" : string.Join(", ", settings.Peers.Keys),
                string.Join(", ", all.Order()), "heartbeats of members that are not listed are ignored");
    }

    private static string Within(string name, string key) => key.StartsWith("member", StringComparison.Ordinal) ? $"members.{name}{key["member".Length..]}" : key;

    /// <summary>Files that lie on another machine: taken for well placed.</summary>
    internal sealed class ElsewhereFiles : IMemberFiles
    {
        private static readonly byte[] Secret = System.Text.Encoding.ASCII.GetBytes(new string('c', 64));

        public bool Exists(string path) => true;

        public byte[] Read(string path) => Secret;

        public UnixFileMode? Mode(string path) => null;
    }
}
