using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Which unmanaged guests are a finding, which are added, and that an added one stays as it is.</summary>
public sealed class NewGuestTests
{
    private static readonly HostGuest Web = new("proxmox", "105", "web") { Identity = "first" };
    private static readonly VmName Wiki = new("wiki");

    private static ClusterConfig With(NewGuestPolicy policy, params string[] ignored) =>
        ClusterConfig.None with { Policies = new() { NewGuests = policy }, Ignored = [.. ignored] };

    [Fact]
    public void The_next_guest_under_an_ignored_id_is_not_ignored()
    {
        var config = With(NewGuestPolicy.Warn, NewGuests.IgnoreEntry(Web));
        Assert.True(NewGuests.IsIgnored(config, Web));
        Assert.False(NewGuests.IsIgnored(config, Web with { Identity = "second" }));
    }

    [Theory]
    [InlineData(NewGuestPolicy.Warn, false, false)]
    [InlineData(NewGuestPolicy.Protect, false, true)]
    [InlineData(NewGuestPolicy.Ignore, true, false)]
    public void The_policy_decides_how_a_new_guest_is_treated(NewGuestPolicy policy, bool isIgnored, bool isAdded) =>
        Assert.Equal((isIgnored, isAdded), (NewGuests.IsIgnored(With(policy), Web), NewGuests.IsToAdd(With(policy), Web)));

    [Fact]
    public void An_entry_outweighs_the_policy_and_a_tag_outweighs_both()
    {
        Assert.False(NewGuests.IsToAdd(With(NewGuestPolicy.Protect, "proxmox/105"), Web));
        Assert.True(NewGuests.IsToAdd(With(NewGuestPolicy.Ignore, "proxmox/105"), Web with { IsTagged = true }));
    }

    [Fact]
    public void A_bare_qemu_process_is_never_added() =>
        Assert.False(NewGuests.IsToAdd(With(NewGuestPolicy.Protect), Web with { Driver = "qemu" }));

    private static Case AddedAsStopped(VmCondition onApplejack)
    {
        var c = Case.TheSite();
        var file = FileWith(c, b => b.Vms[Wiki] = b.Vms[Lists] with { MemoryMb = 1, Driver = "libvirt", Definition = "its own" });
        c.After(file with { KeepStopped = [Wiki] });
        foreach (var (host, condition) in new[] { (B, VmCondition.Absent), (A, onApplejack) })
        {
            c.As(host).Sees(Wiki, condition).Sees(Wiki, seen => seen with { SearchedSince = c.Index });
            Assert.DoesNotContain(c.Settle(), e => e is VmStarting or VmStopping or VmStrayFound);
        }
        return c;
    }

    [Fact]
    public void A_stopped_guest_that_is_added_stays_stopped() =>
        Assert.Equal(VmPhase.Stopped, AddedAsStopped(VmCondition.Absent).State.PhaseOf(Wiki));

    [Fact]
    public void A_guest_added_as_stopped_that_was_started_meanwhile_is_adopted_and_wanted() =>
        Assert.True(AddedAsStopped(VmCondition.Running).State.Vm(Wiki) is { Active: true, Wanted: true });
}
