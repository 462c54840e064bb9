using ActorHa.Agent.Quorum;
using ActorHa.Agent.Storage;
using ActorHa.Agent.Tests.Fencing;
using ActorHa.Core;

namespace ActorHa.Agent.Tests.Storage;

/// <summary>Rule 24 after a stall of the decision loop.</summary>
public sealed class StorageAuthorityTests
{
    private static readonly MemberName Self = new("rainbowdash"), Lost = new("applejack");
    private static readonly VmName Mail = new("mail");

    private readonly ClusterReadModel _readModel = new();
    private Instant _now;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_client_is_evicted_only_if_a_current_view_arrives_in_time(bool arrives)
    {
        var client = new StorageClient("ceph", "rbd/mail", "client.4711");
        var state = StateWith(client);
        Show(state, CurrentView());
        _now += TimeSpan.FromMinutes(1);

        var readings = 0;
        var evictable = EvictableWhile(() =>
        {
            if (arrives && ++readings > 6) Show(state, CurrentView());
        });
        Assert.Equal(arrives ? [client] : [], evictable);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4)]
    public void With_the_timers_of_a_new_site_a_start_outwaits_a_stall_and_then_evicts(int secondsWithoutQuorum)
    {
        var client = new StorageClient("ext4", "lvm:vm-302-disk-0", "applejack") { IsOfAnyBoot = true };
        var state = StateWith(client).With(Lost, h => h with { SwitchedOff = new(0, ByOperator: false, 0, 0) });
        state = state with { Config = state.Config with { Timers = new() { SuspectAfter = SiteDefaults.SuspectAfter } } };
        var (stalledAt, readsOff) = (_now, PeerView.Unheard with { Verdict = Verdict.PoweredOff, Power = Power.Off });
        ShowLateView();

        Assert.Equal([client], EvictableWhile(ShowLateView));
        Assert.True(_now - stalledAt >= SiteDefaults.SuspectAfter);

        void ShowLateView() => Show(state, CurrentView() with
        {
            LateAt = stalledAt,
            Quorate = _now - stalledAt >= TimeSpan.FromSeconds(secondsWithoutQuorum),
            Peers = CurrentView().Peers.SetItem(Lost, readsOff),
        });
    }

    [Fact]
    public void An_overlay_counts_as_left_only_if_the_journal_has_seen_a_guest_leave_it()
    {
        Show(ClusterState.Empty with { ReplacedDisks = [new("/srv/mail.backup", Mail, WasInFile: false)] }, CurrentView());
        var authority = new StorageAuthority(_readModel, _ => throw new NotSupportedException(), () => _now);
        Assert.Equal((true, false), (authority.WasLeft("/srv/mail.backup"), authority.WasLeft("/srv/mail.nightly")));
    }

    private static ClusterState StateWith(StorageClient client)
    {
        var boot = new Incarnation(1);
        return PowerOnly.Site(Lost, "192.0.2.7")
            .With(Lost, h => h with { Joined = boot, Over = boot })
            .With(Self, h => h with { Joined = boot, Admitted = boot })
            .With(Mail, vm => vm with { Owner = new(Self, boot), Clients = new(new(Lost, boot), [client], 1) });
    }

    /// <summary>Each look at the clock advances it, and calls <paramref name="step"/>.</summary>
    private IReadOnlyList<StorageClient> EvictableWhile(Action step)
    {
        var authority = new StorageAuthority(_readModel, _ => throw new NotSupportedException(), () =>
        {
            _now += View.TooLate / 4;
            step();
            return _now;
        });
        return authority.Evictable(Mail);
    }

    private View CurrentView() => new() { Self = Self, Run = new("run"), Quorate = true, Now = _now };

    private void Show(ClusterState state, View view) => _readModel.Publish(new DecisionSnapshot(state, new(1, 3, ""), 3, view, [], null));
}
