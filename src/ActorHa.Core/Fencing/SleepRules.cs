namespace ActorHa.Core;

/// <summary>Whether a host can sleep has changed since it joined.</summary>
/// <param name="Host">The host.</param>
/// <param name="CanSleep">Why it can; empty = it cannot.</param>
[Since("0.4.0")]
public sealed record SleepChanged(MemberName Host, string CanSleep) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Host, h => h with { CanSleep = CanSleep });
}

/// <summary>This host has looked again whether it can sleep.</summary>
/// <param name="CanSleep">Why it can; empty = it cannot.</param>
public sealed record SleepAbilityReported(string CanSleep) : LocalReport;

/// <summary>Keeps the journal's record of a host's sleep settings current.</summary>
internal static class SleepRules
{
    /// <summary>A host records its settings whenever they differ from the journal.</summary>
    public static Decision? Report(ClusterState s, View v, Refusals no)
    {
        var me = s.Host(v.Self);
        if (!v.IsHost || me.CanSleep == v.CanSleep || me.Boot != v.Boot) return null;
        // It may have slept since that request, and its watchdog with it: the wait for the reset would end too early.
        if (me.IsClosed && v.CanSleep.Length == 0) return null;
        var because = v.CanSleep.Length == 0 ? $"{v.Self} can no longer sleep" : $"{v.Self} can sleep: {v.CanSleep}";
        return Decision.Record("sleep", because, new SleepChanged(v.Self, v.CanSleep));
    }
}
