using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>
/// Finds duplicate keys in one file. Two blocks with one name are usually a copy that was not renamed. HOCON would merge them, so the first
/// VM would get the second's disk, and the second would not run. Adding to a block from another file or with a dotted key is allowed.
/// </summary>
internal static class DuplicateKeyCheck
{
    /// <summary>Objects whose keys are names of things.</summary>
    private static readonly string[] Groups = ["cluster.devices", "cluster.hosts", "cluster.notify", "cluster.vms", "members"];

    /// <summary>Reports a duplicate named block as a fault, and an overwritten value as a warning.</summary>
    public static void Look(HoconDocument document, ConfigWarnings doubts)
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
