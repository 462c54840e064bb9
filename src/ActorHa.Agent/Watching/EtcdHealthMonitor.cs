using System.Collections.Concurrent;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Watching;

/// <summary>
/// Probes each voter's etcd continuously, so that its loss is known before its vote is needed. No fence depends on the result: the node
/// watchers send their own probes when heartbeats are missing.
/// </summary>
/// <param name="probe">Sends the probes.</param>
/// <param name="voters">Members with an etcd member, this one included.</param>
/// <param name="report">Gets the result of each round.</param>
/// <param name="time">The clock.</param>
public sealed class EtcdHealthMonitor(
    IPeerProbe probe, IReadOnlyCollection<MemberName> voters, Action<VotersProbed> report, TimeProvider time)
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(2);
    private readonly ConcurrentDictionary<MemberName, long> _answered =
        new(voters.Select(v => KeyValuePair.Create(v, time.GetTimestamp())));

    /// <summary>Whether it also asks if each voter keeps up, which a host's watchdog needs.</summary>
    public Func<bool> GathersEvidence { get; init; } = () => false;

    /// <summary>The members that have an etcd member.</summary>
    public IReadOnlyCollection<MemberName> Voters => voters;

    /// <summary>
    /// The voters that have missed two probes in a row. The forecast does not count on them, long before they are an alarm.
    /// </summary>
    public IEnumerable<MemberName> Unreached => voters.Where(voter => time.GetElapsedTime(_answered[voter]) > SilentVoters.AnswersWithin);

    /// <summary>Probes periodically until cancelled.</summary>
    public Task RunAsync(CancellationToken cancel) =>
        PeriodicLoop.RunAsync(SilentVoters.ProbeEvery, time, () => AskAllAsync(cancel), cancel);

    private async Task AskAllAsync(CancellationToken cancel)
    {
        var asked = GathersEvidence() ? voters : [];
        var keepingUp = Task.WhenAll(asked.Select(voter => probe.KeepsUpAsync(voter, VoterEvidence.KeepsUpWithin, cancel)));
        var answers = await Task.WhenAll(voters.Select(voter => AnswersAsync(voter, cancel)));
        var keptUp = asked.Zip(await keepingUp).ToDictionary();
        report(new([.. voters.Where((_, index) => !answers[index])], keptUp));
    }

    private async Task<bool> AnswersAsync(MemberName voter, CancellationToken cancel)
    {
        if (!await probe.AnswersAsync(voter, TimeLimit, cancel)) return false;
        _answered[voter] = time.GetTimestamp();
        return true;
    }
}
