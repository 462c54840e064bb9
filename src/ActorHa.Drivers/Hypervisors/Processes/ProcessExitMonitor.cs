using System.Diagnostics;

namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>
/// Reports the exits of started and adopted processes. One thread waits in poll(2) on their pidfds. A pidfd becomes readable when the last
/// thread has exited, and so after the process's files and locks are released.
/// </summary>
internal sealed class ProcessExitMonitor : IDisposable
{
    private readonly Dictionary<int, (PidFd Fd, bool Reap, Action<ProcessExitStatus?> Ended)> _watched = [];
    private readonly int _wake = LinuxNative.EventFd(0, LinuxNative.OCloseOnExec | LinuxNative.ONonBlock);
    private readonly Thread _thread;
    private volatile bool _stop;

    internal ProcessExitMonitor()
    {
        _thread = new Thread(Run) { IsBackground = true, Name = "vm-ends" };
        _thread.Start();
    }

    /// <summary>
    /// Calls <paramref name="ended"/> once, on the monitor's thread, when the process has exited. The callback must not block. It gets the
    /// exit status if <paramref name="reap"/> says that the agent spawned the process, and otherwise null.
    /// </summary>
    /// <remarks>
    /// Reap only children of <see cref="DetachedProcess"/>. .NET ends the whole program if other code reaps a child of its <c>Process</c>
    /// class.
    /// </remarks>
    internal void Add(PidFd fd, bool reap, Action<ProcessExitStatus?> ended)
    {
        lock (_watched)
        {
            // After disposal no thread polls, and the number of the wake-up descriptor may belong to another file.
            if (_stop) return;
            _watched[(int)fd.DangerousGetHandle()] = (fd, reap, ended);
            Wake();
        }
    }

    public void Dispose()
    {
        lock (_watched) _stop = true;
        Wake();
        _thread.Join();
        _ = LinuxNative.Close(_wake);
        foreach (var (fd, _, _) in _watched.Values) fd.Dispose();
        _watched.Clear();
    }

    private void Wake() => _ = LinuxNative.Write(_wake, BitConverter.GetBytes(1L), 8);

    private void Run()
    {
        var drain = new byte[8];
        while (!_stop)
        {
            LinuxNative.PollFd[] fds;
            lock (_watched)
                fds =
                [
                    new() { Fd = _wake, Events = LinuxNative.PollIn },
                    .. _watched.Keys.Select(fd => new LinuxNative.PollFd { Fd = fd, Events = LinuxNative.PollIn }),
                ];
            if (LinuxNative.Poll(fds, (nuint)fds.Length, -1) <= 0) continue;
            if (fds[0].Returned != 0) _ = LinuxNative.Read(_wake, drain, 8);
            foreach (var ready in fds.AsSpan(1))
                if (ready.Returned != 0) End(ready.Fd);
        }
    }

    private void End(int fd)
    {
        (PidFd Fd, bool Reap, Action<ProcessExitStatus?> Ended) entry;
        lock (_watched)
            if (!_watched.Remove(fd, out entry)) throw new UnreachableException("only this thread removes");
        var how = entry.Reap ? Reap(fd) : null;
        entry.Ended(how);
        entry.Fd.Dispose();
    }

    /// <summary>siginfo_t: code at 8 (1 = exited, else by a signal), status at 24.</summary>
    private static ProcessExitStatus? Reap(int fd)
    {
        var info = new byte[128];
        if (LinuxNative.WaitId(3, fd, info, 5) != 0 || BitConverter.ToInt32(info) == 0) return null;
        var status = BitConverter.ToInt32(info, 24);
        return new ProcessExitStatus(WasSignalled: BitConverter.ToInt32(info, 8) != 1, status);
    }
}
