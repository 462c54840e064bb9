using System.Data.Common;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using ActorHa.Core;
using Npgsql;

namespace ActorHa.Agent.History;

/// <summary>A history database in PostgreSQL. Each member has its own schema, so members can share a database.</summary>
public sealed class PostgresHistory : HistoryDatabase
{
    private const int MaxName = 63; // PostgreSQL cuts what is longer, and two members would share a schema
    private readonly string _schema;
    private readonly NpgsqlConnectionStringBuilder _to;

    /// <param name="connection">An Npgsql connection string.</param>
    /// <param name="password">The user's password; null where the server needs none.</param>
    /// <param name="cluster">The member's cluster.</param>
    /// <param name="member">The member.</param>
    /// <exception cref="ArgumentException">The connection string is invalid.</exception>
    public PostgresHistory(string connection, string? password, string cluster, MemberName member)
    {
        _schema = NameOf($"actorha.{cluster}.{member}");
        _to = new NpgsqlConnectionStringBuilder(WithSslMode(connection))
        {
            SearchPath = $"\"{_schema}\"",
            ApplicationName = $"actorha {member}",
            MaxPoolSize = 5,
            Timeout = 5,
            CommandTimeout = 20,
        };
        if (password is not null) _to.Password = password;
        ConnectionString = _to.ToString();
    }

    /// <inheritdoc/>
    public override string Name => $"PostgreSQL at {_to.Host}, schema {_schema}";

    /// <summary>How the connection is protected.</summary>
    public SslMode SslMode => _to.SslMode;

    internal override string ConnectionString { get; }

    internal override string Provider => "PostgreSQL.15";

    internal override string IdentityType => "bigint generated always as identity primary key";

    internal override string Bytes => "bytea";

    internal override string TimestampType => "timestamptz";

    internal override object TimestampValue(DateTimeOffset at) => at.UtcDateTime;

    internal override string? Prepare(bool check)
    {
        using var connection = Open();
        if (connection.Scalar<int>("select 1 from pg_namespace where nspname = @name", ("name", _schema)) != 1)
            connection.Execute($"create schema if not exists \"{_schema}\"");
        return null;
    }

    internal override string SetAside(DbConnection connection)
    {
        var schema = NameOf($"{_schema}.{Now}");
        var moves = HistorySchema.Tables.Select(table => $"alter table if exists {table} set schema \"{schema}\";");
        // The statements of one command are one transaction.
        connection.Execute($"create schema \"{schema}\"; {string.Concat(moves)}");
        return $"the schema {schema}";
    }

    /// <inheritdoc/>
    protected override DbConnection Make() => new NpgsqlConnection(ConnectionString);

    /// <summary>Npgsql's own default verifies no server. A mode in the string comes later, and so replaces ours.</summary>
    private static string WithSslMode(string connection)
    {
        var hosts = new NpgsqlConnectionStringBuilder(connection).Host?.Split(',', StringSplitOptions.TrimEntries) ?? [];
        return hosts.All(IsLocal) ? connection : $"SSL Mode={SslMode.VerifyFull};{connection}";
    }

    /// <summary>Whether a host, which may have a port, is a Unix socket or a loopback address.</summary>
    private static bool IsLocal(string host) =>
        host is ['/' or '@', ..]
        || host.Split(':')[0].Equals("localhost", StringComparison.OrdinalIgnoreCase)
        || (IPEndPoint.TryParse(host, out var server) && IPAddress.IsLoopback(server.Address));

    private static string NameOf(string whole) => whole.Length <= MaxName ? whole
        : $"{whole[..(MaxName - 9)]}.{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(whole)))[..8]}";
}
