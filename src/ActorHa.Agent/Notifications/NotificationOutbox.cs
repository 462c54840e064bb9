using System.Text.Json;
using ActorHa.Agent.Notifications.Channels;
using ActorHa.Core;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Notifications;

/// <summary>Sends a notification, and returns the recipients that were refused. Throws with the reason if the channel fails.</summary>
public delegate Task<IReadOnlyList<RefusedRecipient>> SendNotification(
    string target, NotifyConfig channel, Notice notice, CancellationToken cancel);

/// <summary>
/// Keeps notifications on disk until they are accepted: the mail server may be the VM that is failing over, and this agent may be
/// restarted meanwhile. Each channel has its own queue, and so has a recipient that is refused temporarily, so none delays another.
/// </summary>
public sealed class NotificationOutbox
{
    private const int MaxQueued = 1000;
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(5), MaxPause = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(30);
    private readonly string _path;
    private readonly SendNotification _send;
    private readonly TimeProvider _time;
    private readonly long _began;
    private readonly ILogger _log;
    private readonly Lock _lock = new();
    private readonly List<QueuedNotification> _queued = [];
    private readonly Dictionary<Destination, Attempts> _attempts = [];

    /// <param name="stateDirectory">The folder of the outbox's file.</param>
    /// <param name="send">Sends one notification.</param>
    /// <param name="time">The clock.</param>
    /// <param name="log">The log.</param>
    public NotificationOutbox(string stateDirectory, SendNotification send, TimeProvider time, ILogger log)
    {
        (_path, _send, _time, _log) = (Path.Combine(stateDirectory, "notices.json"), send, time, log);
        _began = time.GetTimestamp();
        try
        {
            if (File.Exists(_path)) _queued.AddRange(JsonSerializer.Deserialize<List<QueuedNotification>>(File.ReadAllText(_path)) ?? []);
        }
        catch (Exception e) when (e is JsonException or IOException or UnauthorizedAccessException)
        {
            OutboxLog.Lost(log, _path, e.Message);
        }
    }

    /// <summary>The channels and recipients that accept nothing, for how long, and why.</summary>
    public IReadOnlyList<(string Target, TimeSpan For, string Why)> Refusing
    {
        get
        {
            lock (_lock)
                return [.. from a in _attempts let f = a.Value.Failure where f is not null select ($"{a.Key}", Now - f.Since, f.Why)];
        }
    }

    /// <summary>The queued notifications, oldest first.</summary>
    public IReadOnlyList<QueuedNotification> Queued
    {
        get
        {
            lock (_lock) return [.. _queued];
        }
    }

    /// <summary>The number of queued notifications.</summary>
    public int Waiting => Queued.Count;

    private TimeSpan Now => _time.GetElapsedTime(_began);

    /// <summary>Queues notifications for every channel.</summary>
    public void Put(IEnumerable<Notice> notices, IEnumerable<string> targets) =>
        Put([.. notices.SelectMany(notice => targets.Select(target => new QueuedNotification(target, notice)))]);

    /// <summary>Queues those that are not here yet, in the order of their times. Beyond a thousand, the oldest are dropped.</summary>
    public void Put(IReadOnlyList<QueuedNotification> added)
    {
        if (added.Count == 0) return;
        lock (_lock)
        {
            var all = _queued.Concat(added).DistinctBy(q => q.Key()).OrderBy(q => q.Notice.At).TakeLast(MaxQueued).ToList();
            _queued.Clear();
            _queued.AddRange(all);
            Save();
        }
    }

    /// <summary>Drops the notifications with these keys.</summary>
    public void Drop(IReadOnlyCollection<string> keys)
    {
        lock (_lock)
            if (_queued.RemoveAll(queued => keys.Contains(queued.Key())) > 0) Save();
    }

    /// <summary>Sends what is due. Returns when every channel that was tried has answered or timed out.</summary>
    /// <param name="channels">The channels as configured now; what is queued for others is dropped.</param>
    /// <param name="cancel">Ends it; nothing is lost.</param>
    public Task SendAsync(IReadOnlyDictionary<string, NotifyConfig> channels, CancellationToken cancel)
    {
        var due = new List<(Destination To, Attempts Attempts)>();
        lock (_lock)
        {
            if (_queued.RemoveAll(queued => !Destination.Of(queued).IsIn(channels)) > 0) Save();
            foreach (var gone in _attempts.Keys.Where(to => !to.IsIn(channels)).ToList()) _attempts.Remove(gone);
            foreach (var to in _queued.Select(Destination.Of).Distinct())
            {
                if (!_attempts.TryGetValue(to, out var attempts)) _attempts[to] = attempts = new Attempts();
                if (attempts.IsBusy || Now < attempts.Failure?.RetryAt) continue;
                attempts.IsBusy = true;
                due.Add((to, attempts));
            }
            // A queue may have been emptied by Drop or by the limit.
            foreach (var (to, attempts) in _attempts)
                if (!_queued.Exists(queued => Destination.Of(queued) == to)) attempts.Failure = null;
        }
        return Task.WhenAll(due.Select(one => SendToAsync(one.To, one.Attempts, channels[one.To.Target], cancel)));
    }

    private async Task SendToAsync(Destination to, Attempts attempts, NotifyConfig channel, CancellationToken cancel)
    {
        try
        {
            while (Next(to, attempts, Audiences.Of(channel)) is { Count: > 0 } batch)
            {
                var notice = NotificationRateLimiter.Summarise([.. batch.Select(queued => queued.Notice)]);
                using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
                limit.CancelAfter(TimeLimit);
                var refused = await _send(to.Target, to.Narrow(channel), notice, limit.Token);
                if (to.MustRetry(channel, refused)) throw new NotificationDeliveryException(RefusedRecipient.Describe(refused));
                Accepted(attempts, batch, refused);
                if (refused.Count > 0) OutboxLog.Refused(_log, to.Target, RefusedRecipient.Describe(refused));
                var title = NotificationText.Title(notice);
                if (to.Recipient is null || refused.Count == 0) OutboxLog.Sent(_log, to.Target, title);
            }
        }
        catch (Exception e)
        {
            var why = e is OperationCanceledException ? $"no answer within {TimeLimit.TotalSeconds:0} s" : e.Message;
            if (!cancel.IsCancellationRequested) Failed(to, attempts, why);
        }
        finally
        {
            lock (_lock) attempts.IsBusy = false;
        }
    }

    /// <summary>The scheduler has limited what people get, so none of that waits here.</summary>
    private IReadOnlyList<QueuedNotification> Next(Destination to, Attempts attempts, Audience audience)
    {
        lock (_lock)
        {
            var waiting = _queued.FindAll(queued => Destination.Of(queued) == to);
            return audience == Audience.People ? NotificationRateLimiter.AtOnce(waiting) : attempts.Storm.Next(waiting, Now);
        }
    }

    private void Accepted(Attempts attempts, IReadOnlyList<QueuedNotification> batch, IReadOnlyList<RefusedRecipient> refused)
    {
        var later = refused.Where(r => r.IsTemporary).SelectMany(r => batch.Select(queued => queued with { Recipient = r.Address }));
        lock (_lock)
        {
            attempts.Failure = null;
            attempts.Storm.Sent(batch, Now);
            Put([.. later]);
            Drop(batch.Select(queued => queued.Key()).ToHashSet());
        }
    }

    private void Failed(Destination to, Attempts attempts, string why)
    {
        lock (_lock)
        {
            var before = attempts.Failure;
            var doubled = before is null ? FirstPause : before.Pause * 2;
            var pause = doubled < MaxPause ? doubled : MaxPause;
            attempts.Failure = new Failure(before?.Since ?? Now, Now + pause, pause, why);
            if (before?.Why == why) return;
        }
        OutboxLog.Refused(_log, $"{to}", why);
    }

    private void Save()
    {
        try
        {
            // Durable: after a blackout, no other member has a copy.
            AtomicFile.Write(_path, JsonSerializer.Serialize(_queued), durable: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The queue is still in memory, and the disk has an alarm of its own.
            OutboxLog.Lost(_log, _path, e.Message);
        }
    }

    /// <summary>A channel, or one of its recipients.</summary>
    private sealed record Destination(string Target, string? Recipient)
    {
        public static Destination Of(QueuedNotification queued) => new(queued.Target, queued.Recipient);

        public bool IsIn(IReadOnlyDictionary<string, NotifyConfig> channels) =>
            channels.TryGetValue(Target, out var channel) && (Recipient is null || channel.List("to").Contains(Recipient));

        public NotifyConfig Narrow(NotifyConfig channel) =>
            Recipient is null ? channel : channel with { Options = channel.Options.SetItem("to.0", Recipient).Remove("to.1") };

        /// <summary>A server that refuses every recipient most likely refuses to relay, which an administrator can fix.</summary>
        public bool MustRetry(NotifyConfig channel, IReadOnlyList<RefusedRecipient> refused) => Recipient is null
            ? refused.Count > 0 && refused.Count >= channel.List("to").Count()
            : refused.Any(r => r.IsTemporary);

        public override string ToString() => Recipient is null ? Target : $"{Target} ({Recipient})";
    }

    private sealed class Attempts
    {
        public NotificationRateLimiter Storm { get; } = new();

        public Failure? Failure { get; set; }

        public bool IsBusy { get; set; }
    }

    private sealed record Failure(TimeSpan Since, TimeSpan RetryAt, TimeSpan Pause, string Why);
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
