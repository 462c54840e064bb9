using ActorHa.Agent.Modules;
using ActorHa.Configuration;

namespace ActorHa.Agent.History;

/// <summary>Archives the journal in this member's history database, and answers queries from it.</summary>
public sealed class HistoryModule : IDisposable
{
    private readonly JournalArchiver _archiver;

    /// <summary>Registers the module. The database is not opened yet.</summary>
    /// <exception cref="ArgumentException">The member's settings have an invalid connection string.</exception>
    public HistoryModule(AgentContext agent)
    {
        var (settings, model, log) = (agent.Settings, agent.ReadModel, agent.Logs.CreateLogger("copy"));
        var database = Place(settings);
        var loader = new SnapshotLoader(database, model, log);
        _archiver = new JournalArchiver(
            database, settings.Cluster, agent.Actors.Actors, agent.Parts.Journal, model, new ArchiveTiming(), log);
        Status = new HistoryStatusMapper(settings.Name, () => _archiver.Standing);
        Queries = new HistoryQueryService(model, database);
        agent.OnNewHead += _ => _archiver.Wake();
        agent.Alarms.Add(() => Status.Alarms);
        var isFirstRun = true;
        agent.Jobs.Add("history", async stop =>
        {
            // The decision loop can begin from the archived state. A restarted job does not offer it again.
            var offer = isFirstRun;
            isFirstRun = false;
            if (offer && await Task.Run(loader.Read, stop) is { } archived) agent.Commands.Tell(archived);
            await _archiver.RunAsync(stop);
        });
    }

    /// <summary>What the status says about the database.</summary>
    public HistoryStatusMapper Status { get; }

    /// <summary>Answers queries.</summary>
    public HistoryQueryService Queries { get; }

    /// <inheritdoc/>
    public void Dispose() => _archiver.Dispose();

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
