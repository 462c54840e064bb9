using System.Collections.Concurrent;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Watching;

/// <summary>
/// Probes each voter's etcd continuously, to warn operators before its vote is needed, or before a lost agent is mistaken for a lost
/// host. No rule uses the result: the node watchers send their own probes when heartbeats are missing.
/// </summary>
/// <param name="probe">Sends the probes.</param>
/// <param name="voters">Members with an etcd member, this one included.</param>
/// <param name="time">The clock.</param>
public sealed class EtcdHealthMonitor(IPeerProbe probe, IReadOnlyCollection<MemberName> voters, TimeProvider time)
{
    /// <summary>A silence of this length raises an alarm.</summary>
    public static readonly TimeSpan AlarmAfter = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan Every = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan TwoProbes = (2 * Every) + TimeLimit;
    private readonly ConcurrentDictionary<MemberName, long> _answered =
        new(voters.Select(v => KeyValuePair.Create(v, time.GetTimestamp())));

    /// <summary>The members that have an etcd member.</summary>
    public IReadOnlyCollection<MemberName> Voters => voters;

    /// <summary>The voters that have been silent for longer than <see cref="AlarmAfter"/>, each with its time.</summary>
    public IEnumerable<(MemberName Voter, TimeSpan For)> Silent =>
        _answered.OrderBy(a => a.Key).Select(a => (a.Key, time.GetElapsedTime(a.Value))).Where(a => a.Item2 > AlarmAfter);

    /// <summary>
    /// The voters that have missed two probes in a row. The forecast does not count on them, long before they are an alarm.
    /// </summary>
    public IEnumerable<MemberName> Unreached => voters.Where(voter => time.GetElapsedTime(_answered[voter]) > TwoProbes);

    /// <summary>One alarm for each silent etcd. A member whose heartbeats have stopped too has other alarms.</summary>
    public IEnumerable<AlarmDto> Alarms(View view) => Silent
        .Where(s => s.Voter == view.Self || view.Peer(s.Voter).Verdict is Verdict.Alive or Verdict.Degraded or Verdict.Unheard)
        .Where(s => !view.HasJustReturned(s.Voter, TwoProbes))
        .Select(s => AlarmKind.EtcdSilent.Raise(
            $"the etcd member of {s.Voter} has not responded to this member for {s.For.TotalSeconds:0} s", $"{s.Voter}"));

    /// <summary>Probes periodically until cancelled.</summary>
    public Task RunAsync(CancellationToken cancel) =>
        PeriodicLoop.RunAsync(Every, time, () => Task.WhenAll(voters.Select(v => AskAsync(v, cancel))), cancel);

    private async Task AskAsync(MemberName voter, CancellationToken cancel)
    {
        if (await probe.AnswersAsync(voter, TimeLimit, cancel)) _answered[voter] = time.GetTimestamp();
    }
}
