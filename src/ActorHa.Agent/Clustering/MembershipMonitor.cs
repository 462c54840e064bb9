using System.Collections.Immutable;
using System.Diagnostics;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports;
using Akka.Cluster;

namespace ActorHa.Agent.Clustering;

/// <summary>
/// Runs while this member is in the management cluster. It records that in etcd, removes members that are proven gone, and ends the
/// session when a newer generation appears.
/// </summary>
internal sealed class MembershipMonitor(
    ClusterSystemSettings settings,
    ClusterSession session,
    ClusterCertificates certificates,
    ClusterGenerationRegistry registry,
    Func<DecisionSnapshot?> known,
    ClusterStateReporter reporter)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RegisterInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(30);

    private readonly Dictionary<UniqueAddress, long> _silent = [];
    private readonly HashSet<UniqueAddress> _downed = [];
    private ImmutableSortedDictionary<MemberName, string> _away = ImmutableSortedDictionary<MemberName, string>.Empty;
    private SiteClaim? _recordedClaim;
    private long _compared;
    private long _tried;
    private Task _probe = Task.CompletedTask;

    /// <summary>Runs until the session must end, and returns the reason.</summary>
    public async Task<string> UntilOverAsync(CancellationToken stop)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(stop);
        try
        {
            while (true)
            {
                var there = session.Reached;
                DownTheDead([.. session.Unreachable]);
                ProbeUnreachable(there, over.Token);
                reporter.Report(
                    new ClusterSystemState(
                        session.Generation, "", settings.Peers.Keys.ToImmutableSortedDictionary(p => p, p => WhyAway(there, p))));
                if (await CompareAsync(new SiteClaim(session.Generation, there.Count), stop) is { } newer) return newer;
                await session.Ended.EndsWithinAsync(CheckInterval, stop);
                if (stop.IsCancellationRequested) return "the agent stops";
                if (session.Ended.IsCompleted) return await session.Ended;
                if (certificates.WhyOver() is { } bad) return bad;
            }
        }
        finally
        {
            // The probe uses this session's certificate, and must end before that is disposed.
            await over.CancelAsync();
            await Task.WhenAny(_probe);
        }
    }

    private void DownTheDead(List<(UniqueAddress At, ClusterPeer Who)> away)
    {
        foreach (var back in _silent.Keys.Except(away.Select(a => a.At)).ToList()) _silent.Remove(back);
        if (known() is not { } now) return;
        foreach (var (at, who) in away)
        {
            _silent.TryAdd(at, Stopwatch.GetTimestamp());
            if (DowningPolicy.WhyOver(now.State, now.View, who, Stopwatch.GetElapsedTime(_silent[at])) is not { } why) continue;
            if (_downed.Add(at)) reporter.Downed(who.Member, why);
            session.Down(at);
        }
    }

    private string WhyAway(IReadOnlySet<MemberName> there, MemberName peer) =>
        there.Contains(peer) ? "" : _away.GetValueOrDefault(peer, "not reached");

    /// <summary>Probes unreachable peers in the background to give the operator a reason, which Akka does not know.</summary>
    private void ProbeUnreachable(IReadOnlySet<MemberName> there, CancellationToken over)
    {
        _away = _away.RemoveRange(there);
        var away = settings.Peers.Where(p => !there.Contains(p.Key)).ToDictionary();
        var isNews = !away.Keys.All(_away.ContainsKey);
        if (!_probe.IsCompleted || away.Count == 0) return;
        if (!isNews && Stopwatch.GetElapsedTime(_tried) < ProbeInterval) return;
        _tried = Stopwatch.GetTimestamp();
        _probe = TryAsync();

        async Task TryAsync()
        {
            var tried = await TlsProbe.TryAllAsync(certificates.Trust, away, over);
            // A peer that passes the probe may be about to join.
            _away = tried.ToImmutableSortedDictionary(t => t.Key, t => t.Value.Length > 0 ? t.Value : "not joined yet");
        }
    }

    /// <summary>Updates this member's claim in the register, and checks periodically for a newer generation.</summary>
    private async Task<string?> CompareAsync(SiteClaim claim, CancellationToken stop)
    {
        if (claim != _recordedClaim && await registry.ClaimAsync(claim, stop)) _recordedClaim = claim;
        if (_compared != 0 && Stopwatch.GetElapsedTime(_compared) < RegisterInterval) return null;
        _compared = Stopwatch.GetTimestamp();
        if (await registry.ReadAsync(stop) is not { } now) return null;
        if (now.Line > session.Generation) return $"management cluster {now.Line} was formed in the meantime";
        // etcd was restored from a backup. The running cluster stays, and registers its generation again.
        if (now.Line < session.Generation && await registry.BeginAsync(now.Line, session.Generation, stop) is not null)
            _recordedClaim = null;
        return null;
    }
}
