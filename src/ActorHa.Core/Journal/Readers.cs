using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// Lets members of two versions work together. An unreadable entry would make a member read-only, so nothing new is recorded until every
/// member runs a version that reads it. After that no member can be downgraded, and the check always passes for that version.
/// </summary>
public static class Readers
{
    /// <summary>The version of these rules.</summary>
    public static Version Today { get; } = Version.Parse(typeof(Readers).Assembly.GetName().Version!.ToString(3));

    /// <summary>Whether every member has this feature, and can read what it records.</summary>
    public static bool AllHave(this ClusterState s, Feature feature) => WhyNot(s, feature) is null;

    /// <summary>Whether that member's latest agent has this feature. False if it has never started.</summary>
    public static bool Has(this ClusterState s, MemberName member, Feature feature) =>
        s.Agents.TryGetValue(member, out var run) && feature.IsIn(run.Version);

    /// <summary>Whether that member's latest agent lacks this feature. False if it has never started.</summary>
    public static bool Lacks(this ClusterState s, MemberName member, Feature feature) =>
        s.Agents.ContainsKey(member) && !s.Has(member, feature);

    /// <summary>A message naming the members that do not have this feature yet; null if all do.</summary>
    internal static string? WhyNot(ClusterState s, Feature feature) => WhyNot(s, [new SchemaAddition(feature.Name, feature.Release)]);

    /// <summary>Whether every member can read these events. A rule with an older fallback uses that until they can.</summary>
    public static bool AllRead(this ClusterState s, params ReadOnlySpan<Event> events)
    {
        foreach (var e in events)
            if (WhyNot(s, e) is not null) return false;
        return true;
    }

    /// <summary>
    /// Which members cannot read this event yet; null if all can. A host that has never joined cannot block the entry that says so.
    /// </summary>
    internal static string? WhyNot(ClusterState s, Event e) =>
        WhyNot(s, SchemaAdditions.In(e), e is HostsNotJoined missing ? member => !missing.Hosts.Contains(member) : null);

    /// <summary>A message naming the members that cannot read these additions yet; null if all can.</summary>
    /// <param name="s">The state.</param>
    /// <param name="words">The schema additions in what is to be recorded.</param>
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

    /// <summary>An entry's explanation, with a note if the entry rules out the way back to a version that a member has run.</summary>
    internal static string Because(string because, ClusterState before, ClusterState after, Version oldest) =>
        after.Needs != before.Needs && oldest < after.Needs
            ? $"{because}; no member can go back to a version before {after.Needs} from here on"
            : because;

    /// <summary>The state with the minimum version that is needed to read the journal after this event.</summary>
    internal static ClusterState Note(ClusterState s, Event e)
    {
        var words = SchemaAdditions.In(e);
        if (words.Count == 0) return s;
        var since = words.Max(w => w.Since)!;
        return since <= s.Needs ? s : s with { Needs = since };
    }
}
