using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using ActorHa.Agent.Clustering;
using ActorHa.Core;
using Xunit.Abstractions;
using static ActorHa.Agent.Tests.Clustering.SiteBench;

namespace ActorHa.Agent.Tests.Clustering;

/// <summary>Members find each other, and find each other again, whatever happens to them.</summary>
public sealed class ClusterSystemHostTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Members_that_start_at_the_same_time_form_one_cluster()
    {
        await using var bench = new SiteBench(output);
        foreach (var member in new[] { A, B, W }) bench.Start(member);
        await bench.TogetherAsync(A, B, W);
        Assert.Equal(1, bench.Register.Line);
    }

    /// <summary>With fixed seeds nobody but the first could form the cluster again.</summary>
    [Fact]
    public async Task When_the_first_is_gone_for_good_and_the_others_restart_they_are_one_cluster_again()
    {
        await using var bench = new SiteBench(output);
        bench.Start(A);
        await bench.TogetherAsync(A);
        bench.Start(B);
        bench.Start(W);
        await bench.TogetherAsync(A, B, W);
        await Task.WhenAll(new[] { A, B, W }.Select(bench.KillAsync));
        bench.Log.Say("test", "all killed");
        bench.Start(W);
        bench.Start(B);
        await bench.TogetherAsync(B, W);
        Assert.Equal(2, bench.Register.Line);
    }

    [Fact]
    public async Task A_killed_and_restarted_member_replaces_its_old_session()
    {
        await using var bench = new SiteBench(output);
        foreach (var member in new[] { A, B, W }) bench.Start(member);
        await bench.TogetherAsync(A, B, W);
        await bench.KillAsync(A);
        bench.Log.Say("test", "A killed");
        bench.Start(A);
        await bench.TogetherAsync(A, B, W);
        Assert.Equal(1, bench.Register.Line);
    }

    /// <summary>Akka ends a whole system for one handshake that fails on a connection of its own.</summary>
    [Fact]
    public async Task Another_program_on_the_port_of_one_member_ends_nobody_else()
    {
        await using var bench = new SiteBench(output);
        foreach (var member in new[] { A, B, W }) bench.Start(member);
        await bench.TogetherAsync(A, B, W);
        await bench.KillAsync(A);
        using (var other = new TcpListener(bench.AddressOf(A)))
        {
            other.Start();
            var answered = 0;
            _ = Task.Run(async () =>
            {
                while (true)
                {
                    using var caller = await other.AcceptTcpClientAsync();
                    await caller.GetStream().WriteAsync("220 hello\r\n"u8.ToArray());
                    answered++;
                }
            });
            bench.Log.Say("test", "another program is there");
            bool Says(MemberName member) => bench[member].Now.Peers[A].StartsWith("another program listens", StringComparison.Ordinal);
            await bench.UntilAsync("both to say so", () => Says(B) && Says(W));
            await bench.UntilAsync("it to be called by Akka", () => answered > 6);
            await bench.TogetherAsync(B, W);
            bench.Start(A);
            bool SaysWhy() => bench[A].Now.WhyNot.StartsWith("it cannot listen at TCP", StringComparison.Ordinal);
            await bench.UntilAsync("it to say why", SaysWhy);
        }
        await bench.TogetherAsync(A, B, W);
    }

    /// <summary>Silence alone downs no host, but a proof in the journal does so at once.</summary>
    [Fact]
    public async Task A_host_is_taken_out_when_the_journal_has_the_proof()
    {
        await using var bench = new SiteBench(output);
        foreach (var member in new[] { A, B, W }) bench.Start(member);
        await bench.TogetherAsync(A, B, W);
        await bench.KillAsync(A);
        await bench.TogetherAsync(B, W);
        Assert.DoesNotContain(bench.Log.Lines, l => l.Contains("removed from the management cluster", StringComparison.Ordinal));
        bench.Journal = s => s.With(A, h => h with { Over = h.Joined });
        const string Said = "applejack is removed from the management cluster: the journal shows that its boot i1 has ended";
        await bench.UntilAsync("it to be taken out", () => bench.Log.Lines.Any(l => l.Contains(Said, StringComparison.Ordinal)), 5);
    }

    [Fact]
    public async Task With_an_expired_certificate_a_member_stays_out_says_why_and_comes_when_it_is_renewed()
    {
        await using var bench = new SiteBench(output);
        bench.Start(B);
        bench.Start(A, bench.Pki.Make("applejack", DateTimeOffset.UtcNow.AddHours(-1)));
        const string Said = "applejack.crt is a certificate that expired on";
        await bench.UntilAsync("it to say so", () => bench[A].Now.WhyNot.Contains(Said, StringComparison.Ordinal));
        await bench.TogetherAsync(B);
        bench.Pki.Make("applejack");
        await bench.TogetherAsync(A, B);
    }

    [Fact]
    public async Task Without_certificates_there_is_no_management_cluster_and_the_state_says_why()
    {
        await using var bench = new SiteBench(output);
        var plain = bench.Settings(A) with { Tls = null };
        await using var system = new ClusterSystemHost(plain, bench.Register, () => null, [], bench.Log.For("applejack"));
        system.Start();
        Assert.Contains("certificates in member.etcd, and none are configured", system.Now.WhyNot, StringComparison.Ordinal);
    }

    /// <summary>The running generation stays even if etcd has forgotten it, and new members join it.</summary>
    [Fact]
    public async Task A_restore_of_etcd_creates_no_second_management_cluster()
    {
        await using var bench = new SiteBench(output);
        bench.Register.PutBack(6);
        bench.Start(A);
        bench.Start(B);
        await bench.TogetherAsync(A, B);
        bench.Register.PutBack(3);
        await bench.UntilAsync("the line to stand there again", () => bench.Register.Line == 7);
        bench.Start(W);
        await bench.TogetherAsync(A, B, W);
    }

    [Fact]
    public async Task Invalid_Akka_settings_keep_the_member_out_and_are_reported()
    {
        await using var bench = new SiteBench(output);
        bench.Start(A, akka: "akka { cluster { gossip-interval = soon } }");
        await bench.UntilAsync("it to say so", () => bench[A].Now.WhyNot.StartsWith("it cannot be started: ", StringComparison.Ordinal));
        bench.Log.Say("test", bench[A].Now.WhyNot);
    }
}
