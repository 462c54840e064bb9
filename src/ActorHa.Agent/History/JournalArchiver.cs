using System.Data.Common;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.History;

/// <summary>
/// Follows the mind through the journal, some steps behind, and keeps what it has read: every entry, and now and then the state. It reads
/// the entries itself, so nothing waits for it, nothing is held in memory for it, and what it missed it finds: after a full disk, an
/// absent database, an agent's first start. It decides nothing.
/// </summary>
/// <param name="database">Where it is kept.</param>
/// <param name="cluster">The member's cluster: a copy of another is thrown away.</param>
/// <param name="actors">The system that its actor lives in.</param>
/// <param name="journal">Where entries are read.</param>
/// <param name="readModel">How far the mind is.</param>
/// <param name="pace">When it works.</param>
/// <param name="log">Where it says what it does.</param>
public sealed class JournalArchiver(
    HistoryDatabase database,
    string cluster,
    ActorSystem actors,
    IJournalStore journal,
    ClusterReadModel readModel,
    ArchiveTiming pace,
    ILogger log)
    : IDisposable
{
    private const string ClusterNote = "cluster";
    private const int MostWaits = 5;
    private readonly SemaphoreSlim _woken = new(0, 1);
    private readonly HistoryTable _history = new(database);
    private JournalFollower? _follower;
    private bool _check = true;
    private bool _told;

    /// <summary>How it stands, for the status page.</summary>
    public ArchiveStatus Standing { get; private set; } = new(0, null);

    /// <summary>Told the position up to which the database holds the journal; 0 while that is not known.</summary>
    public Action<long> OnArchived { get; init; } = _ => { };

    /// <summary>The mind has read more. Called by it alone; returns at once.</summary>
    public void Wake()
    {
        if (_woken.CurrentCount == 0) _woken.Release();
    }

    /// <summary>Runs until cancelled. Whatever is wrong is said, and tried again.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            await Task.Delay(pace.Settle, cancel);
            var pause = pace.RetryFirst;
            while (true)
            {
                var before = Standing.Index;
                await TryAsync(cancel);
                pause = Standing.Index > before ? pace.RetryFirst : Longer(pause);
                await Task.Delay(pause, cancel);
            }
        }
        catch (Exception) when (cancel.IsCancellationRequested)
        {
            // The agent stops, whatever was failing at that moment.
        }
    }

    /// <summary>Twice as long, and no longer than the longest: a database may be away for weeks.</summary>
    private TimeSpan Longer(TimeSpan pause) => pause * 2 < pace.RetryMost ? pause * 2 : pace.RetryMost;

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
            // A database may fail in any way: it costs the copy a pause, and nobody else anything.
            if (Standing.Fault is null) HistoryLog.Fails(log, database.Name, e.Message);
            Standing = Standing with { Fault = e.Message };
            OnArchived(0);
            _check = database.IsDamage(e);
        }
    }

    /// <summary>Until something fails, or the database is deleted.</summary>
    private async Task KeepAsync(CancellationToken cancel)
    {
        if (database.Prepare(_check) is { } damage) HistoryLog.ThrownAway(log, database.Name, damage);
        _check = false;
        using var connection = database.Open();
        Make(connection);
        try
        {
            while (!database.IsGone)
            {
                if (readModel.Now is { ReadOnly: null, Head.Index: > 0 } to) await FollowAsync(connection, to, cancel);
                await _woken.WaitAsync(pace.Look, cancel);
                await WaitForCalmAsync(cancel);
            }

            HistoryLog.ThrownAway(log, database.Name, "its file was deleted");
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
        await Task.Delay(pace.Calm, cancel);
        for (var waits = 0; waits < MostWaits && readModel.Now is { State: var state } && IsBusy(state); waits++)
            await Task.Delay(pace.Calm, cancel);
    }

    private static bool IsBusy(ClusterState s) =>
        s.Hosts.Values.Any(host => host.IsClosed) || s.Vms.Values.Any(vm => vm.Operation is { IsMigration: true });

    private async Task FollowAsync(DbConnection connection, Snapshot to, CancellationToken cancel)
    {
        try
        {
            if (_follower?.Line != to.Head.Lineage)
            {
                // What was copied of a line that was given up stays: it happened.
                await CloseAsync();
                if (!_told) PersistenceConfig.Give(actors, database);
                _told = true;
                var copy = await ArchiveStream.OpenAsync(actors, connection, to.Head.Lineage, cancel);
                _follower = new(copy, _history, connection, journal, pace, log);
            }
            if (!await _follower.FollowAsync(to, index => NoteArchived(to.Head with { Index = index }), cancel))
            {
                await CloseAsync();
                Wake();
            }

            if (Standing.Fault is not null) HistoryLog.Works(log, database.Name);
            Standing = Standing with { Fault = null };
        }
        catch (OtherJournalException e)
        {
            await CloseAsync();
            ThrowAway(connection, e.Message);
            Wake();
        }
        catch (JournalUnavailableException)
        {
            // That is said elsewhere, and louder; the copy is well.
            await Task.Delay(pace.RetryFirst, cancel);
            Wake();
        }
    }

    private void NoteArchived(JournalHead head)
    {
        Standing = Standing with { Index = head.Index };
        OnArchived(head.Position);
    }

    private void Make(DbConnection connection)
    {
        HistorySchema.Make(database, connection);
        if (HistorySchema.About(connection, ClusterNote) is { } other && other != cluster)
            ThrowAway(connection, $"it belongs to cluster {other}");
        HistorySchema.Note(connection, ClusterNote, cluster);
        _history.Make(connection);
    }

    private void ThrowAway(DbConnection connection, string why)
    {
        HistoryLog.ThrownAway(log, database.Name, why);
        NoteArchived(JournalHead.Empty);
        HistorySchema.Drop(connection);
        Make(connection);
    }

    private async Task CloseAsync()
    {
        if (_follower is { } follower) await follower.DisposeAsync();
        _follower = null;
    }
}

/// <summary>How a copy stands.</summary>
/// <param name="Index">The newest entry that it holds, as far as this agent knows.</param>
/// <param name="Fault">Why it does not go on; null while it does.</param>
public sealed record ArchiveStatus(long Index, string? Fault);

/// <summary>When a copy works: it has time, everything else comes first.</summary>
public sealed record ArchiveTiming
{
    /// <summary>Nothing is done for so long after the agent's start.</summary>
    public TimeSpan Settle { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>From news to the copy of it.</summary>
    public TimeSpan Calm { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>It looks so often without having heard of news.</summary>
    public TimeSpan Look { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>First pause after a fault; doubles.</summary>
    public TimeSpan RetryFirst { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Longest pause after a fault.</summary>
    public TimeSpan RetryMost { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Patience with one reading of the journal.</summary>
    public TimeSpan TimeLimit { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Entries after which the state is kept anew: as many are read at most by who begins from it.</summary>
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

    [LoggerMessage(602, LogLevel.Warning, "the history database in {Place} is discarded and rebuilt: {Why}")]
    public static partial void ThrownAway(ILogger log, string place, string why);
}
