using System.Collections.Immutable;
using System.Diagnostics;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports;
using Akka.Cluster;

namespace ActorHa.Agent.Clustering;

/// <summary>What a member does while it is in the cluster: it says so, downs who is proven gone, and goes where a newer line is.</summary>
internal sealed class MembershipMonitor(
    ClusterSystemSettings site,
    ClusterSession life,
    ClusterCertificates certificates,
    GenerationRegistry claims,
    Func<Snapshot?> known,
    ClusterStateReporter voice)
{
    private static readonly TimeSpan Look = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Compare = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan TryAgain = TimeSpan.FromSeconds(30);

    private readonly Dictionary<UniqueAddress, long> _silent = [];
    private readonly HashSet<UniqueAddress> _downed = [];
    private ImmutableSortedDictionary<MemberName, string> _away = ImmutableSortedDictionary<MemberName, string>.Empty;
    private SiteClaim? _said;
    private long _compared;
    private long _tried;
    private Task _trial = Task.CompletedTask;

    /// <summary>Ends with the reason why this life is over.</summary>
    public async Task<string> UntilOverAsync(CancellationToken stop)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(stop);
        try
        {
            while (true)
            {
                var there = life.Reached;
                DownTheDead([.. life.Unreachable]);
                AskWhy(there, over.Token);
                voice.Say(
                    new ClusterSystemState(life.Line, "", site.Peers.Keys.ToImmutableSortedDictionary(p => p, p => WhyAway(there, p))));
                if (await CompareAsync(new SiteClaim(life.Line, there.Count), stop) is { } newer) return newer;
                await Task.WhenAny(life.Ended, Task.Delay(Look, stop));
                if (stop.IsCancellationRequested) return "the agent stops";
                if (life.Ended.IsCompleted) return await life.Ended;
                if (certificates.WhyOver() is { } bad) return bad;
            }
        }
        finally
        {
            // It uses this life's certificate.
            await over.CancelAsync();
            await Task.WhenAny(_trial);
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
            if (_downed.Add(at)) voice.Downed(who.Member, why);
            life.Down(at);
        }
    }

    private string WhyAway(IReadOnlySet<MemberName> there, MemberName peer) =>
        there.Contains(peer) ? "" : _away.GetValueOrDefault(peer, "not reached");

    /// <summary>Tries now and then who is not reached, for people: Akka knows only that it is silent. Nothing waits for it.</summary>
    private void AskWhy(IReadOnlySet<MemberName> there, CancellationToken over)
    {
        _away = _away.RemoveRange(there);
        var away = site.Peers.Where(p => !there.Contains(p.Key)).ToDictionary();
        var isNews = !away.Keys.All(_away.ContainsKey);
        if (!_trial.IsCompleted || away.Count == 0) return;
        if (!isNews && Stopwatch.GetElapsedTime(_tried) < TryAgain) return;
        _tried = Stopwatch.GetTimestamp();
        _trial = TryAsync();

        async Task TryAsync()
        {
            var tried = await TlsProbe.TryAllAsync(certificates.Trust, away, over);
            // Sound, and yet not in: it may be on its way.
            _away = tried.ToImmutableSortedDictionary(t => t.Key, t => t.Value.Length > 0 ? t.Value : "not joined yet");
        }
    }

    /// <summary>Says in the register where this member is, when that has changed, and looks there now and then.</summary>
    private async Task<string?> CompareAsync(SiteClaim claim, CancellationToken stop)
    {
        if (claim != _said && await claims.SayAsync(claim, stop)) _said = claim;
        if (_compared != 0 && Stopwatch.GetElapsedTime(_compared) < Compare) return null;
        _compared = Stopwatch.GetTimestamp();
        if (await claims.ReadAsync(stop) is not { } now) return null;
        if (now.Line > life.Line) return $"management cluster {now.Line} was formed in the meantime";
        // etcd was put back to an older state: the members that are here are the cluster all the same.
        if (now.Line < life.Line && await claims.BeginAsync(now.Line, life.Line, stop) is not null) _said = null;
        return null;
    }
}
