using System.Collections.Concurrent;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.TestKit;

namespace ActorHa.Agent.Tests.Watching;

/// <summary>An etcd member that is away is told while everything else is well.</summary>
public sealed class EtcdHealthMonitorTests
{
    private static readonly MemberName A = new("applejack");
    private static readonly MemberName W = new("witness");

    private sealed class Probe : IPeerProbe
    {
        public MemberName? Away { get; set; }

        public Task<bool> AnswersAsync(MemberName peer, TimeSpan timeout, CancellationToken cancel) => Task.FromResult(peer != Away);

        public Task<bool> KeepsUpAsync(MemberName peer, TimeSpan timeout, CancellationToken cancel) => AnswersAsync(peer, timeout, cancel);
    }

    [Fact]
    public async Task A_silent_voter_is_reported_in_each_round_until_it_answers()
    {
        var (time, probe, rounds) = (new FakeTimeProvider(), new Probe { Away = W }, new ConcurrentQueue<VotersProbed>());
        var monitor = new EtcdHealthMonitor(probe, [A, W], rounds.Enqueue, time) { GathersEvidence = () => true };
        using var stop = new CancellationTokenSource();
        var running = monitor.RunAsync(stop.Token);

        await PassAsync(2);
        Assert.Equal(W, Assert.Single(rounds.Last().Unanswered));
        Assert.Equal((true, false), (rounds.Last().KeptUp[A], rounds.Last().KeptUp[W]));
        Assert.Empty(monitor.Unreached);
        await PassAsync(1);
        Assert.Equal([W], monitor.Unreached);

        probe.Away = null;
        await PassAsync(1);
        Assert.Empty(rounds.Last().Unanswered);
        Assert.Empty(monitor.Unreached);
        await stop.CancelAsync();
        await running;

        async Task PassAsync(int times)
        {
            for (var i = 0; i < times; i++)
            {
                var before = rounds.Count;
                time.Advance(TimeSpan.FromSeconds(5));
                await Eventually.True(() => rounds.Count > before, "both are asked every 5 s");
            }
        }
    }
}
