using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Sql;

namespace ActorHa.Agent.History;

/// <summary>
/// The Akka.Persistence settings for <see cref="JournalArchiveWriter"/>. They are added at first use, because parsing them would delay the
/// agent's start by a tenth of a second.
/// </summary>
internal static class PersistenceConfig
{
    /// <summary>The plugin that stores entries. An actor must name it, because the default journal is in memory.</summary>
    public const string Journal = "akka.persistence.journal.sql";

    /// <summary>The plugin that stores snapshots.</summary>
    public const string Snapshots = "akka.persistence.snapshot-store.sql";

    /// <summary>Adds the settings to an actor system. Call it once, before the first writer starts.</summary>
    public static void Give(ActorSystem actors, HistoryDatabase database) => actors.Settings.InjectTopLevelFallback(Of(database));

    private static Config Of(HistoryDatabase database)
    {
        var to = database.ConnectionString.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal);
        var place = $$"""
            {
              connection-string = "{{to}}"
              provider-name = "{{database.Provider}}"
              # The tables are made by HistorySchema.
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
