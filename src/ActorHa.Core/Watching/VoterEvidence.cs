namespace ActorHa.Core;

/// <summary>What this agent has seen of one voter's etcd, in rounds of <see cref="SilentVoters.ProbeEvery"/>.</summary>
public sealed record VoterEvidence
{
    /// <summary>A voter keeps up if it applies all committed entries in this time. A slower one might not record a takeover.</summary>
    public static readonly TimeSpan KeepsUpWithin = TimeSpan.FromSeconds(3);

    /// <summary>What a new agent has seen.</summary>
    public static readonly VoterEvidence None = new();

    /// <summary>The rounds of ten seconds, half a minute and two minutes.</summary>
    private const int Enough = 3, TooManyMissed = 7, EnoughAfterRelapse = 25;

    /// <summary>Whether a watchdog may rely on the voter.</summary>
    public bool IsSufficient => Passed >= (HasRelapsed ? EnoughAfterRelapse : Enough);

    /// <summary>Whether it keeps failing, unlike a voter that has just started or has failed once.</summary>
    public bool ShowsDamage => HasRelapsed || Missed >= TooManyMissed;

    /// <summary>The rounds in a row, up to now, in which it has kept up.</summary>
    private int Passed { get; init; }

    /// <summary>The rounds in a row, up to now, in which it has not.</summary>
    private int Missed { get; init; }

    /// <summary>How often it has stopped keeping up since it last did so for two minutes.</summary>
    private int Breaks { get; init; }

    private bool HasRelapsed => Breaks > 1;

    /// <summary>Only a host with a watchdog gathers it.</summary>
    public static bool IsNeededBy(ClusterState s, MemberName member) => s.Config.Hosts.GetValueOrDefault(member)?.Watchdog is not null;

    /// <summary>The evidence after another round.</summary>
    public VoterEvidence After(bool hasKeptUp)
    {
        // A voter that has long been down since this agent's start has failed once already.
        var endsFirstOutage = hasKeptUp && Breaks == 0 && Missed >= TooManyMissed;
        if (endsFirstOutage) return new() { Passed = 1, Breaks = 1 };
        if (!hasKeptUp) return new() { Missed = Missed + 1, Breaks = Passed > 0 ? Breaks + 1 : Breaks };

        var passed = Passed + 1;
        return new() { Passed = passed, Breaks = passed >= EnoughAfterRelapse ? 0 : Breaks };
    }
}
