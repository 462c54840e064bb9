using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Sql;

namespace ActorHa.Agent.History;

/// <summary>
/// What an actor system must be told so that the copy's actor can live in it. It is told when that is needed: to read the plugin's settings
/// costs an agent's start a tenth of a second.
/// </summary>
internal static class PersistenceConfig
{
    /// <summary>The plugin that keeps entries. Named by who uses it: the system's own choice is a journal in memory.</summary>
    public const string Journal = "akka.persistence.journal.sql";

    /// <summary>The plugin that keeps states.</summary>
    public const string Snapshots = "akka.persistence.snapshot-store.sql";

    /// <summary>Tells it, once and before the first copy is opened there.</summary>
    public static void Give(ActorSystem actors, HistoryDatabase database) => actors.Settings.InjectTopLevelFallback(Of(database));

    private static Config Of(HistoryDatabase database)
    {
        var to = database.ConnectionString.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal);
        var place = $$"""
            {
              connection-string = "{{to}}"
              provider-name = "{{database.Provider}}"
              # The tables are made by CopyTables.
              auto-initialize = off
              default.journal.use-writer-uuid-column = off
              # One writer. A batch as one text would be twice as large as the batch itself.
              parallelism = 1
              # On a busy machine, loading the plugin alone can take longer than the usual 30 s.
              recovery-event-timeout = 3m
              prefer-parameters-on-multirow-insert = on
            }
            """;
        return ConfigurationFactory.ParseString($"{Journal} {place}\n{Snapshots} {place}")
            .WithFallback(SqlPersistence.DefaultConfiguration);
    }
}
