using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Quorum;

/// <summary>
/// Stores the highest journal head that this member has seen on its own disk. If the journal does not extend that head, as after a
/// restore or lost writes, the agent becomes read-only. The file is written in the background; if a write is lost, the check misses only
/// the newest entries.
/// </summary>
public sealed class JournalHeadFile(string stateDirectory, TimeSpan? retry = null)
{
    /// <summary>Entries come in bursts, and etcd's sync of the next one would wait behind this file's.</summary>
    private static readonly TimeSpan AfterBurst = TimeSpan.FromMilliseconds(150);

    private readonly string _path = Path.Combine(stateDirectory, "seen-head");
    private readonly TimeSpan _retry = retry ?? TimeSpan.FromSeconds(10);
    private readonly Lock _lock = new();
    private JournalHead? _newest;
    private JournalHead? _written;
    private Task _writing = Task.CompletedTask;
    private bool _busy;

    /// <summary>Why the last write failed; null if it succeeded.</summary>
    public string? Fault { get; private set; }

    /// <summary>An alarm if the file cannot be written.</summary>
    public IEnumerable<AlarmDto> Alarms => Fault is { } why
        ? [AlarmKind.StateNotKept.Raise(
            $"the last journal position that this member has seen cannot be written to its disk: {why}", "journal position")]
        : [];

    /// <summary>Reads the stored head; null if there is none.</summary>
    /// <exception cref="FormatException">The file is damaged, and an operator must examine it.</exception>
    public JournalHead? Read()
    {
        if (!File.Exists(_path)) return null;
        try
        {
            return _newest = _written = JournalHead.Parse(File.ReadAllText(_path).Trim());
        }
        catch (FormatException e)
        {
            throw new FormatException($"{_path}: {e.Message}; remove it only if you know why it is damaged", e);
        }
    }

    /// <summary>
    /// Stores a head atomically if it is the highest so far, so that reading a shorter journal cannot erase the evidence against it. A
    /// failed write is retried, and does not end the agent.
    /// </summary>
    /// <returns>A task that completes when the newest head is on disk.</returns>
    public Task Keep(JournalHead head)
    {
        lock (_lock)
        {
            if (_newest is { } seen && head.Position <= seen.Position) return _writing;
            _newest = head;
            if (_busy) return _writing;
            _busy = true;
            return _writing = Task.Run(WriteAsync);
        }
    }

    private async Task WriteAsync()
    {
        while (true)
        {
            await Task.Delay(AfterBurst);
            if (Next() is not { } head) return;
            try
            {
                Write(head);
                (_written, Fault) = (head, null);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                Fault = e.Message;
                await Task.Delay(_retry);
            }
        }
    }

    private JournalHead? Next()
    {
        lock (_lock)
        {
            _busy = _newest != _written;
            return _busy ? _newest : null;
        }
    }

    private void Write(JournalHead head) => AtomicFile.Write(_path, head + "\n", durable: true);
}
