using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>
/// What one file names twice. Two blocks of one name are mostly a copy whose name was not changed: merged, the first of both would run with
/// the disk of the second, and the second nowhere. Another file, and a dotted key, add to a block on purpose.
/// </summary>
internal static class NamedTwice
{
    /// <summary>Objects whose keys are names of things.</summary>
    private static readonly string[] Groups = ["cluster.devices", "cluster.hosts", "cluster.notify", "cluster.vms", "members"];

    /// <summary>Tells of each.</summary>
    public static void Look(HoconDocument document, Doubts doubts)
    {
        var things = document.Twice.Where(t => t.Merged && Groups.Contains(Outer(t.Key))).ToList();
        foreach (var (key, first, second, _) in things)
            doubts.Fault(
                second,
                key,
                $"the name twice, lines {first.Line} and {second.Line}",
                "a name for each",
                "the two blocks would be merged");
        foreach (var (key, first, second, _) in document.Twice.Where(t => !t.Merged && !things.Exists(o => IsWithin(t.Key, o.Key))))
            doubts.Warn(second, key, $"the key twice, lines {first.Line} and {second.Line}", "it once", "only the later one is used");
    }

    private static string Outer(string key) => key.LastIndexOf('.') is var dot and > 0 ? key[..dot] : "";

    private static bool IsWithin(string key, string outer) => key.StartsWith($"{outer}.", StringComparison.Ordinal);
}
