using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Clustering;

/// <summary>What a member does that no one has let in yet.</summary>
public enum GenerationStep
{
    /// <summary>It goes on asking the others of this line.</summary>
    Ask,

    /// <summary>The newest line is another one by now: it goes there.</summary>
    Follow,

    /// <summary>Nobody is in the newest line who could let it in: it begins the next.</summary>
    Begin,
}

/// <summary>
/// The one rule by which exactly one cluster is formed, in whatever order members start: the newest line counts, and another is begun only
/// where nobody is left in it. It rests on a time-out, and may: nothing that must be safe hangs on it.
/// </summary>
public static class GenerationRules
{
    /// <summary>Decides.</summary>
    /// <param name="self">This member.</param>
    /// <param name="line">The line that it asks to be let into.</param>
    /// <param name="first">The register as it was when it began to ask.</param>
    /// <param name="now">The register now.</param>
    /// <param name="watched">So much time lies between the two that each living member has written its pulse.</param>
    /// <param name="reached">Whose site system answers here.</param>
    public static GenerationStep Next(
        MemberName self, long line, SiteRegister first, SiteRegister now, bool watched, IReadOnlySet<MemberName> reached)
    {
        if (now.Line != line) return GenerationStep.Follow;
        if (line == 0) return GenerationStep.Begin;
        var inside = now.Claims.Where(c => c.Key != self && c.Value.Line == line).ToList();
        if (inside.Count == 0) return GenerationStep.Begin;
        if (!watched) return GenerationStep.Ask;
        // Who died took its claim with it; its pulse stands still.
        var living = inside.Where(c => now.Pulses.GetValueOrDefault(c.Key) != first.Pulses.GetValueOrDefault(c.Key)).ToList();
        if (living.Count == 0) return GenerationStep.Begin;
        if (living.Exists(c => reached.Contains(c.Key))) return GenerationStep.Ask;
        // Somebody is in it whom nobody here reaches: its line is left to it only where it has as much company as we would have.
        var ours = 1 + reached.Count(m => !living.Exists(c => c.Key == m));
        return ours > living.Max(c => c.Value.Company) ? GenerationStep.Begin : GenerationStep.Ask;
    }
}
