using System.Data.Common;

namespace ActorHa.Agent.History;

/// <summary>
/// A member's archive of the journal, in an SQLite file or a PostgreSQL schema. Its content authorises nothing, but it is the only
/// record of old entries, so it is never deleted.
/// </summary>
public abstract class HistoryDatabase
{
    /// <summary>The database's name in messages.</summary>
    public abstract string Name { get; }

    /// <summary>The connection string, which the persistence plugin uses too. It may contain a password.</summary>
    internal abstract string ConnectionString { get; }

    /// <summary>The persistence plugin's name for this kind of database.</summary>
    internal abstract string Provider { get; }

    /// <summary>The SQL type of an auto-incrementing primary key.</summary>
    internal abstract string IdentityType { get; }

    /// <summary>Type of a column of bytes.</summary>
    internal abstract string Bytes { get; }

    /// <summary>The SQL type of a human-readable timestamp.</summary>
    internal abstract string TimestampType { get; }

    /// <summary>False only if the database is known not to exist yet.</summary>
    internal virtual bool Exists => true;

    /// <summary>Whether it was deleted since it was prepared: open connections would go on writing to a file that nobody finds.</summary>
    internal virtual bool IsGone => false;

    /// <summary>Whether an exception suggests that the database is corrupt.</summary>
    internal virtual bool IsDamage(Exception fault) => false;

    /// <summary>Creates the file or schema if it is missing.</summary>
    /// <param name="check">Whether to read the whole database, and set it aside if it is corrupt.</param>
    /// <returns>Why the database was set aside, and where; null = it was not.</returns>
    internal abstract string? Prepare(bool check);

    /// <summary>Moves all tables to a place of their own, where they can still be queried, and returns its name.</summary>
    internal abstract string SetAside(DbConnection connection);

    /// <summary>The present time, as part of a name.</summary>
    protected static string Now => FormattableString.Invariant($"{DateTime.UtcNow:yyyyMMdd-HHmmss}");

    /// <summary>Converts a timestamp into the value for its column.</summary>
    internal abstract object TimestampValue(DateTimeOffset at);

    /// <summary>A connection that is not open yet.</summary>
    protected abstract DbConnection Make();

    /// <summary>An open connection.</summary>
    public DbConnection Open()
    {
        var connection = Make();
        try
        {
            connection.Open();
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }
}

/// <summary>Extension methods for parameterised SQL commands.</summary>
public static class SqlExtensions
{
    /// <summary>Creates a command with named parameters.</summary>
    public static DbCommand Command(this DbConnection connection, string text, params ReadOnlySpan<(string Name, object? Value)> values)
    {
        var command = connection.CreateCommand();
        command.CommandText = text;
        foreach (var (name, value) in values) command.Set(name, value);
        return command;
    }

    /// <summary>Adds a parameter, or replaces its value.</summary>
    public static void Set(this DbCommand command, string name, object? value)
    {
        if (command.Parameters.Contains(name))
        {
            command.Parameters[name].Value = value ?? DBNull.Value;
            return;
        }
        var parameter = command.CreateParameter();
        (parameter.ParameterName, parameter.Value) = (name, value ?? DBNull.Value);
        command.Parameters.Add(parameter);
    }

    /// <summary>Executes a statement that returns no rows.</summary>
    public static void Execute(this DbConnection connection, string text, params ReadOnlySpan<(string Name, object? Value)> values)
    {
        using var command = connection.Command(text, values);
        command.ExecuteNonQuery();
    }

    /// <summary>Executes a query for a single value; the default value if there is none.</summary>
    public static T? Scalar<T>(this DbConnection connection, string text, params ReadOnlySpan<(string Name, object? Value)> values)
    {
        using var command = connection.Command(text, values);
        return command.ExecuteScalar() is T value ? value : default;
    }
}
