using System.Data.Common;

namespace ActorHa.Agent.History;

/// <summary>
/// The tables of a copy. Those of Akka.Persistence.Sql are made here and not by the plugin, which does it only as it starts: a copy
/// that is thrown away while the agent runs is made anew without it.
/// </summary>
internal static class HistorySchema
{
    /// <summary>What the plugin writes: entries and snapshots, by its own names for them.</summary>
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

    /// <summary>Makes those that are missing.</summary>
    public static void Make(HistoryDatabase database, DbConnection connection) => connection.Execute(Typed(database, Kept));

    /// <summary>Throws all away that they hold.</summary>
    public static void Drop(DbConnection connection)
    {
        foreach (var table in new[] { HistoryTable.Name, "journal", "snapshot", "about" })
            connection.Execute($"drop table if exists {table}");
    }

    /// <summary>What is written about the copy itself.</summary>
    public static string? About(DbConnection connection, string name) =>
        connection.Scalar<string>("select value from about where name = @name", ("name", name));

    /// <summary>Writes it.</summary>
    public static void Note(DbConnection connection, string name, string value) =>
        connection.Execute(
            "insert into about (name, value) values (@name, @value) on conflict (name) do update set value = excluded.value",
            ("name", name), ("value", value));

    /// <summary>An entry of the copy of a line; null where there is none.</summary>
    public static byte[]? Entry(DbConnection connection, long line, long index) => connection.Scalar<byte[]>(
        "select message from journal where persistence_id = @id and sequence_number = @index",
        ("id", ArchiveWriter.IdOf(line)), ("index", index));

    /// <summary>A text with the types of this kind of database.</summary>
    public static string Typed(HistoryDatabase database, string text) => text
        .Replace("{numbered}", database.Numbered, StringComparison.Ordinal)
        .Replace("{bytes}", database.Bytes, StringComparison.Ordinal)
        .Replace("{moment}", database.Moments, StringComparison.Ordinal);
}
