using ActorHa.Core;

namespace ActorHa.Simulation;

/// <summary>Durations as administrators may set them: anything that the configuration's laws allow, often at their edge.</summary>
public static class SiteTimers
{
    /// <summary>Other ones than those that ship, for one site in four; else null.</summary>
    /// <param name="own">Dice of their own.</param>
    /// <param name="watchdogs">Whether the site has watchdogs, which ask for a longer quorum-timeout.</param>
    public static Timers? Draw(Random own, bool watchdogs)
    {
        if (own.Next(4) > 0) return null;
        // Milliseconds; half of them the least or the most.
        int Between(int least, int most) => own.Next(4) switch { 0 => least, 1 => most, _ => own.Next(least, most + 1) };
        var beat = Between(50, 300);
        var look = Between(3 * beat, 1500);
        var challenge = Between(100, 1000);
        var suspect = Math.Max(5 * beat, look + challenge + Between(50, 6000));
        var quorum = Between(watchdogs ? 6000 : 2000, 12_000);
        // The world's device is dark 1.8 s after its answer at the latest: who grants it less has not described his device.
        var device = Between(2000, 4000);
        return new Timers
        {
            Beat = Ms(beat),
            LookAfter = Ms(look),
            SuspectAfter = Ms(suspect),
            Challenge = Ms(challenge),
            MindTimeout = Ms(Between(5 * beat, suspect)),
            AgentGrace = Ms(suspect + Between(0, 20_000)),
            QuorumTimeout = Ms(quorum),
            Pulse = Ms(Between(quorum / 3, quorum / 2)),
            TakeoverAfter = Ms(challenge + device + Between(100, 8000)),
            Settle = Ms(Between(50, 1000)),
            SetLifetime = Ms(Between(155_000, 180_000)),
            StartupGrace = Ms(Between(5000, 60_000)),
            FenceWindow = Ms(Between(60_000, 600_000)),
            Reread = Ms(Between(500, 6000)),
            RetryFirst = Ms(Between(200, 3000)),
            RetryMost = Ms(Between(3000, 30_000)),
            DevicePatience = Ms(device),
            ProtectionCheck = Ms(Between(10_000, 120_000)),
            PortGrace = Ms(Between(suspect, 60_000)),
        };
    }

    private static TimeSpan Ms(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);
}
