using System.Runtime.CompilerServices;
using ActorHa.Agent.Api;
using ActorHa.Agent.Modules;
using ActorHa.Configuration;

namespace ActorHa.Agent.History;

/// <summary>Archives the journal in this member's history database, and answers queries from it.</summary>
public sealed class HistoryModule : IDisposable
{
    private JournalArchiver? _archiver;

    /// <summary>Registers the module. The database is not opened yet; with <c>member.copy.enabled = no</c> there is none.</summary>
    /// <exception cref="ArgumentException">The member's settings have an invalid connection string.</exception>
    public HistoryModule(AgentContext agent)
    {
        Status = new HistoryStatusMapper(agent.Settings.Name, () => _archiver?.Status ?? new JournalArchiveStatus(0, null));
        var (model, hasDatabase) = (agent.ReadModel, agent.Settings.Copy.Enabled);
        Queries = new HistoryQueryService(model, hasDatabase ? Archive(agent) : null);
        Forwarder = new HistoryForwarder(q => HistoryRoute.Answer(q, Queries, model), () => model.Now) { HasDatabase = hasDatabase };
        agent.ClusterServices.Add(Forwarder);
    }

    /// <summary>Exchanges queries with the other members.</summary>
    public HistoryForwarder Forwarder { get; }

    /// <summary>Reports the history database's status.</summary>
    public HistoryStatusMapper Status { get; }

    /// <summary>Answers queries.</summary>
    public HistoryQueryService Queries { get; }

    /// <inheritdoc/>
    public void Dispose() => _archiver?.Dispose();

    // Not inlined, so that a member without a database does not load its assemblies.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private HistoryDatabase Archive(AgentContext agent)
    {
        var (settings, model, log) = (agent.Settings, agent.ReadModel, agent.Logs.CreateLogger("copy"));
        var database = Place(settings);
        var loader = new StateSnapshotLoader(database, model, log);
        var archiver = _archiver = new JournalArchiver(
            database, settings.Cluster, agent.Actors.Actors, agent.Parts.Journal, model, new JournalArchiveTiming(), log)
        {
            OnArchived = position => agent.Commands.Tell(new Core.HistoryArchived(position)),
        };
        agent.OnNewHead += _ => archiver.Wake();
        agent.Alarms.Add(() => Status.Alarms);
        var isFirstRun = true;
        agent.Jobs.Add("history", async stop =>
        {
            // The decision loop can begin from the archived state. A restarted job does not offer it again.
            var offer = isFirstRun;
            isFirstRun = false;
            if (offer && await Task.Run(loader.Read, stop) is { } archived) agent.Commands.Tell(archived);
            await archiver.RunAsync(stop);
        });
        return database;
    }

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
