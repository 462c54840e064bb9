using System.Collections.Concurrent;
using ActorHa.Agent.Notifications.Channels;
using ActorHa.Configuration;
using ActorHa.Core;

namespace ActorHa.Agent.Notifications;

/// <summary>Sends a notification by mail, webhook or command, and remembers the recipients that a server has refused for good.</summary>
/// <param name="secrets">This member's <c>member.secrets</c>.</param>
/// <param name="time">The clock.</param>
public sealed class NotificationSender(IReadOnlyDictionary<string, Secret> secrets, TimeProvider time)
{
    /// <summary>Longer than the time between two repeats of an alarm. A member that no longer sends forgets after it.</summary>
    private static readonly TimeSpan Remembered = TimeSpan.FromHours(25);

    private readonly ConcurrentDictionary<(string Target, string Address), (RefusedRecipient Recipient, long At)> _rejected = [];

    /// <summary>The channel that needs the other members.</summary>
    internal LocalMailChannel? LocalMail { get; init; }

    /// <summary>The recipients of these channels whose last mail was refused permanently while others got it.</summary>
    public IEnumerable<(string Target, RefusedRecipient Recipient)> Rejected(IReadOnlyDictionary<string, NotifyConfig> channels) =>
        from rejected in _rejected
        where time.GetElapsedTime(rejected.Value.At) < Remembered
        where channels.GetValueOrDefault(rejected.Key.Target)?.List("to").Contains(rejected.Key.Address) == true
        orderby rejected.Key
        select (rejected.Key.Target, rejected.Value.Recipient);

    /// <summary>Sends it, and returns the recipients that were refused.</summary>
    /// <exception cref="NotificationDeliveryException">The channel has failed.</exception>
    public async Task<IReadOnlyList<RefusedRecipient>> SendAsync(
        string target, NotifyConfig channel, Notice notice, CancellationToken cancel)
    {
        var own = new ChannelSecrets(target, secrets);
        switch (channel.By)
        {
            case "mail":
                return Remember(target, channel, await MailChannel.SendAsync(channel, own, notice, cancel));
            case NotifyConfig.LocalMail when LocalMail is not null:
                await LocalMail.SendAsync(notice, cancel);
                return [];
            case "webhook":
                await WebhookChannel.SendAsync(channel, own, notice, cancel);
                return [];
            case "command":
                await CommandChannel.RunAsync(channel, notice, cancel);
                return [];
            default:
                throw new NotificationDeliveryException($"unknown notification channel {channel.By}");
        }
    }

    private IReadOnlyList<RefusedRecipient> Remember(string target, NotifyConfig channel, IReadOnlyList<RefusedRecipient> refused)
    {
        foreach (var address in channel.List("to")) _rejected.TryRemove((target, address), out _);
        // If all are refused, the outbox keeps the mail and raises the alarm.
        if (refused.Count >= channel.List("to").Count()) return refused;
        foreach (var recipient in refused.Where(r => !r.IsTemporary))
            _rejected[(target, recipient.Address)] = (recipient, time.GetTimestamp());
        return refused;
    }
}
