using ActorHa.Core;
using ActorHa.Drivers.Journal.Etcd;
using ActorHa.Ports;
using ActorHa.TestKit;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Journal;

/// <summary>What the site system's members agree on, in etcd and in the register that other tests use.</summary>
public sealed class SiteRegisterTests
{
    private static readonly MemberName A = new("applejack"), B = new("rainbowdash");
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    [Fact]
    public async Task The_register_in_memory_meets_the_contract()
    {
        var register = new MemorySiteRegister();
        await KeepsItsContractAsync(register, register, member =>
        {
            register.Pulse(member);
            return Task.CompletedTask;
        });
    }

    [NeedsFact("etcd")]
    public async Task The_register_in_etcd_meets_the_contract()
    {
        await using var cluster = await EtcdCluster.StartAsync();
        await using var one = new EtcdConnections(cluster.Options());
        await using var other = new EtcdConnections(cluster.Options(EtcdCluster.Names[1]));
        await using var journal = new EtcdJournalStore(one, "pony");
        Task PulseAsync(MemberName member) => journal.PulseAsync(member, new byte[] { 1 }, Patience, default);
        await KeepsItsContractAsync(new EtcdSiteRegister(one, "pony"), new EtcdSiteRegister(other, "pony"), PulseAsync);
        // Beside the journal, not in it.
        Assert.Null((await journal.ReadAsync(0, Patience, default)).Head);
        Assert.Equal(0, (await new EtcdSiteRegister(one, "elsewhere").ReadAsync(Patience, default))!.Line);
        Assert.Null(await new EtcdSiteRegister(one, "pony").ReadAsync(TimeSpan.Zero, default));
    }

    private static async Task KeepsItsContractAsync(ISiteRegister one, ISiteRegister other, Func<MemberName, Task> pulse)
    {
        var empty = (await one.ReadAsync(Patience, default))!;
        Assert.Equal((0, 0, 0), (empty.Line, empty.Claims.Count, empty.Pulses.Count));

        // Of those who begin the same line one is first.
        var begun = await Task.WhenAll(one.BeginAsync(0, 1, A, Patience, default), other.BeginAsync(0, 1, B, Patience, default));
        Assert.Single(begun, yes => yes);
        var founder = begun[0] ? A : B;
        var first = (await other.ReadAsync(Patience, default))!;
        Assert.Equal((1, new SiteClaim(1, 1)), (first.Line, Assert.Single(first.Claims, c => c.Key == founder).Value));

        Assert.False(await one.BeginAsync(0, 1, A, Patience, default));
        Assert.True(await one.BeginAsync(1, 9, A, Patience, default));
        Assert.True(await other.SayAsync(B, new SiteClaim(9, 2), Patience, default));
        await pulse(A);
        var before = (await one.ReadAsync(Patience, default))!;
        await pulse(A);
        var after = (await one.ReadAsync(Patience, default))!;
        Assert.Equal((9, new SiteClaim(9, 1), new SiteClaim(9, 2)), (after.Line, after.Claims[A], after.Claims[B]));
        Assert.True(after.Pulses[A] > before.Pulses[A]);
        Assert.False(after.Pulses.ContainsKey(B));
    }
}
