using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// Members of two versions work together: what a member could not read would turn it read-only, so nothing new is recorded before
/// every member runs a version that reads it. From then on none can go back to an earlier one, and the gate stays open.
/// </summary>
public static class Readers
{
    /// <summary>The version of these rules.</summary>
    public static Version Today { get; } = Version.Parse(typeof(Readers).Assembly.GetName().Version!.ToString(3));

    /// <summary>
    /// Whether every member reads this. A rule that would record something new by itself asks, and does it in the old way until then.
    /// </summary>
    public static bool AllRead(this ClusterState s, params ReadOnlySpan<Event> events)
    {
        foreach (var e in events)
            if (WhyNot(s, e) is not null) return false;
        return true;
    }

    /// <summary>
    /// Who does not read this event yet; null where everybody does. A host that has never joined cannot veto the entry that says so.
    /// </summary>
    internal static string? WhyNot(ClusterState s, Event e) =>
        WhyNot(s, SchemaAdditions.In(e), e is HostsNotJoined missing ? member => !missing.Hosts.Contains(member) : null);

    /// <summary>Who does not read these words yet, for people; null where everybody does.</summary>
    /// <param name="s">The state.</param>
    /// <param name="words">What is new in what is to be recorded.</param>
    /// <param name="matters">Which members are to read it; null = all.</param>
    public static string? WhyNot(ClusterState s, IEnumerable<SchemaAddition> words, Func<MemberName, bool>? matters = null)
    {
        if (words.MaxBy(w => w.Since) is not var (name, since) || since <= s.Needs) return null;
        var members = s.Config.Hosts.Keys.Concat(s.Config.Witnesses).Where(m => matters?.Invoke(m) != false);
        var behind = members.Where(m => !(s.Agents.TryGetValue(m, out var run) && run.Version >= since)).ToList();
        if (behind.Count == 0) return null;
        var others = string.Join(", ", behind.Select(Runs));
        return $"{name} needs version {since} on every member, and {others}: start each in that version first";

        string Runs(MemberName m) => s.Agents.TryGetValue(m, out var run) ? $"{m} runs {run.Version}" : $"{m} has not started yet";
    }

    /// <summary>The sentence of an entry, with a farewell where no member can go back any more.</summary>
    internal static string Because(string because, ClusterState before, ClusterState after) =>
        after.Needs == before.Needs ? because : $"{because}; no member can go back to a version before {after.Needs} from here on";

    /// <summary>The state with what its journal asks of its readers since this event.</summary>
    internal static ClusterState Note(ClusterState s, Event e)
    {
        var words = SchemaAdditions.In(e);
        if (words.Count == 0) return s;
        var since = words.Max(w => w.Since)!;
        return since <= s.Needs ? s : s with { Needs = since };
    }
}
