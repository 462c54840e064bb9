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
internal static partial class ThreadPriority
{
    private const int RoundRobin = 2, ResetOnFork = 0x40000000, Level = 10; // sched_setscheduler(2)
    private const int OfProcess = 0, Niceness = -15; // setpriority(2): on Linux "process 0" is the calling thread

    public static HeartbeatPriority Raise()
    {
        if (!OperatingSystem.IsLinux())
            return new HeartbeatPriority(HeartbeatScheduling.Plain, "plain: no higher priority is supported on this system");
        var level = Level;
        if (SetScheduler(0, RoundRobin | ResetOnFork, in level) == 0)
            return new HeartbeatPriority(HeartbeatScheduling.RealTime, $"real time (SCHED_RR, {Level})");
        var noRealTime = $"SCHED_RR: {Marshal.GetLastPInvokeErrorMessage()}";
        if (SetPriority(OfProcess, 0, Niceness) == 0)
            return new HeartbeatPriority(HeartbeatScheduling.Nice, $"nice {Niceness} ({noRealTime})");
        return new HeartbeatPriority(HeartbeatScheduling.Plain, $"plain ({noRealTime}; nice: {Marshal.GetLastPInvokeErrorMessage()})");
    }

    [LibraryImport("libc", EntryPoint = "sched_setscheduler", SetLastError = true)]
    private static partial int SetScheduler(int thread, int policy, in int priority);

    [LibraryImport("libc", EntryPoint = "setpriority", SetLastError = true)]
    private static partial int SetPriority(int which, uint who, int niceness);
}
