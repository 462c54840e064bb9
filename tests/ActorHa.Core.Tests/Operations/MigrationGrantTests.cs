using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>The target's hook asks whether a guest that somebody migrates may get a process there.</summary>
public sealed class MigrationGrantTests
{
    private static readonly HypervisorTask Migration = new(OperationKind.Migration, "ann", "task1");
    private static readonly RequestStart Receive = new(Mail, Migration with { User = "root" });

    [Fact]
    public void The_grant_opens_a_migration_and_leaves_the_vm_with_its_owner()
    {
        var c = SiteOf("proxmox").And(new VmOperationBegan(Mail, A, I(1), Migration)).After(Receive);
        Assert.Equal(A, c.State.Vm(Mail).Owner!.Host);
        Assert.Equal(Migration, c.State.OperationOf(Mail)!.Task);
        Assert.Equal(
            new(B, I(1)) { IsCommittedByHypervisor = true, Phase = MigrationPhase.Sending },
            c.State.OperationOf(Mail)!.Migration! with { Id = 0 });
    }

    [Fact]
    public void A_second_process_is_not_granted() => SiteOf("proxmox").After(Receive).Commands(Receive).ThenRecordsNo<VmStartGranted>();

    [Fact]
    public void An_incoming_migration_is_refused_during_another_operation() =>
        SiteOf("proxmox").And(new VmOperationBegan(Mail, A, I(1), Backup)).Commands(Receive).ThenRecordsNo<VmStartGranted>();

    [Fact]
    public void An_incoming_migration_is_refused_on_the_owner() =>
        SiteOf("proxmox").As(A).Commands(Receive).ThenNothing("does not run on another host");

    [Fact]
    public void An_incoming_migration_is_refused_while_the_guest_does_not_run() =>
        SiteOf("proxmox").And(new VmExited(Mail, E(1), false)).Commands(Receive).ThenNothing("is not running on applejack");

    [Fact]
    public void A_container_starts_on_the_target_only_after_the_source_has_recorded_its_end()
    {
        var start = new RequestStart(Mail, new(OperationKind.Start, "ann", "task2"));
        var c = SiteOf("proxmox-lxc");
        c.Commands(start).ThenRecordsNo<VmStartGranted>();
        c.And(new VmOperationBegan(Mail, A, I(1), Migration)).Commands(start).ThenRecordsNo<VmStartGranted>();
        c.And(new VmExited(Mail, E(1), false)).Commands(start).ThenRecords<VmStartGranted>().ThenRecordsNo<VmAssigned>();
        SiteOf("proxmox-lxc").And(new VmExited(Mail, E(1), false)).Commands(start).ThenRecordsNo<VmStartGranted>();
    }
}
