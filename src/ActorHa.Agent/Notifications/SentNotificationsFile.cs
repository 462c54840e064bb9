using System.Text.Json;

namespace ActorHa.Agent.Notifications;

/// <summary>
/// Carries what was notified over a restart of the agent. When the members change, all agents restart at once: without it, an alarm
/// would be sent again, or its end never.
/// </summary>
public sealed class SentNotificationsFile(string stateDirectory, TimeProvider time)
{
    /// <summary>After a longer absence, the others have sent what the file does not know.</summary>
    private static readonly TimeSpan Current = TimeSpan.FromMinutes(10);

    private readonly string _path = Path.Combine(stateDirectory, "notified.json");

    /// <summary>Writes the file. If that fails, an alarm is at worst sent twice.</summary>
    public void Save(IReadOnlyList<NotifiedItem> told)
    {
        try
        {
            if (told.Count > 0) AtomicFile.Write(_path, JsonSerializer.Serialize(new Content(time.GetUtcNow(), told)), durable: false);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The disk has an alarm of its own.
        }
    }

    /// <summary>Reads and deletes the file, so that an agent that follows a crash does not read it again.</summary>
    public IReadOnlyList<NotifiedItem> Take()
    {
        try
        {
            if (!File.Exists(_path)) return [];
            var text = File.ReadAllText(_path);
            File.Delete(_path);
            var content = JsonSerializer.Deserialize<Content>(text);
            return content is { Told: { } told } && (time.GetUtcNow() - content.At).Duration() < Current ? told : [];
        }
        catch (Exception e) when (e is JsonException or IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private sealed record Content(DateTimeOffset At, IReadOnlyList<NotifiedItem>? Told);
}
