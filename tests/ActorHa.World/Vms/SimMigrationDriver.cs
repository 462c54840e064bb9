using ActorHa.Core;

namespace ActorHa.World;

/// <summary>Executes the steps of one VM's live migrations for one agent process, as the drivers do.</summary>
/// <param name="world">The world.</param>
/// <param name="host">The agent's host.</param>
/// <param name="vm">Which VM.</param>
/// <param name="box">Takes the answers.</param>
internal sealed class SimMigrationDriver(WorldModel world, SimMember host, VmName vm, VmBox box)
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);

    private readonly int _life = host.Life;
    private (long Id, bool IsFinishing) _sending;

    private SimProcess? Process => host.Hypervisor.ProcessOf(vm);

    private bool CannotStart => host.Machine.Lacks(vm) || host.Machine.StorageStalls;

    /// <summary>Begins a step.</summary>
    public void Execute(MigrationOrder order)
    {
        var startNumber = order.Step == MigrationStep.Receive ? box.NextStart() : 0;
        if (order.Step == MigrationStep.Finish) _sending.IsFinishing = true;
        if (order.Step == MigrationStep.Close) world.Tunnels.Remove((host.Number, _life, vm, order.Id));
        else if (order.Step is MigrationStep.Check or MigrationStep.Receive) world.Tunnels.Add((host.Number, _life, vm, order.Id));
        world.Step(host, StepKind.Migrate, $"{order.Step}", () => Later(Moment, () => Execute(order, startNumber)));
    }

    private static MigrationAnswer Failed(string why) => new(MigrationOutcome.Failed, why);

    private void Execute(MigrationOrder order, long startNumber)
    {
        switch (order.Step)
        {
            case MigrationStep.Check:
                Answer(order, Check(order));
                break;
            case MigrationStep.CheckStart:
                Answer(order, CannotStart ? Failed("its disk is missing") : MigrationAnswer.Done);
                break;
            case MigrationStep.Receive:
                Later(world.StartTakes(), () => Prepare(order, () => Answer(order, Receive(order, startNumber))));
                break;
            case MigrationStep.Send:
                Send(order);
                break;
            case MigrationStep.Finish when Process?.Guest.Migration is { } migration:
                migration.Ended = answer => Answer(order, answer);
                migration.Finish();
                break;
            case MigrationStep.Await:
                Await(order, world.Time.Now);
                break;
            case MigrationStep.Resume when Process is { Guest.State: GuestState.Paused or GuestState.Executing } process:
                host.Machine.Resume(process);
                Answer(order, MigrationAnswer.Done);
                break;
            case MigrationStep.Cancel:
                Process?.Guest.Migration?.Abort();
                Cancel(order);
                break;
            case MigrationStep.Close:
                if (order.Driver != "proxmox" && _sending == (order.Id, false)) Process?.Guest.Migration?.Abort();
                Answer(order, MigrationAnswer.Done);
                break;
            default:
                Answer(order, Failed("its process has ended"));
                break;
        }
    }

    private MigrationAnswer Check(MigrationOrder order)
    {
        if (host.Hypervisor.IsRestarting) return Failed("its hypervisor does not answer");
        if (Process is { Guest.BlockJob: { Length: > 0 } job }) return Failed(job);
        if (Obstacle(order) is not { } obstacle) return MigrationAnswer.Done;
        world.Audit.Stops.CannotMigrate(vm);
        return new(MigrationOutcome.Impossible, obstacle);
    }

    private string? Obstacle(MigrationOrder order)
    {
        if (Process is not { } process) return world.HostDevices.Contains(vm) ? "it uses a host device" : null;
        var disks = world.Storage.DisksOf(process);
        if (world.Storage.Replicas.Exists(one => disks.Has(one.Name) && one.CopyOn(host)?.IsPeerPrimary != true))
            return "its DRBD resource is Primary on one host only";
        if (world.HostDevices.Contains(vm)) return "it uses a host device";
        var isForeign = order.Driver == "qemu" && !world.Storage.DisksOf(order.Definition).Except(disks).IsEmpty;
        return isForeign ? "its definition has a disk which its process has not" : null;
    }

    /// <summary>The target asks the cluster about its copies of the disks, as it does before a start.</summary>
    private void Prepare(MigrationOrder order, Action then)
    {
        if (world.Storage.Replicas.Count + world.Storage.Namesakes.Count == 0) then();
        else host.Storage.Prepare(vm, world.Storage.DisksOf(order.Definition), Prepared);

        void Prepared(AnswerCommand? refusal)
        {
            if (refusal is null) then();
            else Answer(order, Failed(refusal.Because));
        }
    }

    private MigrationAnswer Receive(MigrationOrder order, long startNumber)
    {
        if (box.IsVoid(startNumber)) return Failed("it is being stopped");
        if (Process is not null) return Failed("the target already has its process");
        if (order.Driver != "qemu") return MigrationAnswer.Done;
        if (CannotStart) return Failed("its process did not start on the target");
        host.Machine.Appear(vm, order.Epoch, order.Definition, SimGuest.Incoming(world.Storage.DisksOf(order.Definition)));
        return MigrationAnswer.Done;
    }

    private void Send(MigrationOrder order)
    {
        var (target, isTask) = (world.Member(order.Peer), order.Driver == "proxmox");
        if (Process is not { Guest: { IsExecuting: true, IsMigrating: false, BlockJob: "" } } process || !host.Hypervisor.Lock(vm, null))
        {
            Answer(order, Failed("it is locked, or its process has ended"));
            return;
        }
        _sending = (order.Id, false);
        var targetLife = target.Life;
        if (!isTask) host.Hypervisor.Unlock(vm);
        new SimMigration(world, host, target, process, task: null)
        {
            Takes = world.CopyTakes,
            ResumesDirectly = world.Copies is { } random ? random.Next(3) > 0 : world.ResumesDirectly,
            HasTunnel = () => isTask || (HasTunnel(host, _life, order.Id) && HasTunnel(target, targetLife, order.Id)),
            Ended = answer =>
            {
                if (isTask) host.Hypervisor.Unlock(vm);
                if (answer.Outcome == MigrationOutcome.AtSwitchover) process.Guest.Migration!.Ended = _ => { };
                Answer(order, answer);
            },
        }.Begin();
    }

    /// <summary>A host without power closes no connection.</summary>
    private bool HasTunnel(SimMember end, int life, long id) =>
        !end.Machine.Powered || (end.Life == life && world.Tunnels.Contains((end.Number, life, vm, id)));

    private void Await(MigrationOrder order, Instant began)
    {
        if (Process is not { } process) Answer(order, Failed("its process on the target has ended"));
        else if (process.Guest is { IsInert: false, AwaitsHandMigration: false })
            Answer(order, MigrationAnswer.Done with { Pid = process.Pid, Epoch = process.Epoch });
        else if (world.Time.Now - began > order.Timeout) Answer(order, Failed("the target has not received all of it"));
        else Later(Poll, () => Await(order, began));
    }

    private void Cancel(MigrationOrder order)
    {
        if (Process is { Guest.IsMigrating: true })
        {
            Later(Poll, () => Cancel(order));
            return;
        }
        if (Process is { Guest.State: GuestState.Sent } paused) host.Machine.Resume(paused);
        Answer(order, MigrationAnswer.Done);
    }

    private void Later(TimeSpan after, Action action) => host.Hypervisor.Later(after, () =>
    {
        if (_life == host.Life) action();
    });

    private void Answer(MigrationOrder order, MigrationAnswer answer)
    {
        if (_life != host.Life) return;
        host.Post(box, new VmMigrated(order.Id, order.Step!.Value, answer));
        if (_life == host.Life) world.Stepped(host, StepKind.Migrate, $"{order.Step}");
    }
}
