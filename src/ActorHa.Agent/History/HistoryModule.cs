using ActorHa.Agent.Quorum;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.History;

/// <summary>A member's copy of the journal, put together.</summary>
public sealed class HistoryModule : IDisposable
{
    private readonly SnapshotLoader _start;

    /// <summary>Puts it together; nothing is opened yet.</summary>
    /// <exception cref="ArgumentException">The member's settings name a database that cannot be one.</exception>
    public HistoryModule(MemberSettings settings, ActorSystem actors, IJournalStore journal, ClusterReadModel readModel, ILoggerFactory logs)
    {
        var log = logs.CreateLogger("copy");
        Database = Place(settings);
        _start = new SnapshotLoader(Database, readModel, log);
        Journal = new JournalArchiver(Database, settings.Cluster, actors, journal, readModel, new ArchiveTiming(), log);
        Words = new HistoryStatusMapper(settings.Name, () => Journal.Standing);
    }

    /// <summary>Where it lies.</summary>
    public HistoryDatabase Database { get; }

    /// <summary>What keeps it.</summary>
    public JournalArchiver Journal { get; }

    /// <summary>What there is to say of it.</summary>
    public HistoryStatusMapper Words { get; }

    /// <summary>Says where the mind may begin, then follows it until cancelled.</summary>
    public async Task RunAsync(Action<StateCopied> begin, CancellationToken cancel)
    {
        if (await Task.Run(_start.Read, cancel) is { } copied) begin(copied);
        await Journal.RunAsync(cancel);
    }

    /// <inheritdoc/>
    public void Dispose() => Journal.Dispose();

    private static HistoryDatabase Place(MemberSettings settings)
    {
        if (settings.Copy.PostgreSql is not { } to) return new SqliteHistory(settings.StateDir);
        try
        {
            return new PostgresHistory(to, settings.Copy.Password?.RevealText(), settings.Cluster, settings.Name);
        }
        catch (ArgumentException e)
        {
            throw new ArgumentException($"member.copy.postgresql: {e.Message}", e);
        }
    }
}
