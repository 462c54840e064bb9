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
}
