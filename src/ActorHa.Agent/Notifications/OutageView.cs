using ActorHa.Core;

namespace ActorHa.Agent.Notifications;

/// <summary>What a member knows of outages beyond the journal.</summary>
/// <param name="Stuck">The guests that are down and need a person.</param>
/// <param name="IsHeard">Whether another host's heartbeats arrive.</param>
/// <param name="WasNotified">Whether any member has queued the notification with this key.</param>
public sealed record OutageView(IReadOnlyList<DownGuest> Stuck, Func<MemberName, bool> IsHeard, Func<string, bool> WasNotified);
