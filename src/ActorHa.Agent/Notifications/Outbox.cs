using System.Text.Json;
using ActorHa.Core;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Notifications;

/// <summary>A notice that one target has not taken yet.</summary>
/// <param name="Target">Name in <c>cluster.notify</c>.</param>
/// <param name="Notice">The notice.</param>
public sealed record QueuedNotification(string Target, Notice Notice);

/// <summary>Sends a notice; throws with the reason where it was not taken.</summary>
public delegate Task SendNotification(string target, NotifyConfig way, Notice notice, CancellationToken cancel);

/// <summary>
/// What is to be sent, until it is taken: on the disk, for the mail server may be the very VM that is being recovered, and this agent may
/// be restarted meanwhile. Each target has its own queue in order; one that does not answer holds no other up.
/// </summary>
public sealed class Outbox
{
    private const int MostLetters = 1000;
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(5), LongestPause = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(30);
    private readonly string _path;
    private readonly SendNotification _send;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly Lock _door = new();
    private readonly List<QueuedNotification> _letters = [];
    private readonly Dictionary<string, Refusal> _refusing = [];
    private readonly HashSet<string> _busy = [];

    /// <param name="stateDirectory">Where it is kept.</param>
    /// <param name="send">Sends one.</param>
    /// <param name="time">The clock.</param>
    /// <param name="log">The log.</param>
    public Outbox(string stateDirectory, SendNotification send, TimeProvider time, ILogger log)
    {
        (_path, _send, _time, _log) = (Path.Combine(stateDirectory, "notices.json"), send, time, log);
        try
        {
            if (File.Exists(_path)) _letters.AddRange(JsonSerializer.Deserialize<List<QueuedNotification>>(File.ReadAllText(_path)) ?? []);
        }
        catch (Exception e) when (e is JsonException or IOException or UnauthorizedAccessException)
        {
            OutboxLog.Lost(log, _path, e.Message);
        }
    }

    /// <summary>Who takes nothing, since when, and why. For people: that nobody can be told is itself an alarm.</summary>
    public IReadOnlyList<(string Target, TimeSpan For, string Why)> Refusing
    {
        get
        {
            lock (_door) return [.. _refusing.Select(r => (r.Key, _time.GetElapsedTime(r.Value.Since), r.Value.Why))];
        }
    }

    /// <summary>How many wait.</summary>
    public int Waiting
    {
        get
        {
            lock (_door) return _letters.Count;
        }
    }

    /// <summary>Puts notices in for every target. Beyond a thousand the oldest goes: who was away for so long reads the history.</summary>
    public void Put(IEnumerable<Notice> notices, IEnumerable<string> targets)
    {
        lock (_door)
        {
            foreach (var notice in notices) _letters.AddRange(targets.Select(t => new QueuedNotification(t, notice)));
            if (_letters.Count > MostLetters) _letters.RemoveRange(0, _letters.Count - MostLetters);
            Keep();
        }
    }

    /// <summary>Sends what is due. Returns when every target that was asked has answered, or had its time.</summary>
    /// <param name="ways">The targets as configured now; letters to others are thrown away.</param>
    /// <param name="cancel">Ends it; nothing is lost.</param>
    public Task SendAsync(IReadOnlyDictionary<string, NotifyConfig> ways, CancellationToken cancel)
    {
        string[] due;
        lock (_door)
        {
            if (_letters.RemoveAll(l => !ways.ContainsKey(l.Target)) > 0) Keep();
            foreach (var gone in _refusing.Keys.Where(t => !ways.ContainsKey(t)).ToList()) _refusing.Remove(gone);
            due = [.. _letters.Select(l => l.Target).Distinct().Where(t => !_busy.Contains(t) && IsDue(t))];
            _busy.UnionWith(due);
        }
        return Task.WhenAll(due.Select(target => SendToAsync(target, ways[target], cancel)));
    }

    private bool IsDue(string target) => !_refusing.TryGetValue(target, out var r) || _time.GetElapsedTime(r.Last) >= r.Pause;

    private async Task SendToAsync(string target, NotifyConfig way, CancellationToken cancel)
    {
        try
        {
            while (Next(target) is { } message)
            {
                using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
                limit.CancelAfter(TimeLimit);
                await _send(target, way, message.Notice, limit.Token);
                Taken(message);
            }
        }
        catch (Exception e)
        {
            var why = e is OperationCanceledException ? $"no answer within {TimeLimit.TotalSeconds:0} s" : e.Message;
            if (!cancel.IsCancellationRequested) Refused(target, why);
        }
        finally
        {
            lock (_door) _busy.Remove(target);
        }
    }

    private QueuedNotification? Next(string target)
    {
        lock (_door) return _letters.Find(l => l.Target == target);
    }

    private void Taken(QueuedNotification message)
    {
        lock (_door)
        {
            _letters.Remove(message);
            _refusing.Remove(message.Target);
            Keep();
        }
        OutboxLog.Sent(_log, message.Target, message.Notice.Title);
    }

    private void Refused(string target, string why)
    {
        var now = _time.GetTimestamp();
        lock (_door)
        {
            var before = _refusing.GetValueOrDefault(target);
            var pause = before is null ? FirstPause : before.Pause * 2;
            _refusing[target] = new Refusal(before?.Since ?? now, now, pause < LongestPause ? pause : LongestPause, why);
            if (before?.Why == why) return;
        }
        OutboxLog.Refused(_log, target, why);
    }

    private void Keep()
    {
        try
        {
            AtomicFile.Write(_path, JsonSerializer.Serialize(_letters), durable: false);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // In memory it still is; that the disk takes nothing another alarm says.
            OutboxLog.Lost(_log, _path, e.Message);
        }
    }

    private sealed record Refusal(long Since, long Last, TimeSpan Pause, string Why);
}

internal static partial class OutboxLog
{
    [LoggerMessage(600, LogLevel.Information, "{Target} was notified: {Title}")]
    public static partial void Sent(ILogger log, string target, string title);

    [LoggerMessage(601, LogLevel.Warning, "notification to {Target} failed: {Why}")]
    public static partial void Refused(ILogger log, string target, string why);

    [LoggerMessage(602, LogLevel.Warning, "{Path}: queued notifications cannot be saved: {Why}")]
    public static partial void Lost(ILogger log, string path, string why);
}
