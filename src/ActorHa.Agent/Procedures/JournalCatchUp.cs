using System.Diagnostics;
using ActorHa.Agent.Quorum;

namespace ActorHa.Agent.Procedures;

// A request can overtake the entry that allows it:
// 1. A procedure puts a host into standby, and sees that entry at its own member.
// 2. It asks the host to run its update command.
// 3. The host has not read the entry yet, and refuses because it is not in standby.

/// <summary>Lets a host read what the sender of a request had read, before it judges that request.</summary>
/// <param name="readModel">This member's state.</param>
/// <param name="limit">After this time, the request is judged by the state that the host has.</param>
public sealed class JournalCatchUp(ClusterReadModel readModel, TimeSpan limit)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    /// <summary>The position in the journal up to which this member has read.</summary>
    public long Position => readModel.Now?.Head.Position ?? 0;

    /// <summary>Waits until this member has read up to that position; null = the request names none.</summary>
    public async Task WaitForAsync(long? position)
    {
        var began = Stopwatch.GetTimestamp();
        while (Position < position && Stopwatch.GetElapsedTime(began) < limit) await Task.Delay(Poll);
    }
}
