namespace ActorHa.Core;

/// <summary>What follows from the round trip between the hosts and the witness.</summary>
public static class WitnessDistance
{
    /// <summary>A member beyond this round trip is distant: it should not lead etcd, and the timers must allow for it.</summary>
    public static readonly TimeSpan Near = TimeSpan.FromMilliseconds(10);

    /// <summary>The longest supported round trip. It is etcd's heartbeat interval, and a tenth of its election timeout.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// If the hosts reach each other only through the witness, a challenged host reads the request and writes its answer over the line,
    /// and the other host reads that answer. Each of these three takes up to two round trips.
    /// </summary>
    private const int RoundTripsOfAnAnswer = 6;

    private const int StepMs = 200;

    /// <summary>The timers, lengthened as far as this round trip needs. A host is challenged after 1.6 s of silence at the earliest.</summary>
    public static Timers Fit(Timers timers, TimeSpan roundTrip)
    {
        if (roundTrip <= Near) return timers;
        var usual = new Timers();
        var answerMs = Math.Min(roundTrip.TotalMilliseconds, Limit.TotalMilliseconds) * RoundTripsOfAnAnswer;
        var challenge = usual.Challenge + TimeSpan.FromMilliseconds(Math.Ceiling(answerMs / StepMs) * StepMs);
        if (timers.Challenge >= challenge) return timers;
        var suspectAfter = usual.SuspectAfter - usual.Challenge + challenge;
        return timers with { Challenge = challenge, SuspectAfter = new[] { timers.SuspectAfter, suspectAfter }.Max() };
    }
}
