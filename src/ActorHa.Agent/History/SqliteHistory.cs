using System.Data.Common;
using System.Globalization;
using Microsoft.Data.Sqlite;

namespace ActorHa.Agent.History;

/// <summary>A history database in an SQLite file in the member's state directory.</summary>
public sealed class SqliteHistory : HistoryDatabase
{
    /// <summary>Name of the file.</summary>
    public const string FileName = "history.db";

    // Primary result codes of SQLite.
    private const int Unreadable = 10;
    private const int Corrupt = 11;
    private const int NotADatabase = 26;

    private readonly string _path;
    private bool _wasPrepared;

    /// <param name="stateDirectory">The folder of the file.</param>
    public SqliteHistory(string stateDirectory)
    {
        _path = Path.Combine(stateDirectory, FileName);
        // On a busy machine, the archive's other connection can hold the write lock for a long time.
        ConnectionString = new SqliteConnectionStringBuilder { DataSource = _path, DefaultTimeout = 60 }.ToString();
    }

    /// <inheritdoc/>
    public override string Name => _path;

    internal override string ConnectionString { get; }

    internal override string Provider => "SQLite.MS";

    internal override string IdentityType => "integer primary key autoincrement";

    internal override string Bytes => "blob";

    internal override string TimestampType => "text";

    internal override bool Exists => File.Exists(_path);

    /// <summary>A connection that was opened after the deletion has left an empty file.</summary>
    internal override bool IsGone => new FileInfo(_path) is not { Exists: true, Length: > 0 };

    internal override bool IsDamage(Exception fault) =>
        fault is SqliteException { SqliteErrorCode: Unreadable or Corrupt or NotADatabase }
        || (fault.InnerException is { } inner && IsDamage(inner));

    internal override object TimestampValue(DateTimeOffset at) =>
        at.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.fff", CultureInfo.InvariantCulture);

    internal override string? Prepare(bool check)
    {
        var damage = check && Exists ? Damage() : null;
        if (damage is not null || (_wasPrepared && IsGone)) Delete();
        Create(_path);
        using var connection = Open();
        // With a write-ahead log, readers do not wait for the writer. The setting is stored in the file.
        connection.Execute("pragma journal_mode = wal");
        _wasPrepared = true;
        return damage is null ? null : $"{damage}; the file is kept as {_path}.damaged";
    }

    /// <summary>The file is copied and then emptied, because the persistence plugin keeps it open.</summary>
    internal override string SetAside(DbConnection connection)
    {
        var copy = Path.Combine(Path.GetDirectoryName(_path)!, $"history-{Now}.db");
        var unfinished = $"{_path}.copy";
        File.Delete(unfinished);
        Create(unfinished);
        connection.Execute("vacuum into @file", ("file", unfinished));
        using (var written = File.OpenWrite(unfinished)) written.Flush(flushToDisk: true);
        File.Move(unfinished, copy);
        foreach (var table in HistorySchema.Tables) connection.Execute($"drop table if exists {table}");
        return copy;
    }

    /// <summary>Only root may read the file, because entries contain VM definitions. SQLite's auxiliary files inherit its mode.</summary>
    private static void Create(string path)
    {
        var create = new FileStreamOptions { Mode = FileMode.OpenOrCreate, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows()) create.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        // An empty file is an empty database.
        new FileStream(path, create).Dispose();
    }

    /// <inheritdoc/>
    protected override DbConnection Make() => new SqliteConnection(ConnectionString);

    /// <summary>Checks the whole file, because SQLite otherwise notices a damaged page only when it reads it.</summary>
    private string? Damage()
    {
        try
        {
            using var connection = Open();
            var found = connection.Scalar<string>("pragma quick_check(1)");
            return found == "ok" ? null : found ?? "it cannot be checked";
        }
        catch (SqliteException e) when (IsDamage(e))
        {
            return e.Message;
        }
    }

    /// <summary>Removes the database with its auxiliary files, because SQLite would replay an old log into the new file.</summary>
    private void Delete()
    {
        using (var idle = new SqliteConnection(ConnectionString)) SqliteConnection.ClearPool(idle);

        // The journal no longer has the oldest entries, so a person may want to salvage them.
        var damaged = $"{_path}.damaged";
        if (!IsGone && File.Exists(damaged)) File.Move(damaged, $"{damaged}-before-{Now}");
        if (!IsGone) File.Move(_path, damaged);
        foreach (var part in new[] { "", "-wal", "-shm", "-journal" }) File.Delete(_path + part);
    }
}
