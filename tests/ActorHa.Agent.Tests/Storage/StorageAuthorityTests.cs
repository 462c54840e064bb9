using ActorHa.Agent.Quorum;
using ActorHa.Agent.Storage;
using ActorHa.Agent.Tests.Fencing;
using ActorHa.Core;

namespace ActorHa.Agent.Tests.Storage;

/// <summary>Rule 24 after a stall of the decision loop.</summary>
public sealed class StorageAuthorityTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_client_is_evicted_only_if_a_current_view_arrives_in_time(bool arrives)
    {
        var (self, lost, mail, boot) = (new MemberName("rainbowdash"), new MemberName("applejack"), new VmName("mail"), new Incarnation(1));
        var client = new StorageClient("ceph", "rbd/mail", "client.4711");
        var state = PowerOnly.Site(lost, "192.0.2.7")
            .With(lost, h => h with { Joined = boot, Over = boot })
            .With(self, h => h with { Joined = boot, Admitted = boot })
            .With(mail, vm => vm with { Owner = new(self, boot), Clients = new(new(lost, boot), [client], 1) });
        var (readModel, now, readings) = (new ClusterReadModel(), default(Instant), 0);
        Show();
        now += TimeSpan.FromMinutes(1);

        var authority = new StorageAuthority(readModel, _ => throw new NotSupportedException(), () =>
        {
            now += View.TooLate / 4;
            if (arrives && ++readings > 6) Show();
            return now;
        });
        Assert.Equal(arrives ? [client] : [], authority.Evictable(mail));

        void Show() => readModel.Publish(
            new DecisionSnapshot(state, new(1, 3, ""), 3, new View { Self = self, Run = new("run"), Quorate = true, Now = now }, [], null));
    }
}
