using ActorHa.Agent.Os;
using ActorHa.Agent.Tests.Os;
using ActorHa.Agent.Watching;
using ActorHa.TestKit;

namespace ActorHa.Agent.Tests.Watching;

/// <summary>Dead ports and paths. <c>ops/storage-lab redundancy</c> tries the same on a real kernel.</summary>
public sealed class RedundancyTests : IDisposable
{
    private const string Head = "san: 0 131072 multipath 2 0 0 0 1 1 A 0", First = "8:16 A 0", Second = "8:32 A 0";

    private readonly TempFolder _sysfs = new();

    public void Dispose() => _sysfs.Dispose();

    [Theory]
    [InlineData("up", "up", "1", null)]
    [InlineData("down", "down", "1", "the bond bond0 has 1 of 2 ports (no link on eno2)")]
    [InlineData("up", "down", "1", "the bond bond0 has 1 of 2 ports (no link on eno2)")]
    [InlineData("down", "down", "", null)]
    public void A_port_without_a_link_counts_in_a_bond_that_is_set_up(string mii, string state, string carrier, string? fault)
    {
        _sysfs.File("bonding_masters", "bond0\n");
        _sysfs.File("bond0/bonding/slaves", "eno1 eno2\n");
        _sysfs.File("bond0/carrier", carrier);
        _sysfs.File("eno1/bonding_slave/mii_status", "up\n");
        _sysfs.File("eno2/bonding_slave/mii_status", mii);
        _sysfs.File("eno2/operstate", state);
        Assert.Equal(fault, new Bonds(_sysfs.Path).Faults().SingleOrDefault());
    }

    [Fact]
    public void A_failed_path_counts_and_so_does_one_that_has_disappeared_until_a_person_accepts_that()
    {
        _sysfs.File("class/block/dm-0/dm/name", "san\n");
        _sysfs.File("class/block/dm-0/dm/uuid", "mpath-31\n");
        var counts = Path.Combine(_sysfs.Path, "counts");
        Assert.Null(FaultOf($"{Head} 2 0 {First} {Second}\nbackup: 0 8 multipath 2 0 0 0 1 1 E 0 1 0 8:48 F 1"));
        Assert.Equal("the multipath device san has 1 of 2 paths (failed: 8:32)", FaultOf($"{Head} 2 0 {First} 8:32 F 1"));
        Assert.Equal("the multipath device san has 1 of 2 paths (the others have disappeared)", FaultOf($"{Head} 1 0 {First}"));
        File.Delete(counts);
        Assert.Null(FaultOf($"{Head} 1 0 {First}"));

        // Each look is that of a new agent.
        string? FaultOf(string status) =>
            new MultipathDevices(counts, _sysfs.Path) { Status = () => status }.Faults(["dm-0"]).SingleOrDefault();
    }

    [Fact]
    public void One_alarm_begins_and_ends_only_when_its_state_has_lasted_a_minute()
    {
        var time = new FakeTimeProvider();
        string[] faults = [];
        var monitor = new RedundancyMonitor(new("pve1"), () => faults, time);
        Assert.Equal(0, AlarmsAfter(45, "a port"));
        Assert.Equal(0, AlarmsAfter(15));
        Assert.Equal(0, AlarmsAfter(45, "a port"));
        Assert.Equal(1, AlarmsAfter(30, "a port"));
        var key = AlarmIdentity.KeyOf(monitor.Alarms[0]);
        Assert.Equal(1, AlarmsAfter(45));
        Assert.Equal(1, AlarmsAfter(15, "a port", "a path"));
        var alarm = monitor.Alarms[0];
        Assert.Equal((key, "pve1 has lost redundancy: a port; a path"), (AlarmIdentity.KeyOf(alarm), alarm.Because));
        Assert.Equal(0, AlarmsAfter(75));

        int AlarmsAfter(int seconds, params string[] lost)
        {
            faults = lost;
            for (var passed = 0; passed < seconds; passed += 15)
            {
                monitor.Look();
                time.Advance(TimeSpan.FromSeconds(15));
            }
            return monitor.Alarms.Count;
        }
    }
}
