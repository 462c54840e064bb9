namespace ActorHa.Core;

/// <summary>What will become of the guests of a host that has stopped responding, and is not proven off.</summary>
public enum LostHostOutlook
{
    /// <summary>They fail over as soon as the fence has ended.</summary>
    AwaitsFence,

    /// <summary>The device gives no proof, but the watchdog will.</summary>
    AwaitsWatchdog,

    /// <summary>Nothing fails over until maintenance ends.</summary>
    Maintenance,

    /// <summary>They can run nowhere else.</summary>
    TiedToHost,

    /// <summary>No fence is requested, and an alarm says why.</summary>
    NotFenced,

    /// <summary>Nothing proves the host off, so an operator must confirm that it is.</summary>
    NeedsConfirmation,
}
