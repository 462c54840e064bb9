using System.Net;
using ActorHa.Core;
using ActorHa.Drivers.Journal.Etcd;
using ActorHa.Ports;
using ActorHa.Testing;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Journal;

/// <summary>A machine that etcd does not list stays away from the journal. All members of this etcd are at the loopback address.</summary>
public sealed class EtcdMembershipTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    [NeedsFact("etcd")]
    public async Task A_replaced_or_removed_machine_writes_no_pulse_and_a_member_does()
    {
        await using var cluster = await EtcdCluster.StartAsync();
        var (spike, stranger) = (EtcdCluster.Names[2], new MemberName("gone"));
        foreach (var (name, reason) in new[] { (spike, "spike is now at 127.0.0.1"), (stranger, "was removed") })
        {
            var old = new EtcdMembershipGuard(name, _ => false);
            await using var members = new EtcdConnections(cluster.Options()) { Membership = old };
            await Eventually.TrueAsync(async () => !await PulsesAsync(members, name) && old.IsKnown, "a verdict");
            Assert.Contains(reason, old.WhyExcluded);
        }

        var isMember = true;
        var membership = new EtcdMembershipGuard(EtcdCluster.Names[0], at => isMember && IPAddress.IsLoopback(at)) { Validity = TimeSpan.Zero };
        await using var own = new EtcdConnections(cluster.Options()) { Membership = membership };
        IEnumerable<MemberName> pulsed = [];
        await Eventually.TrueAsync(async () =>
        {
            var pulse = await new EtcdJournalStore(own, "test").PulseAsync(EtcdCluster.Names[0], "x"u8.ToArray(), Patience, None);
            pulsed = pulse.Pulses.Keys;
            return pulsed.Any();
        }, "a member's pulse");
        Assert.Equal([EtcdCluster.Names[0]], pulsed);

        var store = new EtcdJournalStore(own, "test");
        await JournalStoreContract.Committed(store, JournalHead.Empty, "one");

        // It is replaced while it is cut off, and its agent runs on.
        isMember = false;
        await Eventually.TrueAsync(async () => !await PulsesAsync(own, spike) && membership.WhyExcluded is not null, "a new verdict");
        await Assert.ThrowsAsync<JournalUnavailableException>(() => store.ReadFromAnyMemberAsync(0, Patience, None));
    }

    [NeedsFact("etcd")]
    public async Task A_member_reads_committed_entries_from_the_last_etcd_member_that_runs()
    {
        await using var cluster = await EtcdCluster.StartAsync();
        var last = await cluster.LeaderAsync();
        var others = EtcdCluster.Names.Remove(last);
        var membership = new EtcdMembershipGuard(others[0], IPAddress.IsLoopback) { Validity = TimeSpan.Zero };
        await using var members = new EtcdConnections(cluster.Options(others[0])) { Membership = membership };
        var store = new EtcdJournalStore(members, "test");
        var one = await JournalStoreContract.Committed(store, JournalHead.Empty, "one");
        var two = await JournalStoreContract.Committed(store, one, "two");

        foreach (var other in others) cluster.KillMember(other);
        Assert.IsType<AppendUnknown>(await JournalStoreContract.Append(store, two, "three", patience: 1));
        await Assert.ThrowsAsync<JournalUnavailableException>(() => store.ReadAsync(1, Patience, None));

        var tail = await store.ReadFromAnyMemberAsync(1, TimeSpan.FromSeconds(30), None);
        Assert.Equal(two, tail.Head);
        Assert.Equal([2L], tail.Entries.Select(entry => entry.Index));
        await Assert.ThrowsAsync<JournalUnavailableException>(() => store.ReadFromAnyMemberAsync(2, Patience, None));
    }

    private static async Task<bool> PulsesAsync(EtcdConnections members, MemberName name) =>
        (await new EtcdJournalStore(members, "test").PulseAsync(name, "x"u8.ToArray(), Patience, None)).Accepted;
}
