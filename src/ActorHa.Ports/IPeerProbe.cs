using ActorHa.Core;

namespace ActorHa.Ports;

/// <summary>
/// Checks whether a host's etcd member answers a status request. A ping or an accepted connection would show only that the kernel runs, so
/// a complete response to a new request is required.
/// </summary>
public interface IPeerProbe
{
    /// <summary>True when a complete answer came within <paramref name="patience"/>.</summary>
    Task<bool> AnswersAsync(MemberName peer, TimeSpan patience, CancellationToken cancel);

    /// <summary>True when that member has a leader, and has applied all committed entries within <paramref name="timeout"/>.</summary>
    Task<bool> KeepsUpAsync(MemberName peer, TimeSpan timeout, CancellationToken cancel);
}
