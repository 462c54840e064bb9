using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>
/// Reads the <c>akka { }</c> block of a member's file. Keys that ActorHa sets itself, from the member's settings or to keep the management
/// cluster safe, are refused, because they would have no effect.
/// </summary>
internal static class AkkaKeys
{
    private const string Address = "member.heartbeat.listen is the address, over TCP";
    private const string Certificates = "members use the certificates in member.etcd";
    private const string Decided = "ActorHa decides that";

    private static readonly (string Key, string Why)[] Ours =
    [
        ("actor.provider", Decided),
        ("actor.serializers", Decided),
        ("actor.serialization-bindings", Decided),
        ("actor.serialization-identifiers", Decided),
        ("actor.serialization-settings", Decided),
        ("cluster.app-version", Decided),
        ("cluster.auto-down-unreachable-after", "a member is downed on proof of its failure, never after a timeout"),
        ("cluster.downing-provider-class", "a member is downed on proof of its failure, never after a timeout"),
        ("cluster.min-nr-of-members", Decided),
        ("cluster.role", Decided),
        ("cluster.roles", Decided),
        ("cluster.run-coordinated-shutdown-when-down", Decided),
        ("cluster.seed-nodes", "the members of member.peers find each other"),
        ("cluster.shutdown-after-unsuccessful-join-seed-nodes", Decided),
        ("cluster.split-brain-resolver", "a member is downed on proof of its failure, never after a timeout"),
        ("coordinated-shutdown", Decided),
        ("extensions", Decided),
        ("loggers", "member.log is the log"),
        ("remote.dot-netty.tcp.enable-ssl", Certificates),
        ("remote.dot-netty.tcp.hostname", Address),
        ("remote.dot-netty.tcp.port", Address),
        ("remote.dot-netty.tcp.public-hostname", Address),
        ("remote.dot-netty.tcp.public-port", Address),
        ("remote.dot-netty.tcp.ssl", Certificates),
        ("remote.dot-netty.tcp.tcp-reuse-addr", Decided),
        ("remote.dot-netty.tcp.transport-class", Decided),
        ("remote.dot-netty.tcp.transport-protocol", Decided),
        ("remote.enabled-transports", Decided),
        ("scheduler.implementation", Decided),
    ];

    /// <summary>Prints the parsed block for Akka's parser, which must never see the user's raw text. Empty if there is no block.</summary>
    public static string Read(HoconDocument document, Section root)
    {
        var block = root.Child("akka");
        block.AskAll();
        if (!block.Present) return "";
        foreach (var (key, why) in Ours)
            if (Find(document.Root, ["akka", .. key.Split('.')]) is { } at)
                block.Refuse(key, at.KeyOrigin, $"{key.Split('.')[^1]}, which ActorHa sets itself", "other keys of Akka", why);
        return HoconPrinter.Print(document.Root, "akka");
    }

    private static HoconField? Find(HoconObject root, ReadOnlySpan<string> path)
    {
        if (!root.Fields.TryGetValue(path[0], out var field)) return null;
        if (path.Length == 1) return field;
        return field.Value is HoconObject inner ? Find(inner, path[1..]) : null;
    }
}
