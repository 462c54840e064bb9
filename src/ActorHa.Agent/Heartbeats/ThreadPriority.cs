using System.Runtime.InteropServices;

namespace ActorHa.Agent.Heartbeats;

/// <summary>The priority that a thread got.</summary>
public enum HeartbeatScheduling
{
    /// <summary>The system's ordinary one: a busy processor can delay beats by a second.</summary>
    Plain,

    /// <summary>Ordinary scheduling, preferred (nice -15).</summary>
    Nice,

    /// <summary>Round robin in real time (SCHED_RR, priority 10): ahead of everything ordinary.</summary>
    RealTime,
}

/// <summary>The priority that a thread got, and why it got no higher one.</summary>
public sealed record HeartbeatPriority(HeartbeatScheduling Kind, string Detail)
{
    /// <inheritdoc/>
    public override string ToString() => Detail;
}

/// <summary>
/// Raises the calling thread. The runtime's own thread priorities do nothing on Linux, hence the system calls. Needs root,
/// CAP_SYS_NICE or a unit's LimitRTPRIO/LimitNICE. It does not protect against a garbage collection, which stops every
/// managed thread.
/// </summary>
/// <remarks>
/// A thread that wakes during a garbage collection can spin until the collecting thread has run again. If real-time threads spin on all
/// processors, the whole machine stalls for a second, until the kernel throttles them. Therefore only the sender gets real time.
/// </remarks>
internal static partial class ThreadPriority
{
    private const int Ordinary = 0, RoundRobin = 2, ResetOnFork = 0x40000000, Level = 10; // sched_setscheduler(2)
    private const int OfProcess = 0, Niceness = -15; // setpriority(2): on Linux "process 0" is the calling thread

    /// <summary>Asks for real time if another processor remains for the other threads, and otherwise for a lower nice value.</summary>
    public static HeartbeatPriority RaiseSender(int processors)
    {
        if (!OperatingSystem.IsLinux())
            return new HeartbeatPriority(HeartbeatScheduling.Plain, "plain: no higher priority is supported on this system");
        if (processors < 2) return UseNice("only one processor");
        var level = Level;
        if (SetScheduler(0, RoundRobin | ResetOnFork, in level) == 0)
            return new HeartbeatPriority(HeartbeatScheduling.RealTime, $"real time (SCHED_RR, {Level})");
        return UseNice($"SCHED_RR: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    /// <summary>Asks for a lower nice value. A receiver needs no more, because the kernel records when each heartbeat arrived.</summary>
    public static void RaiseReceiver() => RaiseNice();

    /// <summary>Asks for a lower nice value, which the threads and processes that this thread starts do not inherit.</summary>
    public static void RaiseNice()
    {
        if (!OperatingSystem.IsLinux()) return;
        _ = SetScheduler(0, Ordinary | ResetOnFork, 0);
        _ = SetPriority(OfProcess, 0, Niceness);
    }

    private static HeartbeatPriority UseNice(string whyNotRealTime)
    {
        if (SetPriority(OfProcess, 0, Niceness) == 0)
            return new HeartbeatPriority(HeartbeatScheduling.Nice, $"nice {Niceness} ({whyNotRealTime})");
        return new HeartbeatPriority(HeartbeatScheduling.Plain, $"plain ({whyNotRealTime}; nice: {Marshal.GetLastPInvokeErrorMessage()})");
    }

    [LibraryImport("libc", EntryPoint = "sched_setscheduler", SetLastError = true)]
    private static partial int SetScheduler(int thread, int policy, in int priority);

    [LibraryImport("libc", EntryPoint = "setpriority", SetLastError = true)]
    private static partial int SetPriority(int which, uint who, int niceness);
}
