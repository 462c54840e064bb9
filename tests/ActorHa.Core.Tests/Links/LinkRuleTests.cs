using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>When a host counts as isolated, and when it is fenced for that. rainbowdash judges; applejack has the VMs.</summary>
public sealed class LinkRuleTests
{
    [Theory]
    [InlineData(10, 45.0, true)]
    [InlineData(9, 45.0, false)]
    [InlineData(10, 44.0, false)]
    [InlineData(600, null, false)]
    public void A_host_is_isolated_by_one_that_has_had_the_link_for_port_grace(double lostFor, double? hadFor, bool isIsolated) =>
        Assert.Equal(isIsolated, Records<HostIsolated>(Seeing(Site().Later(10), lostFor, hadFor)));

    [Fact]
    public void A_host_that_has_just_returned_is_not_isolated_by_what_it_said_before() =>
        Assert.False(Records<HostIsolated>(Seeing(Site().Later(9), lostFor: 600, hadFor: 600)));

    [Theory]
    [InlineData(121, 600, 600.0, true)]
    [InlineData(119, 600, 600.0, false)]
    [InlineData(121, 119, 600.0, false)]
    [InlineData(121, 600, 119.0, false)]
    [InlineData(121, 600, null, false)]
    public void An_isolated_host_is_fenced_when_no_VM_has_left_for_the_limit_while_another_host_had_the_link(
        double isolatedFor, double lostFor, double? hadFor, bool isFenced) =>
        Assert.Equal(isFenced, Records<FenceRequested>(Seeing(Isolated(Site()).Later(isolatedFor), lostFor, hadFor)));

    [Fact]
    public void Each_VM_that_leaves_begins_the_limit_again()
    {
        var c = Site();
        Seeing(c.And(new HostIsolated(A, Owned(c) + 1)).Later(121), 600, 600).Decides().ThenRecords<HostIsolated>();
    }

    [Fact]
    public void An_isolated_host_is_not_fenced_for_VMs_that_no_other_host_could_take()
    {
        var c = Site(b => b.Hosts[B] = b.Hosts[B] with { MemoryMb = 1 });
        Assert.False(Records<FenceRequested>(Seeing(Isolated(c).Later(121), 600, 600)));
    }

    [Theory]
    [InlineData("maintenance")]
    [InlineData("cluster stop")]
    [InlineData("observe mode")]
    public void Outside_the_normal_mode_a_host_is_neither_isolated_nor_fenced(string mode)
    {
        Event began = mode switch
        {
            "maintenance" => new MaintenanceBegan("ann", null),
            "cluster stop" => new ClusterStopBegan("ann", true, null),
            _ => new ProtectionEnded("ann"),
        };
        Assert.DoesNotContain(Seeing(Site().And(began), 600, 600).Settle(), e => e is HostIsolated);
        Assert.DoesNotContain(Seeing(Isolated(Site()).And(began).Later(121), 600, 600).Settle(), e => e is FenceRequested);
    }

    [Fact]
    public void A_backup_does_not_keep_unreachable_VMs_there_beyond_the_limit()
    {
        var c = Site();
        c.And([.. c.State.Vms.Keys.Where(vm => c.State.Owns(A, vm)).Select(vm => new VmOperationBegan(vm, A, I(1), Backup))]);
        Assert.True(Records<FenceRequested>(Seeing(Isolated(c).Later(121), 600, 600)));
    }

    [Fact]
    public void An_isolated_host_is_no_target()
    {
        var c = Site().And(new HostIsolated(B, 0));
        Assert.Null(MoveTargets.Best(c.State, c.As(A).View, Mail));
    }

    [Fact]
    public void An_isolation_ends_with_the_second_link() =>
        Case.TheSite().As(A).And(new HostIsolated(A, 4)).Decides().ThenRecords<HostReconnected>();

    private static Case Site(Action<World.Site.Builder>? change = null) => Case.TheSite(b =>
    {
        b.OnSecondLink.AddRange([A, B]);
        change?.Invoke(b);
    }).As(B);

    private static int Owned(Case c) => c.State.Vms.Keys.Count(vm => c.State.Owns(A, vm));

    private static Case Isolated(Case c) => c.And(new HostIsolated(A, Owned(c)));

    private static Case Seeing(Case c, double lostFor, double? hadFor) => c.Sees(A, Verdict.Alive).Sees(v => v with
    {
        Links = new()
        {
            WithoutGuestLink = v.Links.WithoutGuestLink.Add(A, v.Now - Sec(lostFor)),
            HasGuestLinkSince = hadFor is { } seconds ? v.Now - Sec(seconds) : null,
        },
    });

    private static bool Records<T>(Case c) => c.Decides().Findings.Next?.Events.OfType<T>().Any() == true;
}
