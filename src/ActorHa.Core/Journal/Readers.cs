namespace ActorHa.Core;

/// <summary>
/// The gate of a rolling upgrade, which goes from one release to the next. An unreadable entry would make a member read-only, so nothing
/// that the previous release cannot read is recorded until every member that has ever joined runs this one.
/// </summary>
public static class Readers
{
    /// <summary>The version of these rules.</summary>
    public static Version Today { get; } = Version.Parse(typeof(Readers).Assembly.GetName().Version!.ToString(3));

    /// <summary>The release before this one, and the only other one that may run beside it.</summary>
    public static Version Previous { get; } = new(0, 8, 0);

    /// <summary>
    /// Whether every member that has ever joined runs this release. A rule that must not wait, as in a failover, asks this before it adds
    /// something new to its entry.
    /// </summary>
    public static bool AllRunThisRelease(this ClusterState s) => !MembersBefore(s, Today).Any();

    /// <summary>A message naming the members that cannot read these additions yet; null if they may be recorded.</summary>
    /// <param name="s">The state.</param>
    /// <param name="additions">The schema additions in what is to be recorded.</param>
    /// <param name="matters">Which members are to read it; null = all.</param>
    public static string? WhyNot(ClusterState s, IEnumerable<SchemaAddition> additions, Func<MemberName, bool>? matters = null)
    {
        if (additions.MaxBy(addition => addition.Since) is not var (name, since)) return null;
        if (since <= Previous || since <= s.Needs) return null;

        var behind = MembersBefore(s, since).Where(member => matters?.Invoke(member) != false).ToList();
        if (behind.Count == 0) return null;
        var others = string.Join(", ", behind.Select(member => $"{member} runs {s.Agents[member].Version}"));
        return $"{name} needs version {since} on every member, and {others}: start each in that version first";
    }

    /// <summary>The configured members whose latest agent is older than that version. One that has never joined has none.</summary>
    internal static IEnumerable<MemberName> MembersBefore(ClusterState s, Version version) =>
        from agent in s.Agents
        where agent.Value.Version < version
        where s.Config.Hosts.ContainsKey(agent.Key) || s.Config.Witnesses.Contains(agent.Key)
        select agent.Key;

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
