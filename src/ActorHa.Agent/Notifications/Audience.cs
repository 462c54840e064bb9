using ActorHa.Agent.Notifications.Formats;
using ActorHa.Core;

namespace ActorHa.Agent.Notifications;

/// <summary>Who reads a channel, or is to get a notification.</summary>
public enum Audience
{
    /// <summary>Both of the others.</summary>
    Everybody,

    /// <summary>Mail and chats.</summary>
    People,

    /// <summary>Commands, and webhooks with ActorHa's own JSON.</summary>
    Programs,
}

/// <summary>Matches notifications and channels.</summary>
public static class Audiences
{
    /// <summary>Who reads a channel.</summary>
    public static Audience Of(NotifyConfig channel) =>
        channel.By == "command" || (channel.By == "webhook" && WebhookFormats.IsJson(channel)) ? Audience.Programs : Audience.People;

    /// <summary>Whether a notification is for this audience.</summary>
    public static bool IsFor(this Notice notice, Audience audience) => notice.Audience == Audience.Everybody || notice.Audience == audience;
}
