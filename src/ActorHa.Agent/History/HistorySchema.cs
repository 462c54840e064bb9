using System.Data.Common;

namespace ActorHa.Agent.History;

/// <summary>
/// Creates the history database's tables. Akka.Persistence.Sql would create its own only when it starts, but a new database may be
/// needed while the agent runs.
/// </summary>
internal static class HistorySchema
{
    /// <summary>The plugin's tables for entries and snapshots, and our table of metadata.</summary>
    private const string Kept = """
        create table if not exists journal (
          ordering {numbered},
          created bigint not null,
          deleted boolean not null,
          persistence_id varchar(255) not null,
          sequence_number bigint not null,
          message {bytes} not null,
          manifest varchar(500),
          identifier integer,
          unique (persistence_id, sequence_number));
        create table if not exists snapshot (
          persistence_id varchar(255) not null,
          sequence_number bigint not null,
          created bigint not null,
          snapshot {bytes},
          manifest varchar(500),
          serializer_id integer,
          primary key (persistence_id, sequence_number));
        create table if not exists about (
          name varchar(40) primary key,
          value text not null);
        """;

    /// <summary>Creates the tables that are missing.</summary>
    public static void Make(HistoryDatabase database, DbConnection connection) => connection.Execute(Typed(database, Kept));

    /// <summary>All tables.</summary>
    public static IReadOnlyList<string> Tables => [HistoryTable.Name, "journal", "snapshot", "about"];

    /// <summary>Reads a value of the metadata.</summary>
    public static string? About(DbConnection connection, string name) =>
        connection.Scalar<string>("select value from about where name = @name", ("name", name));

    /// <summary>Writes a value of the metadata.</summary>
    public static void Note(DbConnection connection, string name, string value) =>
        connection.Execute(
            "insert into about (name, value) values (@name, @value) on conflict (name) do update set value = excluded.value",
            ("name", name), ("value", value));

    /// <summary>Reads an archived entry of a journal generation; null if there is none.</summary>
    public static byte[]? Entry(DbConnection connection, long generation, long index) => connection.Scalar<byte[]>(
        "select message from journal where persistence_id = @id and sequence_number = @index",
        ("id", JournalArchiveWriter.IdOf(generation)), ("index", index));

    /// <summary>Replaces the placeholders in SQL text with this database's column types.</summary>
    public static string Typed(HistoryDatabase database, string text) => text
        .Replace("{numbered}", database.IdentityType, StringComparison.Ordinal)
        .Replace("{bytes}", database.Bytes, StringComparison.Ordinal)
        .Replace("{moment}", database.TimestampType, StringComparison.Ordinal);
}
