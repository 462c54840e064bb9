using System.Text.Json;
using ActorHa.Agent.Clustering;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Journal.Etcd;
using ActorHa.Ports.Api;
using Akka.Actor;
using Akka.Remote.Transport.DotNetty;

namespace ActorHa.FaultyAgent;

/// <summary>Tries to get a configuration applied, on a lab's machine that has a copy of the witness's files.</summary>
public static class CopiedWitness
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    /// <summary>Writes it into the journal, sends it to the first peer through the management cluster, and prints both answers.</summary>
    public static async Task<int> RunAsync(string memberFile, string configuration, string ownAddress)
    {
        var (settings, read) = (MemberSettingsReader.Load(memberFile).Whole(), ClusterConfigReader.Load(configuration));
        var (tls, (host, peer)) = (settings.Etcd.Tls!, settings.Peers.First());
        await using var etcd = new EtcdConnections(
            new EtcdOptions { Members = [new(host, peer.Etcd!)], Tls = new(tls.CaFile, tls.CertificateFile, tls.KeyFile) });
        var journal = new EtcdJournalStore(etcd, settings.Cluster);
        while (!await AppendAsync(journal, host, read)) await Task.Delay(100);
        Console.WriteLine("the journal has the entry");

        var register = await new EtcdSiteRegister(etcd, settings.Cluster).ReadAsync(Timeout, default);
        using var trust = ClusterTrust.Load(tls);
        // Passive connections and batching are off as in ClusterAkkaConfig, because both can lose an answer.
        var remote = $$"""
            akka.actor.provider = remote
            akka.remote.use-passive-connections = off
            akka.remote.dot-netty.tcp { hostname = {{ownAddress}}, port = 0, enable-ssl = true, batching.enabled = off }
            """;
        using var actors = ActorSystem.Create("copy", BootstrapSetup.Create().WithConfig(remote)
            .And(ClusterSerializer.SetupOf([.. new CommandForwarder(new(), null!, null!, null!).Messages]))
            .And(new DotNettySslSetup(trust.Own, false, true, (shown, _, _, _, _) => shown is not null)));
        var orders = actors.ActorSelection($"akka.ssl.tcp://site-{register!.Line}@{peer.Heartbeat}/user/orders");
        await ConnectAsync(orders);
        var json = JsonSerializer.Serialize(new ApplyConfigCommand(read.Text, 2, "thief"), ApiContract.Json);
        var turn = await orders.Ask<ForwardingTicket>(new ForwardingTicketRequested(), Timeout);
        Console.WriteLine(await orders.Ask<CommandDecided>(new CommandForwarded(turn.Ticket, ApiContract.ConfigApply, json), Timeout));
        return 0;
    }

    /// <summary>The host answers on a connection of its own, and drops the answer if that takes more than 3 s to open.</summary>
    private static async Task ConnectAsync(ActorSelection orders, int attempts = 3)
    {
        try
        {
            await orders.Ask<ForwardingTicket>(new ForwardingTicketRequested(), Timeout);
        }
        catch (AskTimeoutException) when (attempts > 1)
        {
            await ConnectAsync(orders, attempts - 1);
        }
    }

    /// <summary>The entry is right in all but its signature.</summary>
    private static async Task<bool> AppendAsync(EtcdJournalStore journal, MemberName host, ClusterConfigResult read)
    {
        var tail = await journal.ReadAsync(0, Timeout, default);
        var state = tail.Entries.Aggregate(ClusterState.Empty, (s, stored) => s.Evolve(JournalCodec.Decode(stored.Bytes.Span)));
        var (head, applied) = (tail.Head!, new ConfigurationApplied(state.ConfigNumber + 1, "", read.Text, read.Whole(), "thief"));
        var after = state.Evolve([applied], head.Index + 1);
        var bytes = JournalCodec.Encode(new JournalEntry(
            head.Lineage, after.Index, "copy", host, DateTimeOffset.UtcNow, "", "", [], head.Hash, JournalCodec.Hash(after), [applied]));
        var next = new JournalHead(head.Lineage, after.Index, JournalCodec.Hash(bytes));
        return await journal.AppendAsync(head, next, bytes, Timeout, default) is Ports.AppendCommitted;
    }
}
