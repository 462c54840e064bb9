namespace ActorHa.Ports.Api;

/// <summary>Whether this member hears a peer on a link.</summary>
/// <param name="Link">The link's name; the first one is <c>main</c>.</param>
/// <param name="Peer">The peer.</param>
/// <param name="Up">The peer's heartbeats arrive on this link.</param>
/// <param name="InUse">The link carries the connections to that peer.</param>
public sealed record LinkDto(string Link, string Peer, bool Up, bool InUse);
