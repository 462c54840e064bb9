using System.Collections.Concurrent;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Watching;

/// <summary>
/// Whether the etcd member of each voter answers here, while all is well too. Nothing is decided by it (the watchers ask for
/// themselves when beats stay away): it is told to people, before the vote is missed, or a lost agent is taken for a lost host.
/// </summary>
/// <param name="probe">Asks.</param>
/// <param name="voters">Members with an etcd member, this one included.</param>
/// <param name="time">The clock.</param>
public sealed class EtcdHealthMonitor(IPeerProbe probe, IReadOnlyCollection<MemberName> voters, TimeProvider time)
{
    /// <summary>So long without an answer is told.</summary>
    public static readonly TimeSpan Long = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan Every = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan TwoProbes = (2 * Every) + TimeLimit;
    private readonly ConcurrentDictionary<MemberName, long> _answered = new(voters.Select(v => KeyValuePair.Create(v, time.GetTimestamp())));

    /// <summary>The members that have an etcd member.</summary>
    public IReadOnlyCollection<MemberName> Voters => voters;

    /// <summary>Who has not answered for long, and for how long.</summary>
    public IEnumerable<(MemberName Voter, TimeSpan For)> Silent =>
        _answered.OrderBy(a => a.Key).Select(a => (a.Key, time.GetElapsedTime(a.Value))).Where(a => a.Item2 > Long);

    /// <summary>
    /// The voters that have missed two probes in a row. The forecast does not count on them, long before they are an alarm.
    /// </summary>
    public IEnumerable<MemberName> Unreached => voters.Where(voter => time.GetElapsedTime(_answered[voter]) > TwoProbes);

    /// <summary>What of it needs a person. Of a member that is silent as a whole other alarms tell.</summary>
    public IEnumerable<AlarmDto> Alarms(View view) => Silent
        .Where(s => s.Voter == view.Self || view.Peer(s.Voter).Verdict is Verdict.Alive or Verdict.Degraded or Verdict.Unheard)
        .Where(s => !view.HasJustReturned(s.Voter, TwoProbes))
        .Select(s => AlarmKind.EtcdSilent.Raise(
            $"the etcd member of {s.Voter} has not responded to this member for {s.For.TotalSeconds:0} s"));

    /// <summary>Asks again and again, until cancelled.</summary>
    public Task RunAsync(CancellationToken cancel) =>
        PeriodicLoop.RunAsync(Every, time, () => Task.WhenAll(voters.Select(v => AskAsync(v, cancel))), cancel);

    private async Task AskAsync(MemberName voter, CancellationToken cancel)
    {
        if (await probe.AnswersAsync(voter, TimeLimit, cancel)) _answered[voter] = time.GetTimestamp();
    }
}
