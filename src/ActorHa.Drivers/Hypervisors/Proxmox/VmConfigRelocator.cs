using System.Collections.Concurrent;
using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// Moves configurations into this host's directory, so that Proxmox and its web interface know where a VM runs. After a node's death
/// writes stall for seconds, and without Proxmox's quorum they are refused.
/// </summary>
internal sealed class VmConfigRelocator : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// How long a move waits after the last start that read from another node's directory. A blocked write may lock that directory against
    /// anybody who opens another file there for the first time.
    /// </summary>
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(1);

    private readonly ProxmoxClusterFiles _files;
    private readonly ProxmoxQuorumControl _quorum;
    private readonly MemberName _self;
    private readonly TimeSpan _timeout;
    private readonly Action<string> _log;
    private readonly ConcurrentDictionary<string, Request> _wanted = new();
    private readonly CancellationTokenSource _closing = new();
    private readonly SingleFlightWorker<bool> _work;
    private volatile string? _moving;
    private long _read = Stopwatch.GetTimestamp();
    private int _reading;

    /// <param name="files">The cluster file system.</param>
    /// <param name="quorum">Needed for each write.</param>
    /// <param name="self">This host.</param>
    /// <param name="timeout">How long a move that fails is retried.</param>
    /// <param name="log">Logs each move.</param>
    internal VmConfigRelocator(
        ProxmoxClusterFiles files, ProxmoxQuorumControl quorum, MemberName self, TimeSpan timeout, Action<string> log)
    {
        (_files, _quorum, _self, _timeout, _log) = (files, quorum, self, timeout, log);
        _work = new SingleFlightWorker<bool>(BringAll);
    }

    /// <summary>Why a VM's configuration could not be brought here yet; null where nothing is known against it.</summary>
    internal string? Trouble(string id) => _wanted.GetValueOrDefault(id)?.Trouble;

    /// <summary>Whether the VM's configuration is being moved now. Such a move cannot be interrupted.</summary>
    internal bool IsMoving(string id) => _moving == id;

    /// <summary>Whether it is still to be fetched from that node, which was proven off while the VM ran here.</summary>
    internal bool IsMoveRequested(string id, MemberName from) => _wanted.GetValueOrDefault(id)?.From == from;

    /// <summary>Requests a background move for a VM that runs here, and returns at once. Each further request retries the move.</summary>
    /// <param name="id">The VM's number.</param>
    /// <param name="from">A node that is proven off. The file is taken from no other.</param>
    internal void RequestMove(string id, MemberName from)
    {
        if (!IsMoveRequested(id, from)) _wanted[id] = new Request(from, null);
        _ = _work.RunAsync();
    }

    /// <summary>The VM does not run here any more: its configuration stays where it is.</summary>
    internal void Forget(string id) => _wanted.TryRemove(id, out _);

    /// <summary>Runs a start that reads from another node's directory, and holds back the background moves meanwhile.</summary>
    internal T WhileReading<T>(Func<T> start)
    {
        Interlocked.Increment(ref _reading);
        try
        {
            return start();
        }
        finally
        {
            Volatile.Write(ref _read, Stopwatch.GetTimestamp());
            Interlocked.Decrement(ref _reading);
        }
    }

    /// <summary>Moves a VM's configuration to this node, and blocks until that is done.</summary>
    /// <param name="id">The VM's number.</param>
    /// <param name="whyNot">Asked before each attempt: the file may have moved or been locked since the last one.</param>
    /// <param name="cancel">Ends the waiting.</param>
    /// <returns>Null when the configuration is on this node; otherwise the reason.</returns>
    internal StartRefusal? MoveHere(string id, Func<VmFile, StartRefusal?> whyNot, CancellationToken cancel)
    {
        for (var began = Stopwatch.GetTimestamp(); !cancel.IsCancellationRequested; cancel.WaitHandle.WaitOne(Pause))
        {
            if (!_files.HasOwnNode) return new StartRefusal($"Proxmox has no node {_self}: member and node names must match");
            if (_quorum.Ensure(cancel) is { } noQuorum) return noQuorum;
            if (_files.Find(id) is not { } file) return new StartRefusal($"Proxmox has no configuration of VM {id} any more");
            if (file.Node == _self) return null;
            if (whyNot(file) is { } refused) return refused;
            if (Try(id, file.Node) is not { } why) return null;
            if (Stopwatch.GetElapsedTime(began) > _timeout)
                return new StartRefusal($"Proxmox keeps the configuration of VM {id} on {file.Node}: {why}");
        }

        return StartRefusal.Cancelled;
    }

    private string? Try(string id, MemberName from)
    {
        _moving = id;
        try
        {
            _files.MoveHere(id, from);
            _log($"the configuration of VM {id} was moved from {from} to {_self}");
            return null;
        }
        catch (UnauthorizedAccessException)
        {
            return "it has no quorum";
        }
        catch (IOException e)
        {
            // Proxmox's membership is changing, or another node has moved the file first. The next attempt shows which.
            return e.Message;
        }
        finally
        {
            _moving = null;
        }
    }

    private bool BringAll()
    {
        while (!_closing.IsCancellationRequested && IsBeingRead) _closing.Token.WaitHandle.WaitOne(Pause);
        foreach (var (id, request) in _wanted)
        {
            string? why;
            try
            {
                why = MoveHere(id, file => WhyNotInBackground(id, file), _closing.Token)?.Why;
            }
            catch (IOException e)
            {
                why = e.Message;
            }
            if (why is null) _wanted.TryRemove(id, out _);
            else _wanted.TryUpdate(id, request with { Trouble = why }, request);
        }
        return true;
    }

    private StartRefusal? WhyNotInBackground(string id, VmFile file)
    {
        if (!IsMoveRequested(id, file.Node)) return StartRefusal.Cancelled;
        return file.IsMigrating ? new StartRefusal($"Proxmox has locked VM {id} (migrate) on {file.Node}") : null;
    }

    private bool IsBeingRead => Volatile.Read(ref _reading) > 0 || Stopwatch.GetElapsedTime(Volatile.Read(ref _read)) < Quiet;

    /// <summary>Stops the background moves.</summary>
    public void Dispose() => _closing.Cancel();

    private sealed record Request(MemberName From, string? Trouble);
}
