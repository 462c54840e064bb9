namespace ActorHa.Core;

/// <summary>The phase of a fence request (docs/internals/architecture.md, "Life of a fence request").</summary>
public enum FencePhase
{
    /// <summary>
    /// No power-off is authorised yet. The host has time to answer, and any member that sees it alive withdraws the request.
    /// </summary>
    Challenged,

    /// <summary>A member is powering it off, or will retry. From here on, only the host itself may withdraw the request.</summary>
    Switching,

    /// <summary>The host has recorded that it is alive. The executor stops, and no command is sent without a new challenge.</summary>
    Disputed,

    /// <summary>It has disputed the request, seems to have failed again, and has time for another answer.</summary>
    ChallengedAnew,

    /// <summary>The device has proven it off, and two proofs are required.</summary>
    HalfProven,
}
