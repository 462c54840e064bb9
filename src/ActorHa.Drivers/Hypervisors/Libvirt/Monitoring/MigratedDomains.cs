using System.Collections.Concurrent;
using System.Text;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// Finds out from a domain's log that a migration has ended its process, also while no agent was running. The log says so until the next
/// start on this host, which may be years away. So it counts only while a note says that the cluster has not dealt with that process yet.
/// </summary>
/// <param name="logs">Where libvirt keeps the domains' logs.</param>
/// <param name="notes">A folder that a reboot empties.</param>
internal sealed class MigratedDomains(string logs, string notes)
{
    /// <summary>libvirt logs the reason of an end before it kills the process (qemuProcessStop).</summary>
    private const string End = ": shutting down, reason=", Start = ": starting up ";

    /// <summary>How many bytes of the log's end are read. Only QEMU's last messages follow the reason.</summary>
    private const int Tail = 8192;

    private readonly ConcurrentDictionary<VmName, string> _noted = new();

    /// <summary>The VM runs here, under this name.</summary>
    internal void NoteRun(VmName vm, string name)
    {
        if (_noted.GetValueOrDefault(vm) == name) return;
        try
        {
            Directory.CreateDirectory(notes);
            File.WriteAllText(NoteOf(vm), name);
            _noted[vm] = name;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The next search tries again. An agent that sees the end needs no note.
        }
    }

    /// <summary>The cluster has dealt with the end of the VM's last process here.</summary>
    internal void Forget(VmName vm)
    {
        _noted.TryRemove(vm, out _);
        if (File.Exists(NoteOf(vm))) File.Delete(NoteOf(vm));
    }

    /// <summary>Whether a migration has ended the process that was noted.</summary>
    internal bool HasLeft(VmName vm) => File.Exists(NoteOf(vm)) && LogSaysMigrated(File.ReadAllText(NoteOf(vm)));

    /// <summary>Whether the log's last start or shutdown is a shutdown by migration.</summary>
    internal bool LogSaysMigrated(string name)
    {
        try
        {
            using var log = new FileStream(Path.Combine(logs, $"{name}.log"), FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            log.Position = Math.Max(0, log.Length - Tail);
            var text = new StreamReader(log, Encoding.Latin1).ReadToEnd();
            var end = text.LastIndexOf(End, StringComparison.Ordinal);
            if (end <= text.LastIndexOf(Start, StringComparison.Ordinal)) return false;
            return text.AsSpan(end + End.Length).StartsWith("migrated", StringComparison.Ordinal);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private string NoteOf(VmName vm) => Path.Combine(notes, $"{vm}.ran");
}
