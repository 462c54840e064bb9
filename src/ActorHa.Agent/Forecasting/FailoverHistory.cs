using ActorHa.Agent.History;
using ActorHa.Agent.Quorum;
using ActorHa.Core;

namespace ActorHa.Agent.Forecasting;

/// <summary>Reads the newest failovers and starts from this member's history, and again only when the journal has grown.</summary>
/// <param name="find">Answers queries; it may block.</param>
public sealed class FailoverHistory(Func<HistoryQuery, HistoryAnswer> find)
{
    /// <summary>How many proofs are looked at.</summary>
    public const int MaxFailovers = 20;

    /// <summary>A request is a few entries before its proof; 200 VMs need 400 after it.</summary>
    private const int Before = 50, After = 950;

    /// <summary>How many entries about starts are looked at.</summary>
    private const int StartEntries = 200;

    private readonly Lock _lock = new();
    private Dictionary<long, PastFailover?> _finished = [];
    private (long Position, IReadOnlyList<PastFailover> Failovers) _known = (0, []);
    private (long Position, ILookup<VmName, TimeSpan> Times) _starts = (0, FailoverTimes.StartsIn([]));

    /// <summary>The failovers, newest first.</summary>
    public IReadOnlyList<PastFailover> Newest(DecisionSnapshot now)
    {
        lock (_lock)
        {
            if (_known.Position != now.Head.Position) _known = (now.Head.Position, Read(now.State.Config.Timers));
            return _known.Failovers;
        }
    }

    /// <summary>How long the newest starts have taken.</summary>
    public ILookup<VmName, TimeSpan> Starts(DecisionSnapshot now)
    {
        lock (_lock)
        {
            if (_starts.Position == now.Head.Position) return _starts.Times;
            var entries = find(new(StartEntries) { Kinds = [nameof(VmStarting), nameof(VmActive)] }).Entries.Select(found => found.Entry);
            return (_starts = (now.Head.Position, FailoverTimes.StartsIn(entries))).Times;
        }
    }

    private List<PastFailover> Read(Timers timers)
    {
        List<PastFailover> failovers = [];
        Dictionary<long, PastFailover?> finished = [];
        foreach (var proof in find(new(MaxFailovers) { Kinds = [nameof(HostFenced)] }).Entries.Select(found => found.Entry).Reverse())
        {
            var position = HistoryQuery.PositionOf(proof);
            if (_finished.TryGetValue(position, out var failover))
            {
                finished[position] = failover;
            }
            else
            {
                var around = find(new(Before + After) { Behind = position - Math.Min(Before, proof.Index) });
                failover = PastFailover.Read(proof, [.. around.Entries.Select(found => found.Entry)], timers);
                if (around.Missing is null && (around.More || failover is null or { IsComplete: true })) finished[position] = failover;
            }
            if (failover is not null) failovers.Add(failover);
        }
        _finished = finished;
        return failovers;
    }
}
