using ActorHa.Agent.Watching;
using Xunit;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Tests.Watching;

public class AlarmIdentityTests
{
    private static readonly AlarmDto Slow = new("slow-disk", "etcd needs 120 ms for a sync") { Subject = "pve1" };

    [Fact]
    public void A_changed_text_makes_no_new_alarm() =>
        Assert.Equal(AlarmIdentity.KeyOf(Slow), AlarmIdentity.KeyOf(Slow with { Because = "etcd needs 2 s for a sync" }));

    [Fact]
    public void Alarms_about_different_subjects_are_different_alarms() =>
        Assert.NotEqual(AlarmIdentity.KeyOf(Slow), AlarmIdentity.KeyOf(Slow with { Subject = "pve2" }));
}
