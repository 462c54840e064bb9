using ActorHa.Agent.Watching;
using Xunit;

namespace ActorHa.Agent.Tests.Watching;

public class AlarmIdentityTests
{
    [Theory]
    [InlineData("the disk under etcd of pve1 needs 120 ms for a sync", "the disk under etcd of pve1 needs 98.5 ms for a sync")]
    [InlineData("the clock says 2026-12-20 23:59Z, and is behind", "the clock says 2026-12-21 00:00Z, and is behind")]
    public void A_changed_number_or_timestamp_makes_no_new_alarm(string before, string after) =>
        Assert.Equal(AlarmIdentity.Of(before), AlarmIdentity.Of(after));

    [Theory]
    [InlineData("the disk under etcd of pve1 needs 120 ms for a sync", "the disk under etcd of pve2 needs 120 ms for a sync")]
    [InlineData("10.1.0.9 does not answer", "10.2.0.9 does not answer")]
    [InlineData("node-1 does not answer", "node-2 does not answer")]
    public void Alarms_about_different_subjects_are_different_alarms(string one, string other) =>
        Assert.NotEqual(AlarmIdentity.Of(one), AlarmIdentity.Of(other));
}
