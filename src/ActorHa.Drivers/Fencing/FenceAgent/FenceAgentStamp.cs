using ActorHa.Ports;

namespace ActorHa.Drivers.Fencing.FenceAgent;

/// <summary>
/// Limits how long a fence agent's power-off command can take effect. The devices' protocols have no timestamps, so the limit is the sum of
/// three local ones:
/// 1. No process gets its command later than <see cref="LatestStart"/> after the stamp.
/// 2. No process runs longer than its timeout.
/// 3. The kernel retransmits a dead process's data for at most <see cref="OrphanRetransmitTime"/>.
/// </summary>
/// <param name="TakenAt">When the stamp was taken, on the driver's monotonic clock.</param>
public sealed record FenceAgentStamp(long TakenAt) : SwitchStamp
{
    /// <summary>Latest moment after the stamp at which an agent is told to switch off.</summary>
    public static readonly TimeSpan LatestStart = TimeSpan.FromSeconds(20);

    /// <summary>The longest time that an agent's process may run.</summary>
    public static readonly TimeSpan MaxRunTime = TimeSpan.FromSeconds(30);

    /// <summary>
    /// How long Linux retransmits what a dead process has written to a TCP connection: 8 retries, with a delay that doubles from 0.2 s
    /// (tcp_orphan_retries in the kernel's ip-sysctl).
    /// </summary>
    public static readonly TimeSpan OrphanRetransmitTime = TimeSpan.FromSeconds(102);

    /// <summary>Sends a power-off command, unless the stamp is too old.</summary>
    /// <param name="stamp">The stamp.</param>
    /// <param name="time">The stamp's clock.</param>
    /// <param name="send">Sends the command. It must ask the given function once its process waits for its input.</param>
    internal static async Task<SwitchAnswer> WithinAsync(SwitchStamp? stamp, TimeProvider time, Func<Func<bool>, Task<SwitchAnswer>> send)
    {
        if (stamp is null) return new(SwitchResult.NotSent, "no stamp: nothing would limit how long this command can still take effect");
        if (stamp is not FenceAgentStamp(var taken))
            throw new ArgumentException($"a stamp of another driver: {stamp.GetType().Name}", nameof(stamp));
        var isInTime = true;
        var answer = MayBegin() ? await send(MayBegin) : null;
        return isInTime ? answer! : new(SwitchResult.NotSent, $"the stamp is older than {LatestStart.TotalSeconds:0} s");

        bool MayBegin() => isInTime = time.GetElapsedTime(taken) <= LatestStart;
    }
}
