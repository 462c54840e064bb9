using System.Net;
using System.Net.Sockets;
using System.Text;

namespace ActorHa.Lab;

/// <summary>
/// Hears the serial lines of the storage lab's guests, and judges their disks by them. A guest writes each odd line to the block of its
/// epoch, and prints the next line only when that write has completed (ops/guest/small.s).
/// </summary>
public sealed class StorageReferee : IDisposable
{
    private const int Port = 9000;

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Vm, long Epoch), Run> _runs = [];
    private readonly List<string> _faults = [];
    private UdpClient? _socket;

    /// <summary>Begins to listen.</summary>
    public void Listen()
    {
        var socket = _socket = new UdpClient(new IPEndPoint(IPAddress.Parse("192.0.2.1"), Port));
        socket.Client.ReceiveBufferSize = 4 << 20;
        _ = ListenAsync(socket);
    }

    /// <summary>Takes a line, "vm host epoch counter".</summary>
    public void Hear(string text, DateTimeOffset at)
    {
        if (Parse(text) is not var (vm, epoch, counter)) return;
        lock (_gate)
        {
            if (!_runs.TryGetValue((vm, epoch), out var run)) _runs[(vm, epoch)] = run = new();
            // A line that has lost characters on its way does not follow the one before.
            var follows = counter == run.Heard + 1;
            run.Heard = counter;
            if (!follows || counter % 2 == 1) return;
            (run.Completed, run.FirstWrite, run.WriteBegan, run.WriteEnded) = (counter - 1, run.FirstWrite ?? at, run.WriteEnded, at);
            if (_runs.Any(other => other.Key.Vm == vm && other.Key.Epoch > epoch && other.Value.FirstWrite is not null))
                _faults.Add($"{vm} has completed a write in epoch {epoch} after its successor had begun to write");
        }
    }

    /// <summary>Forgets what a VM has written so far, because an operator gives that up.</summary>
    public void Forget(string vm)
    {
        lock (_gate)
            foreach (var run in _runs.Keys.Where(run => run.Vm == vm).ToList()) _runs.Remove(run);
    }

    /// <summary>Whether a guest has completed a write that it began after that moment.</summary>
    public bool HasWrittenSince(string vm, DateTimeOffset since)
    {
        lock (_gate) return _runs.Any(run => run.Key.Vm == vm && run.Value.WriteBegan > since);
    }

    /// <summary>When the VM's newest guest completed its first write.</summary>
    public DateTimeOffset FirstWrite(string vm)
    {
        lock (_gate) return _runs.Where(run => run.Key.Vm == vm).Max(run => run.Value.FirstWrite)!.Value;
    }

    /// <summary>For each epoch, the newest write that its guest has seen completed.</summary>
    public Dictionary<long, long> Completed(string vm)
    {
        lock (_gate)
            return _runs.Where(run => run.Key.Vm == vm && run.Value.Completed > 0)
                .ToDictionary(run => run.Key.Epoch, run => run.Value.Completed);
    }

    /// <summary>What is wrong; null = nothing.</summary>
    /// <param name="vm">The VM.</param>
    /// <param name="completed">From before the disk was read.</param>
    /// <param name="disk">The lines on its disk.</param>
    public string? Judge(string vm, Dictionary<long, long> completed, string disk)
    {
        lock (_gate)
            if (_faults is [var fault, ..]) return fault;
        if (completed.Count == 0) return $"{vm} has completed no write";
        var stored = disk.Split('\n').Select(Parse).OfType<(string Vm, long Epoch, long Counter)>()
            .ToLookup(line => line.Epoch, line => line.Counter);
        return completed.Where(run => stored[run.Key].DefaultIfEmpty().Max() < run.Value)
            .Select(run => $"{vm} has lost writes of epoch {run.Key}: {run.Value} had completed, "
                + $"and its disk has {stored[run.Key].DefaultIfEmpty().Max()}")
            .FirstOrDefault();
    }

    /// <inheritdoc/>
    public void Dispose() => _socket?.Dispose();

    private static (string Vm, long Epoch, long Counter)? Parse(string line) =>
        line.Trim().Split(' ') is [var vm, _, var first, var second]
            && long.TryParse(first, out var epoch)
            && long.TryParse(second, out var counter)
            ? (vm, epoch, counter)
            : null;

    /// <summary>QEMU sends each character by itself.</summary>
    private async Task ListenAsync(UdpClient socket)
    {
        Dictionary<IPEndPoint, string> begun = [];
        while (true)
        {
            var datagram = await socket.ReceiveAsync();
            var lines = (begun.GetValueOrDefault(datagram.RemoteEndPoint) + Encoding.ASCII.GetString(datagram.Buffer)).Split('\n');
            begun[datagram.RemoteEndPoint] = lines[^1];
            foreach (var line in lines[..^1]) Hear(line, DateTimeOffset.UtcNow);
        }
    }

    private sealed class Run
    {
        public long Heard { get; set; }

        public long Completed { get; set; }

        public DateTimeOffset? FirstWrite { get; set; }

        public DateTimeOffset? WriteBegan { get; set; }

        public DateTimeOffset? WriteEnded { get; set; }
    }
}
