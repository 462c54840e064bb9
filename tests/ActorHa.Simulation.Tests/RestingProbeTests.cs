using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation.Tests;

/// <summary>Which quorum probes write to the voters' disks.</summary>
public sealed class RestingProbeTests
{
    [Fact]
    public void At_rest_one_probe_in_ten_writes_and_each_member_stays_quorate()
    {
        var world = Play("boot");
        Assert.All(world.Members, member => Assert.InRange(ShareOfWrites(world, member), 0.05, 0.15));
        Assert.All(world.Members, member => Assert.True(member.Mind!.View.Quorate));
    }

    [Fact]
    public void A_host_with_a_watchdog_always_writes()
    {
        var world = Play("boot watchdog=10");
        Assert.All(world.Hosts, host => Assert.Equal(1, ShareOfWrites(world, host)));
        Assert.InRange(ShareOfWrites(world, world.Members[^1]), 0.05, 0.15);
    }

    [Theory]
    [InlineData("boot\nchassis ignores yes\nfreeze applejack")]
    [InlineData("installed witness previous\nboot")]
    [InlineData("boot\nquota applejack 100\nquota rainbowdash 100\nquota witness 100")]
    public void Every_probe_writes_during_a_fence_or_an_upgrade_and_after_a_refused_write(string story)
    {
        var world = Play(story);
        Assert.Equal(1, ShareOfWrites(world, world.Hosts[1]));
    }

    private static WorldModel Play(string story)
    {
        var player = new Player();
        player.Play($"{story}\nrun 600\n{Player.Bar}\n");
        return player.World;
    }

    private static double ShareOfWrites(WorldModel world, SimMember member)
    {
        List<SendQuorumProbe> probes = [];
        member.Gate += effect =>
        {
            if (effect is SendQuorumProbe probe) probes.Add(probe);
            return true;
        };
        world.Run(200);
        return (double)probes.Count(probe => !probe.MayOnlyRead) / probes.Count;
    }
}
