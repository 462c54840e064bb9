using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Tests.Watching;

/// <summary>Each quorum probe asks whether etcd is nearly full. An exception there would count as a write that etcd has refused.</summary>
public sealed class EtcdAlarmsTests
{
    [Fact]
    public void Etcd_is_not_nearly_full_while_no_metrics_can_be_read() =>
        Assert.Equal("", EtcdAlarms.WhyNearlyFull(new Dictionary<MemberName, StoreFigures>()));

    [Theory]
    [InlineData(79, "")]
    [InlineData(80, "etcd's database on b uses 80 % of its quota")]
    public void The_fullest_member_counts(long bytes, string expected)
    {
        var roomy = new StoreFigures("3.4.23", false, TimeSpan.Zero, TimeSpan.Zero, 10) { Quota = 100 };
        var members = new Dictionary<MemberName, StoreFigures> { [new("a")] = roomy, [new("b")] = roomy with { Bytes = bytes } };

        Assert.Equal(expected, EtcdAlarms.WhyNearlyFull(members));
    }
}
