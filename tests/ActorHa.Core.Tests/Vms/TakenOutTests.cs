using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>A new configuration leaves out a VM that runs: it is to be stopped, with its file systems intact.</summary>
public sealed class TakenOutTests
{
    private static readonly VmName Post = new("post");

    [Fact]
    public void A_removed_vm_keeps_its_stop_grace()
    {
        var c = Applies(TheSite());
        Assert.Equal((VmMode.Stop, Sec(30)), Stops(c));
        c.Sees(Mail, VmCondition.Stopping, 1, c.Index).Later(39).Decides().ThenSaysNo("mail was stopped on applejack, but its process");
        c.Later(2).Decides().ThenSays("mail was stopped on applejack, but its process", alarm: true);
    }

    [Fact]
    public void A_removed_vms_memory_is_in_use_until_it_has_ended()
    {
        var before = HostCapacity.MemoryUsed(TheSite().State, A);
        var c = Applies(TheSite());
        Assert.Equal(before, HostCapacity.MemoryUsed(c.State, A));
        Assert.Equal(before - 96, HostCapacity.MemoryUsed(c.And(new VmReleased(Mail, E(1), false)).State, A));
    }

    /// <summary>A block that got another name is two VMs for the cluster, and writes to the same disks.</summary>
    [Fact]
    public void A_new_vm_starts_when_the_removed_vm_has_ended()
    {
        var c = Applies(TheSite(), b => b.Vms[Post] = b.Vms[Mail]).As(A);
        Assert.DoesNotContain(c.Settle(), e => e is VmAssigned);
        Assert.StartsWith("waits until mail, which was taken out, has ended on applejack", c.State.Vm(Post).Waiting, StringComparison.Ordinal);
        Assert.Contains(c.And(new VmReleased(Mail, E(1), false)).As(A).Settle(), e => e is VmAssigned a && a.Vm == Post);
    }

    /// <summary>It would wait for a host that is lost for good.</summary>
    [Fact]
    public void A_removed_vms_host_is_powered_off_for_a_new_vm_alone()
    {
        static Case Silent(Action<World.Site.Builder>? more) => Applies(TheSite(), more)
            .And(new VmReleased(Lists, E(2), false), new VmReleased(Tickets, E(3), false), new VmReleased(MonitorVm, E(4), false))
            .As(B).Sees(A, Verdict.Silent);
        Silent(null).Decides().ThenRecordsNo<FenceRequested>().ThenSays("applejack is silent; it has no VMs to fail over, so it is not fenced");
        Silent(b => b.Vms[Post] = b.Vms[Mail]).Decides().ThenRecords<FenceRequested>(r => r.Host == A);
    }

    /// <summary>An operator applies a file without mail.</summary>
    private static Case Applies(Case site, Action<World.Site.Builder>? more = null)
    {
        var next = World.Site.Config(b =>
        {
            more?.Invoke(b);
            b.Vms.Remove(Mail);
        });
        var told = site.Commands(new ApplyConfig("text 2", "sha2", next, 1, "operator"));
        return site.Enter([.. told.Findings.Next!.Events]);
    }

    private static (VmMode Mode, TimeSpan Grace) Stops(Case c)
    {
        var stops = c.As(A).Decides().ThenBecause("mail is stopped on applejack: it is no longer configured").Findings.Next!;
        var order = c.AndMine([.. stops.Events]).Orders().Vms[Mail];
        return (order.Mode, order.Grace);
    }
}
