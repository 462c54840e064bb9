using System.Collections.Immutable;
using System.Diagnostics;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Clustering;
using ActorHa.Core;
using ActorHa.Ports;
using Xunit.Abstractions;
using static ActorHa.Agent.Tests.Clustering.SiteBench;

namespace ActorHa.Agent.Tests.Clustering;

/// <summary>One view of the whole site from any member.</summary>
public sealed class MemberStatusCollectorTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Each_member_collects_all_status_reports_and_names_silent_members_within_a_second()
    {
        await using var bench = new SiteBench(output);
        var words = new[] { A, B, W }.ToDictionary(m => m, m => WordsOf(bench, m, () => bench.Known(m)));
        foreach (var member in new[] { A, B, W }) bench.Start(member, services: words[member]);
        await bench.TogetherAsync(A, B, W);
        foreach (var member in new[] { A, B, W })
        {
            // Two that call each other at the same time drop one of the connections, with what was just said on it.
            var site = await words[member].GatherAsync();
            for (var again = 0; again < 20 && site.Members.Any(m => m.Word is null); again++) site = await words[member].GatherAsync();
            Assert.True(site.Connected);
            var said = site.Members.Select(m => $"{m.Name} {m.Word?.Version}{m.WhyNot}");
            Assert.Equal(["applejack 1.0.1", "rainbowdash 1.0.2", "witness 1.0.3"], said);
        }
        await bench.KillAsync(A);
        var after = await words[B].GatherAsync();
        Assert.Equal(("applejack", null), (after.Members[0].Name, after.Members[0].Word));
        Assert.Matches("no answer within 0.5 s|nothing listens|not reached", after.Members[0].WhyNot);
        // On a busy machine, the witness can miss the half second too.
        for (var again = 0; again < 20 && after.Members[^1].Word is null; again++)
        {
            await bench.UntilAsync("the witness to be reachable", () => bench.CompanyOf(B).Contains(W));
            after = await words[B].GatherAsync();
        }
        Assert.All(after.Members.Skip(1), m => Assert.NotNull(m.Word));
    }

    [Theory]
    [InlineData(61, true, true, true)]
    [InlineData(59, true, true, false)]
    [InlineData(61, false, true, false)]
    [InlineData(61, true, false, false)]
    public async Task A_running_member_outside_the_management_cluster_for_a_minute_raises_an_alarm(
        int seconds, bool heard, bool hasCertificate, bool alarm)
    {
        var peers = None<string>().Add(A, "TCP 192.0.2.1:7411 does not answer").Add(W, "");
        var seen = PeerView.Unheard with { Verdict = heard ? Verdict.Alive : Verdict.Silent };
        var view = new View { Self = B, Run = new AgentRun("run"), Peers = None<PeerView>().Add(A, seen) };
        var known = new DecisionSnapshot(ClusterState.Empty, JournalHead.Empty, 0, view, [], null);
        var state = new ClusterSystemState(1, "", peers);
        var collector = new MemberStatusCollector(B, OwnWordOf("1.0.0", () => known), () => known, () => state, hasCertificate);
        List<string> said = [];
        // The collector reads the real clock and rounds to seconds, so only a quick call has the given age.
        await TestKit.Eventually.True(
            () =>
            {
                var now = Stopwatch.GetTimestamp();
                state = state with { Apart = None<long>().Add(A, now - (seconds * Stopwatch.Frequency)) };
                said = [.. collector.Alarms().Select(a => a.Because)];
                return Stopwatch.GetElapsedTime(now) < TimeSpan.FromSeconds(0.5);
            },
            "a call takes less than half a second");
        const string Sentence =
            "applejack is running but has been outside the management cluster for 61 s: TCP 192.0.2.1:7411 does not answer";
        Assert.Equal(alarm ? [Sentence] : [], said);
    }

    [Fact]
    public void A_status_report_lists_heard_peers_fence_checks_and_running_vms()
    {
        using var pki = new TestPki();
        var now = new Instant(TimeSpan.FromHours(1).Ticks);
        var check = new Protection(true, false, "", "reads on", now - TimeSpan.FromSeconds(7)) { RoundTrip = TimeSpan.FromMilliseconds(3) };
        var view = new View
        {
            Self = B,
            Run = new AgentRun("run"),
            Now = now,
            Peers = None<PeerView>().Add(A, PeerView.Unheard).Add(W, PeerView.Unheard with { Verdict = Verdict.Degraded }),
            Protections = None<Protection>().Add(A, check),
            Vms = ImmutableSortedDictionary<VmName, VmObservation>.Empty
                .Add(new("mail"), new VmObservation(VmCondition.Running, new Epoch(1), 0, 7, "", now))
                .Add(new("lists"), new VmObservation(VmCondition.Absent, null, 0, 0, "", now)),
        };
        var known = new DecisionSnapshot(ClusterState.Empty, JournalHead.Empty, 0, view, [], null);
        var word = OwnWordOf("1.2.3", () => known, pki.Make("rainbowdash").CertificateFile).Report();
        Assert.Equal(("1.2.3", "witness", "mail"), (word.Version, Assert.Single(word.Hears), Assert.Single(word.Vms)));
        Assert.Equal(new("applejack", true, "reads on", 7000, 3), Assert.Single(word.Checks));
        Assert.Equal(new("3.4.23", true, 1.3, 8, 4096), word.Etcd);
        Assert.InRange(word.CertificateEnds!.Value, DateTimeOffset.UtcNow.AddDays(100), DateTimeOffset.UtcNow.AddDays(200));
    }

    private static MemberStatusCollector WordsOf(SiteBench bench, MemberName member, Func<DecisionSnapshot?> known)
    {
        var number = member == A ? 1 : member == B ? 2 : 3;
        ClusterSystemState Now() => bench.Find(member)?.Now ?? ClusterSystemState.NotJoined("not started");
        return new MemberStatusCollector(member, OwnWordOf($"1.0.{number}", known), known, Now, hasCertificate: true);
    }

    private static ImmutableSortedDictionary<MemberName, T> None<T>() => ImmutableSortedDictionary<MemberName, T>.Empty;

    private static LocalStatusProvider OwnWordOf(string version, Func<DecisionSnapshot?> known, string? certificate = null) =>
        new(version, known, new Figures(), certificate);

    private sealed class Figures : IStoreFigures
    {
        public StoreFigures? Now { get; } = new("3.4.23", true, TimeSpan.FromMilliseconds(1.26), TimeSpan.FromMilliseconds(8), 4096);
    }
}
