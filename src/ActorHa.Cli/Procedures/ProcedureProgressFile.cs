using System.Text.Json;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Procedures;

/// <summary>
/// Stores what an interrupted procedure cannot learn from the status, such as where the guests were. While the file is open, no other
/// procedure begins on this machine.
/// </summary>
internal sealed class ProcedureProgressFile<T> : IDisposable where T : class
{
    private static readonly JsonSerializerOptions Strict = new(ApiContract.Json) { RespectRequiredConstructorParameters = true };

    private readonly string _path;
    private readonly FileStream _lock;

    /// <exception cref="ProcedureException">Another procedure is running here.</exception>
    public ProcedureProgressFile(Terminal terminal, string name)
    {
        var folder = Directory.CreateDirectory(terminal.Host.At(UnfinishedProcedures.Folder)).FullName;
        _path = Path.Combine(folder, $"{name}.json");
        try
        {
            _lock = new(Path.Combine(folder, "procedure.lock"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException)
        {
            throw new ProcedureException("an update or a self-test is running here (after a reboot: journalctl -fu actorha-update)");
        }
    }

    /// <summary>Null if no procedure is unfinished.</summary>
    public T? Read()
    {
        try
        {
            return File.Exists(_path) ? JsonSerializer.Deserialize<T>(File.ReadAllText(_path), Strict) : null;
        }
        catch (JsonException e)
        {
            throw new ProcedureException($"{_path} cannot be read, so delete it: {e.Message}");
        }
    }

    public T Save(T progress)
    {
        AtomicFile.Write(_path, JsonSerializer.Serialize(progress, ApiContract.Json), durable: true);
        return progress;
    }

    public void Delete() => File.Delete(_path);

    public void Dispose() => _lock.Dispose();
}
