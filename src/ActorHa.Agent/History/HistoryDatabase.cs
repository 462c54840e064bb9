using System.Data.Common;

namespace ActorHa.Agent.History;

/// <summary>
/// Where a member's copy of the journal lies: a file of its own, or a schema of its own in a PostgreSQL database. What stands there
/// authorises nothing, so it may be lost, damaged or thrown away at any time.
/// </summary>
public abstract class HistoryDatabase
{
    /// <summary>Its name for people.</summary>
    public abstract string Name { get; }

    /// <summary>How it is reached, by the plugin as well; may hold a password.</summary>
    internal abstract string ConnectionString { get; }

    /// <summary>What the plugin calls its kind.</summary>
    internal abstract string Provider { get; }

    /// <summary>Type of a column that numbers its rows.</summary>
    internal abstract string Numbered { get; }

    /// <summary>Type of a column of bytes.</summary>
    internal abstract string Bytes { get; }

    /// <summary>Type of a column of moments, as people read them there.</summary>
    internal abstract string Moments { get; }

    /// <summary>Whether there is anything yet; where that cannot be known without asking, there may be.</summary>
    internal virtual bool Exists => true;

    /// <summary>Whether it was deleted since it was prepared: open connections would go on writing to a file that nobody finds.</summary>
    internal virtual bool IsGone => false;

    /// <summary>Whether a fault says that what stands there may be damaged.</summary>
    internal virtual bool IsDamage(Exception fault) => false;

    /// <summary>Makes the place ready for tables.</summary>
    /// <param name="check">Look for damage, which reads all of it, and throw away what is damaged.</param>
    /// <returns>Why something was thrown away; null = nothing was.</returns>
    internal abstract string? Prepare(bool check);

    /// <summary>A moment as its column takes it.</summary>
    internal abstract object Moment(DateTimeOffset at);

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

/// <summary>Short words for commands.</summary>
public static class Sql
{
    /// <summary>A command with its values.</summary>
    public static DbCommand Command(this DbConnection connection, string text, params ReadOnlySpan<(string Name, object? Value)> values)
    {
        var command = connection.CreateCommand();
        command.CommandText = text;
        foreach (var (name, value) in values) command.Set(name, value);
        return command;
    }

    /// <summary>Gives a value its name; again where the command is used again.</summary>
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

    /// <summary>Carries it out.</summary>
    public static void Execute(this DbConnection connection, string text, params ReadOnlySpan<(string Name, object? Value)> values)
    {
        using var command = connection.Command(text, values);
        command.ExecuteNonQuery();
    }

    /// <summary>Its one answer; null where there is none.</summary>
    public static T? Scalar<T>(this DbConnection connection, string text, params ReadOnlySpan<(string Name, object? Value)> values)
    {
        using var command = connection.Command(text, values);
        return command.ExecuteScalar() is T value ? value : default;
    }
}
