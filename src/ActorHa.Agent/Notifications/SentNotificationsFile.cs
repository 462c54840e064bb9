using System.Text.Json;

namespace ActorHa.Agent.Notifications;

/// <summary>
/// Carries what was notified over a restart or a crash of the agent. A new agent that reaches no other would otherwise send each alarm
/// again, or its end never.
/// </summary>
public sealed class SentNotificationsFile(string stateDirectory, TimeProvider time)
{
    /// <summary>After a longer absence, the others have sent what the file does not know.</summary>
    private static readonly TimeSpan Current = TimeSpan.FromMinutes(10);

    /// <summary>A file whose items are the same gets a new time this often.</summary>
    private static readonly TimeSpan RenewEvery = TimeSpan.FromMinutes(2);

    private readonly string _path = Path.Combine(stateDirectory, "notified.json");
    private readonly Lock _lock = new();
    private (string? Items, long At) _saved;

    /// <summary>Writes the file if it is out of date. If that fails, an alarm is at worst sent twice.</summary>
    public void Save(IReadOnlyList<NotifiedItem> told)
    {
        var items = JsonSerializer.Serialize(told);
        lock (_lock)
        {
            if (items == _saved.Items && (told.Count == 0 || time.GetElapsedTime(_saved.At) < RenewEvery)) return;
            try
            {
                AtomicFile.Write(_path, JsonSerializer.Serialize(new Content(time.GetUtcNow(), told)), durable: false);
                _saved = (items, time.GetTimestamp());
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // The disk has an alarm of its own.
            }
        }
    }

    /// <summary>What the previous agent knew, unless that is too long ago.</summary>
    public IReadOnlyList<NotifiedItem> Read()
    {
        try
        {
            if (!File.Exists(_path)) return [];
            var content = JsonSerializer.Deserialize<Content>(File.ReadAllText(_path));
            return content is { Told: { } told } && (time.GetUtcNow() - content.At).Duration() < Current ? told : [];
        }
        catch (Exception e) when (e is JsonException or IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private sealed record Content(DateTimeOffset At, IReadOnlyList<NotifiedItem>? Told);
}
