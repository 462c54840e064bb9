using System.Net;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>
/// Validates a file that has both the cluster section and, under <c>members</c>, each member's settings. Only this check compares them,
/// because an agent reads no other member's section. Keys and certificates on other machines are not read.
/// </summary>
public static class SiteFileCheck
{
    /// <summary>The errors in the members' sections; empty if the file has no such sections.</summary>
    /// <param name="document">The file.</param>
    /// <param name="config">The cluster configuration; null if it is invalid, in which case the sections are not compared with it.</param>
    /// <param name="doubts">Collects warnings.</param>
    public static IReadOnlyList<HoconError> Of(HoconDocument document, ClusterConfig? config, ConfigWarnings? doubts = null)
    {
        if (document.Errors.Count > 0) return []; // what is missing may stand in a line that could not be read
        if (!document.Root.Fields.TryGetValue("members", out var members)) return [];
        if (members.Value is not HoconObject parts)
            return [new(members.Value.Origin, "members", members.Value.Describe(), "an object with each member's settings")];
        var errors = new List<HoconError>();
        var valid = new List<(HoconField Part, MemberSettings Settings)>();
        foreach (var (name, part) in parts.Fields)
        {
            var alone = HoconObject.Empty(part.KeyOrigin);
            alone.Fields["member"] = part;
            var read = MemberSettingsReader.Read(new HoconDocument(alone, [], true, ""), "", new AssumedMemberFiles());
            if (read.Settings is not { } settings)
            {
                errors.AddRange(read.Errors.Select(e => e with { Key = Within(name, e.Key) }));
                continue;
            }
            if (config is not null) errors.AddRange(Compare(name, part.KeyOrigin, settings, config));
            if (config is not null) doubts?.Warn(SecretCheck.Missing(document, $"members.{name}", part, settings, config));
            if (doubts is not null) DnsDependencyCheck.LookAtMember(part.KeyOrigin, $"members.{name}", settings, doubts);
            doubts?.Warn(MemberAddressCheck.OfEtcd($"members.{name}", part.Value, settings));
            valid.Add((part, settings));
        }
        foreach (var (part, settings) in valid)
            doubts?.Warn(MemberAddressCheck.OfPeers($"members.{settings.Name}", part.Value, settings, valid.Select(m => m.Settings)));
        // A test cluster may have all members on one machine.
        var isSpread = valid.Exists(m => !IPAddress.IsLoopback(m.Settings.Heartbeat.Listen.Address));
        var unreached = valid.ToLookup(m => isSpread && MemberAddressCheck.IsLoopbackOrAny(m.Settings.Heartbeat.Listen.Address));
        errors.AddRange(unreached[true].Select(m => new HoconError(
            ListenOf(m.Part).Origin,
            $"members.{m.Settings.Name}.heartbeat.listen",
            $"{m.Settings.Heartbeat.Listen.Address}",
            MemberAddressCheck.Reached)));
        // Do not advise peers to send to an unreachable address.
        return [.. errors, .. valid.SelectMany(m => Addresses(m.Part.KeyOrigin, m.Settings, unreached[false].Select(w => w.Settings)))];
    }

    /// <summary>The errors in a member's own file that would keep its agent from starting or from being heard.</summary>
    /// <param name="document">The file.</param>
    /// <param name="folder">The file's folder, which is the base of its relative paths.</param>
    /// <param name="config">The file's cluster configuration; null if it is missing or invalid.</param>
    /// <param name="isHere">The file belongs to this machine, so the keys and certificates that it names must exist.</param>
    public static IReadOnlyList<HoconError> OfOwn(HoconDocument document, string folder, ClusterConfig? config, bool isHere)
    {
        if (document.Errors.Count > 0 || (!isHere && !document.Root.Fields.ContainsKey("member"))) return [];
        var read = MemberSettingsReader.Read(document, folder, isHere ? null : new AssumedMemberFiles());
        // The agent may have environment variables that the operator's shell lacks.
        if (read.Settings is not { } settings) return [.. read.Errors.Where(e => !document.Unset.Contains(e.Key))];
        if (config is null) return [];
        var name = settings.Name.Value;
        return
        [
            .. Compare(name, document.Root.Fields["member"].KeyOrigin, settings, config)
                .Select(e => e with { Key = $"member{e.Key[$"members.{name}".Length..]}" }),
        ];
    }

    /// <summary>Warnings about the addresses in a member's own file; empty if it has no valid member section.</summary>
    /// <param name="document">The file.</param>
    /// <param name="folder">The file's folder, which is the base of its relative paths.</param>
    public static IReadOnlyList<HoconError> WarningsOfOwn(HoconDocument document, string folder)
    {
        if (!document.Root.Fields.TryGetValue("member", out var own)) return [];
        if (MemberSettingsReader.Read(document, folder, new AssumedMemberFiles()).Settings is not { } settings) return [];
        var doubts = new ConfigWarnings();
        doubts.Warn(MemberAddressCheck.OfBeats("member", own.Value, settings));
        doubts.Warn(MemberAddressCheck.OfEtcd("member", own.Value, settings));
        DnsDependencyCheck.LookAtMember(own.KeyOrigin, "member", settings, doubts);
        return doubts.Warnings;
    }

    private static HoconValue ListenOf(HoconField part) => Inside(Inside(part.Value, "heartbeat"), "listen");

    /// <summary>The value of an object's key, or the object itself if the key is missing.</summary>
    internal static HoconValue Inside(HoconValue value, string key) =>
        (value as HoconObject)?.Fields.GetValueOrDefault(key)?.Value ?? value;

    /// <summary>
    /// Checks that heartbeats are sent to the address on which each peer listens. Otherwise the sender would appear silent.
    /// </summary>
    private static IEnumerable<HoconError> Addresses(Origin at, MemberSettings one, IEnumerable<MemberSettings> all)
    {
        foreach (var other in all)
            if (one.Peers.TryGetValue(other.Name, out var peer) && !peer.Heartbeat.Equals(other.Heartbeat.Listen))
                yield return new(at, $"members.{one.Name}.peers.{other.Name}.heartbeat", peer.Heartbeat.ToString(),
                    other.Heartbeat.Listen.ToString(), $"where {other.Name} listens");
    }

    private static IEnumerable<HoconError> Compare(string name, Origin at, MemberSettings settings, ClusterConfig config)
    {
        if (settings.Name.Value != name) yield return new(at, $"members.{name}.name", settings.Name.Value, name);
        if (settings.Cluster != config.Name)
            yield return new(at, $"members.{name}.cluster", settings.Cluster, config.Name, "the name of the cluster in this file");
        var all = config.Hosts.Keys.Concat(config.Witnesses).ToHashSet();
        if (!all.Contains(settings.Name))
            yield return new(at, $"members.{name}", "neither a host nor a witness of the cluster",
                $"one of {string.Join(", ", all.Order())}");
        else if (settings.Role == MemberRole.Witness != config.Witnesses.Contains(settings.Name))
            yield return new(at, $"members.{name}.role", settings.Role == MemberRole.Witness ? "witness" : "host",
                settings.Role == MemberRole.Witness ? "host" : "witness", "that is its role in the cluster section");
        all.Remove(settings.Name);
        if (!all.SetEquals(settings.Peers.Keys))
            yield return new(at, $"members.{name}.peers", settings.Peers.IsEmpty ? "none" : string.Join(", ", settings.Peers.Keys),
                string.Join(", ", all.Order()), "heartbeats of members that are not listed are rejected");
    }

    private static string Within(string name, string key) =>
        key.StartsWith("member", StringComparison.Ordinal) ? $"members.{name}{key["member".Length..]}" : key;

    /// <summary>Stands in for the files of another machine, and assumes that they exist and are valid.</summary>
    internal sealed class AssumedMemberFiles : IMemberFiles
    {
        private static readonly byte[] Secret = System.Text.Encoding.ASCII.GetBytes(new string('c', 64));

        public bool Exists(string path) => true;

        public byte[] Read(string path) => Secret;

        public UnixFileMode? Mode(string path) => null;
    }
}
