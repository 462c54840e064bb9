using System.Data.Common;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.History;

/// <summary>
/// Copies every entry that the decision loop has read into the history database, and periodically the state. It reads the journal itself,
/// so nothing waits or is buffered for it, and it catches up after a full disk, a database outage or a first start. It decides nothing.
/// </summary>
/// <param name="database">The history database.</param>
/// <param name="cluster">The cluster's name. A database of another cluster is set aside.</param>
/// <param name="actors">The actor system for the writer.</param>
/// <param name="journal">Where entries are read.</param>
/// <param name="readModel">Says how far the decision loop has read.</param>
/// <param name="timing">The delays and timeouts.</param>
/// <param name="log">The log.</param>
public sealed class JournalArchiver(
    HistoryDatabase database,
    string cluster,
    ActorSystem actors,
    IJournalStore journal,
    ClusterReadModel readModel,
    JournalArchiveTiming timing,
    ILogger log)
    : IDisposable
{
    private const string ClusterNote = "cluster";
    private const int MaxWaits = 5;
    private readonly Lock _waking = new();
    private readonly SemaphoreSlim _woken = new(0, 1);
    private readonly HistoryTable _history = new(database);
    private JournalFollower? _follower;
    private bool _check = true;
    private bool _isPluginConfigured;

    /// <summary>The archiver's progress and last fault.</summary>
    public JournalArchiveStatus Status { get; private set; } = new(0, null);

    /// <summary>Told the position up to which the database holds the journal; 0 while that is not known.</summary>
    public Action<long> OnArchived { get; init; } = _ => { };

    /// <summary>Signals new entries, without waiting for the database.</summary>
    public void Wake()
    {
        // The decision loop and the archiver itself both call this, and a second release would throw.
        lock (_waking)
        {
            if (_woken.CurrentCount == 0) _woken.Release();
        }
    }

    /// <summary>Runs until cancelled. Every failure is reported and retried.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            await Task.Delay(timing.StartDelay, cancel);
            var pause = timing.RetryFirst;
            while (true)
            {
                var before = Status.Index;
                await TryAsync(cancel);
                pause = Status.Index > before ? timing.RetryFirst : Longer(pause);
                await Task.Delay(pause, cancel);
            }
        }
        catch (Exception) when (cancel.IsCancellationRequested)
        {
            // The agent stops, whatever was failing at that moment.
        }
    }

    /// <summary>Doubles a pause up to its maximum, because a database may be down for weeks.</summary>
    private TimeSpan Longer(TimeSpan pause) => pause * 2 < timing.MaxRetryPause ? pause * 2 : timing.MaxRetryPause;

    /// <inheritdoc/>
    public void Dispose() => _woken.Dispose();

    private async Task TryAsync(CancellationToken cancel)
    {
        try
        {
            await KeepAsync(cancel);
        }
        catch (Exception e) when (!cancel.IsCancellationRequested)
        {
            // Any failure of the database only delays the archive.
            if (Status.Fault is null) HistoryLog.Fails(log, database.Name, e.Message);
            Status = Status with { Fault = e.Message };
            OnArchived(0);
            _check = database.IsDamage(e);
        }
    }

    /// <summary>Archives until something fails, or the database is deleted.</summary>
    private async Task KeepAsync(CancellationToken cancel)
    {
        if (database.Prepare(_check) is { } damage) HistoryLog.BeginsAnew(log, database.Name, damage);
        _check = false;
        using var connection = database.Open();
        Make(connection);
        try
        {
            while (!database.IsGone)
            {
                if (readModel.Now is { ReadOnly: null, Head.Index: > 0 } to) await FollowAsync(connection, to, cancel);
                await _woken.WaitAsync(timing.PollInterval, cancel);
                await WaitForCalmAsync(cancel);
            }

            HistoryLog.BeginsAnew(log, database.Name, "its file was deleted");
            NoteArchived(JournalHead.Empty);
        }
        finally
        {
            await CloseAsync();
        }
    }

    /// <summary>A failover or a migration comes first: the database would take the processor and the disk while a guest is down.</summary>
    private async Task WaitForCalmAsync(CancellationToken cancel)
    {
        await Task.Delay(timing.ArchiveDelay, cancel);
        for (var waits = 0; waits < MaxWaits && readModel.Now is { State: var state } && IsBusy(state); waits++)
            await Task.Delay(timing.ArchiveDelay, cancel);
    }

    private static bool IsBusy(ClusterState s) =>
        s.Hosts.Values.Any(host => host.IsClosed) || s.Vms.Values.Any(vm => vm.Operation is { IsMigration: true });

    private async Task FollowAsync(DbConnection connection, DecisionSnapshot to, CancellationToken cancel)
    {
        try
        {
            if (_follower?.Generation != to.Head.Lineage)
            {
                // The archived entries of the previous generation are kept.
                await CloseAsync();
                if (!_isPluginConfigured) PersistenceConfig.Give(actors, database);
                _isPluginConfigured = true;
                var archive = await JournalArchiveWriterClient.OpenAsync(actors, connection, to.Head.Lineage, cancel);
                _follower = new(archive, _history, connection, journal, timing, log);
            }
            if (!await _follower.FollowAsync(to, index => NoteArchived(to.Head with { Index = index }), cancel))
            {
                await CloseAsync();
                Wake();
            }

            if (Status.Fault is not null) HistoryLog.Works(log, database.Name);
            Status = Status with { Fault = null };
        }
        catch (JournalMismatchException e)
        {
            await CloseAsync();
            SetAside(connection, e.Message);
            Wake();
        }
        catch (JournalUnavailableException)
        {
            // Other alarms report an unavailable journal, and the database is not at fault.
            await Task.Delay(timing.RetryFirst, cancel);
            Wake();
        }
    }

    private void NoteArchived(JournalHead head)
    {
        Status = Status with { Index = head.Index };
        OnArchived(head.Position);
    }

    private void Make(DbConnection connection)
    {
        HistorySchema.Make(database, connection);
        if (HistorySchema.About(connection, ClusterNote) is { } other && other != cluster)
            SetAside(connection, $"it belongs to cluster {other}");
        HistorySchema.Note(connection, ClusterNote, cluster);
        _history.Make(connection);
    }

    private void SetAside(DbConnection connection, string why)
    {
        NoteArchived(JournalHead.Empty);
        var place = database.SetAside(connection);
        HistoryLog.BeginsAnew(log, database.Name, $"{why}; the earlier history is kept in {place}");
        Make(connection);
    }

    private async Task CloseAsync()
    {
        if (_follower is { } follower) await follower.DisposeAsync();
        _follower = null;
    }
}

/// <summary>The progress of a <see cref="JournalArchiver"/>.</summary>
/// <param name="Index">The newest archived entry, as far as this agent knows.</param>
/// <param name="Fault">Why archiving fails; null while it works.</param>
public sealed record JournalArchiveStatus(long Index, string? Fault);

/// <summary>The delays of a <see cref="JournalArchiver"/>, which let all other work go first.</summary>
public sealed record JournalArchiveTiming
{
    /// <summary>The delay after the agent's start.</summary>
    public TimeSpan StartDelay { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The delay between a new entry and its archiving.</summary>
    public TimeSpan ArchiveDelay { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The polling interval while no new entries are signalled.</summary>
    public TimeSpan PollInterval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>First pause after a fault; doubles.</summary>
    public TimeSpan RetryFirst { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Longest pause after a fault.</summary>
    public TimeSpan MaxRetryPause { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The timeout of one read of the journal.</summary>
    public TimeSpan TimeLimit { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The number of entries between two snapshots, which limits what a starting agent must replay.</summary>
    public int StateEvery { get; init; } = 1000;
}

internal static partial class HistoryLog
{
    [LoggerMessage(600, LogLevel.Warning, "the history cannot be written to {Place}: {Why}; retrying")]
    public static partial void Fails(ILogger log, string place, string why);

    [LoggerMessage(601, LogLevel.Information, "the history is being written to {Place} again")]
    public static partial void Works(ILogger log, string place);

    [LoggerMessage(603, LogLevel.Information, "no usable snapshot in {Place}: {Why}")]
    public static partial void NoStart(ILogger log, string place, string why);

    [LoggerMessage(604, LogLevel.Information, "the history database holds the state after entry {Index}")]
    public static partial void Holds(ILogger log, long index);

    [LoggerMessage(602, LogLevel.Warning, "the history database in {Place} begins anew: {Why}")]
    public static partial void BeginsAnew(ILogger log, string place, string why);
}
