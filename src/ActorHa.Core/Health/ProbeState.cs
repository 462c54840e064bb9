namespace ActorHa.Core;

/// <summary>The recent answers of one probe, or of the reading of one VM's disks.</summary>
/// <param name="name">The probe's name.</param>
/// <param name="config">Null = it reads the disks.</param>
internal sealed class ProbeState(string name, ProbeConfig? config)
{
    public string Name => name;

    public ProbeConfig? Config { get; set; } = config;

    /// <summary>Whether any member can run it. Only the VM's host reaches the guest agent.</summary>
    public bool IsRemote => Config is { IsRemote: true };

    /// <summary>When it was last run; null = not since it was last forgotten.</summary>
    public Instant? Asked { get; private set; }

    /// <summary>The run that has not been answered yet; 0 = none.</summary>
    public long Open { get; private set; }

    /// <summary>The newest answer; null = none since it was last forgotten.</summary>
    public ProbeAnswer? Last { get; private set; }

    /// <summary>When the run was begun that gave <see cref="Last"/>.</summary>
    public Instant? LastAsked { get; private set; }

    /// <summary>Misses in a row, and when the first of them was begun.</summary>
    public int Misses { get; private set; }

    /// <inheritdoc cref="Misses"/>
    public Instant? FirstMiss { get; private set; }

    /// <summary>Runs in a row that could not ask.</summary>
    public int Unknowns { get; private set; }

    /// <summary>It has answered since the guest was started, reset or resumed.</summary>
    public bool HasAnswered { get; private set; }

    /// <summary>It has answered this agent at some time, so there is a path from here to the guest.</summary>
    public bool EverAnswered { get; private set; }

    public void Ask(long id, Instant now) => (Open, Asked) = (id, now);

    /// <summary>Processes the answer of the open run. In the start-up grace, a miss is not counted.</summary>
    public void Hear(ProbeAnswer answer, bool isInGrace)
    {
        var miss = Last;
        (Open, Last, LastAsked) = (0, answer, Asked);
        var isMiss = answer.Outcome is ProbeOutcome.Fails or ProbeOutcome.Unreachable && !isInGrace;
        // Only a successful reading shows that lost disks are back.
        if (Config is null && answer.Outcome == ProbeOutcome.Unknown && Misses > 0) Last = miss;
        else (Misses, FirstMiss) = isMiss ? (Misses + 1, FirstMiss ?? Asked) : (0, null);
        Unknowns = answer.Outcome == ProbeOutcome.Unknown && !isInGrace ? Unknowns + 1 : 0;
        if (answer.Outcome == ProbeOutcome.Answers) (HasAnswered, EverAnswered) = (true, true);
    }

    /// <summary>Earlier answers say nothing about the guest as it is now; nor will that of the open run.</summary>
    public void Forget() =>
        (Open, Asked, Last, LastAsked, Misses, FirstMiss, Unknowns, HasAnswered) = (0, null, null, null, 0, null, 0, false);

    public bool Is(ProbeOutcome outcome) => Last?.Outcome == outcome;

    public override string ToString() => $"probe {Name}: {Last?.Detail}";
}
