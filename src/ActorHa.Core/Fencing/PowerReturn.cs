namespace ActorHa.Core;

/// <summary>Whether a host gets its power back without a person. See <see cref="AutomaticPowerOn.Of"/>.</summary>
internal closed record PowerReturn
{
    /// <summary>A policy or a replicated VM wants the host on now, whatever may hold that back.</summary>
    public bool IsWantedNow { get; init; }

    /// <summary>A fence device has proven the host off.</summary>
    public bool IsSwitchedOff { get; init; }

    /// <summary>It stays off, because nothing wants it on.</summary>
    public sealed record Unwanted(string Why) : PowerReturn;

    /// <summary>It stays off until an operator releases it, because it was fenced too often.</summary>
    public sealed record Quarantined(int Fences) : PowerReturn;

    /// <summary>It was shut down, and waits until every other host has booted anew.</summary>
    public sealed record AwaitsRestartOfSite : PowerReturn;

    /// <summary>It waits for the end of maintenance.</summary>
    public sealed record AwaitsEndOfMaintenance : PowerReturn;

    /// <summary>It waits until the QDevice is known to vote for the surviving host.</summary>
    public sealed record AwaitsVote(Refusal Why) : PowerReturn;

    /// <summary>Its power is owed, and waits for a reading of its fence device.</summary>
    public sealed record AwaitsDevice : PowerReturn;

    /// <summary>It is to be powered on. The conditions of any power-on apply as well.</summary>
    /// <param name="IsByPolicy"><c>power-on-after-fence</c> wants it, and not only a replicated VM.</param>
    /// <param name="SincePauseEnded">The time since the pause after the last attempt has ended; negative during that pause.</param>
    public sealed record Due(bool IsByPolicy, TimeSpan SincePauseEnded) : PowerReturn;
}
