namespace ActorHa.Agent.Notifications.Channels;

/// <summary>A channel has not accepted a notification. The message is for an administrator, and contains no secret.</summary>
public sealed class NotificationDeliveryException(string message) : Exception(message);

/// <summary>A mail server has refused one recipient.</summary>
/// <param name="Address">As it is written in the configuration.</param>
/// <param name="Answer">The server's code and text.</param>
/// <param name="IsTemporary">The code is 4xx, as for greylisting or a full mailbox.</param>
public sealed record RefusedRecipient(string Address, string Answer, bool IsTemporary)
{
    /// <summary>For a message.</summary>
    public static string Describe(IEnumerable<RefusedRecipient> refused) =>
        $"the server refused {string.Join(", ", refused.Select(r => $"{r.Address} ({r.Answer})"))}";
}
