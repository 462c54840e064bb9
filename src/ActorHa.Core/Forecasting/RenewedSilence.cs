namespace ActorHa.Core;

/// <summary>A host has disputed its fence, and has failed again. A failover's times count from this second silence.</summary>
/// <param name="Host">The host.</param>
/// <param name="Request">The request that it had disputed.</param>
/// <param name="Silence">See <see cref="FenceRequested.Silence"/>.</param>
public sealed record RenewedSilence(MemberName Host, Epoch Request, TimeSpan? Silence)
{
    /// <summary>The one that an event records; null = none.</summary>
    public static RenewedSilence? In(Event e) => e switch
    {
        FenceChallenged challenge => new(challenge.Host, challenge.Request, challenge.Silence),
        FenceSwitching { Silence: not null } switching => new(switching.Host, switching.Request, switching.Silence),
        _ => null,
    };
}
