using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.World;

/// <summary>One host's storage drivers: they look, evict, claim, promote and demote in the order of <c>HostStorage</c>.</summary>
public sealed class SimStorageDriver(WorldModel world, SimMember member)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(3), ClaimTimeout = TimeSpan.FromSeconds(15);

    /// <summary>No server has mounted its storage sooner after it was powered on.</summary>
    private static readonly TimeSpan MountsAfter = TimeSpan.FromSeconds(10);

    private readonly Dictionary<VmName, DiskSet> _used = [];
    private readonly Dictionary<SimReplication, long> _held = [];

    private SimStorage Storage => world.Storage;

    /// <summary>What this host sees of these disks now.</summary>
    public DiskFacts FactsOf(DiskSet disks)
    {
        var own = Storage.Namesakes.FindAll(namesake => disks.Has(namesake.Name));
        var shared = disks.Except(new(own.Select(namesake => namesake.Name)));
        var facts = new DiskFacts
        {
            AsOf = member.Mind?.State.Index ?? 0,
            Identities = [.. shared.Names.Select(disk => new DiskIdentity(disk, IdOf(disk), IsExact: true))],
            Replicas = [.. ReplicasOf(disks).Select(replica => replica.CopyOn(member)).OfType<ReplicaCopy>()],
            Clients = Storage.Lease == TimeSpan.Zero ? [] : [Storage.ClientOf(member.Machine)],
        };
        if (member.Machine.StorageMissing) return own.Aggregate(facts, (known, namesake) => namesake.DescribeMissing(known));
        return own.Aggregate(facts, (known, namesake) => namesake.Describe(member, known));
    }

    /// <summary>The agent begins. A look is reported up to two seconds after it was made.</summary>
    internal void Begin()
    {
        _used.Clear();
        _held.Clear();
        if (!member.IsHost || !Storage.HasDrivers) return;
        member.Every(() => LookEvery, () =>
        {
            if (member.Mind is not { State: var s } || member.Machine.StorageStalls) return;
            var facts = s.Config.Vms.ToImmutableSortedDictionary(vm => vm.Key, vm => FactsOf(Storage.DisksOf(vm.Value.Definition)));
            foreach (var vm in facts.Keys.Where(vm => DrbdCopies.IsLeftPrimary(s, member.Name, vm, facts[vm])))
                foreach (var replica in ReplicasOf(Storage.Configured(vm) ?? DiskSet.Empty)) replica.Demote(member);
            foreach (var guest in Storage.Zfs.Guests.Where(guest => facts.ContainsKey(guest.Vm)))
                facts = facts.SetItem(guest.Vm, facts[guest.Vm] with { Replication = new SimReplicationDriver(guest, member).Look() });
            if (member.Mind is { View.Quorate: true, ReadOnly: null }) Storage.Zfs.Guests.ForEach(guest => FollowHold(s, guest));
            var unmanaged = FactsOf(new(DrbdCopies.Unmanaged(s)));
            member.PostLater(world.UpTo(TimeSpan.FromSeconds(2)), member, new StorageReported(facts) { UnmanagedReplicas = unmanaged });
        });
    }

    /// <summary>Prepares a start. The answer is null when it may go on, and never comes if the agent dies.</summary>
    internal void Prepare(VmName vm, DiskSet disks, Action<AnswerCommand?> then)
    {
        if (member.Mind is not { } mind) return;
        var (life, isAnswered) = (member.Life, false);
        _used[vm] = disks;
        foreach (var client in Evictions.Allowed(mind.State, mind.View, vm)) Evict(client);
        // As FolderStorage.Prepare does, before the look.
        if (!FactsOf(disks).Unmounted.IsEmpty)
        {
            member.Machine.WaitForDisk.Add(vm);
            then(new(0, false, "this host lacks a share (it is not mounted)", 0));
            return;
        }
        var inSync = ReplicasOf(disks)
            .Where(replica => replica.CopyOn(member) is { IsInSync: true } copy && (!copy.IsPeerPrimary || replica.AllowsTwoPrimaries));
        Promote([.. inSync], _ =>
        {
            member.Hypervisor.Later(ClaimTimeout, () => Claimed(Wait("no outcome")));
            member.Ask(new ClaimDisks(vm, FactsOf(disks), "actorha"), Claimed);
        });

        void Claimed(AnswerCommand answer)
        {
            if (isAnswered || life != member.Life) return;
            isAnswered = true;
            if (answer.Accepted) Promote([.. ReplicasOf(disks)], isDone => then(isDone ? null : Wait("DRBD refuses the promotion")));
            else
            {
                Release(vm);
                then(answer);
            }
        }

        void Promote(List<SimReplica> replicas, Action<bool> done)
        {
            if (life != member.Life) return;
            if (replicas is not [var first, .. var rest]) done(true);
            else first.Promote(member, isDone => Promote(isDone ? rest : [], all => done(all && isDone)));
        }

        static AnswerCommand Wait(string why) => new(0, false, why, 0) { IsTemporary = true };
    }

    /// <summary>A VM was stopped here.</summary>
    internal void Release(VmName vm)
    {
        foreach (var replica in ReplicasOf(_used.GetValueOrDefault(vm) ?? Storage.Configured(vm) ?? DiskSet.Empty)) replica.Demote(member);
    }

    /// <summary>As the agent's <c>DiskHoldKeeper</c> does.</summary>
    private void FollowHold(ClusterState s, SimReplication guest)
    {
        var need = DiskHolds.Of(s, guest.Vm, member.Name);
        var outlastsRelease = guest.Definition is { } definition && DiskHolds.OutlastsRelease(s, definition, member.Name);
        if (need == HoldNeed.None && !outlastsRelease) guest.PoolOf(member).Hold = null;
        if (need != HoldNeed.Held)
        {
            _held.Remove(guest);
            return;
        }

        var since = s.Vm(guest.Vm).Replication!.Since;
        if (_held.GetValueOrDefault(guest) != since) guest.Hold(member);
        _held[guest] = since;
    }

    private string IdOf(string disk) =>
        Storage.Unmounted.Contains(member) ? $"{DiskIds.LocalFile}{disk} of {member.Name}" : SimStorage.IdOf(disk);

    private IEnumerable<SimReplica> ReplicasOf(DiskSet disks) => Storage.Replicas.Where(replica => disks.Has(replica.Name));

    private void Evict(StorageClient client)
    {
        var machine = world.Member(new(client.Place)).Machine;
        var lives = machine.Powered && Storage.ClientOf(machine).Id == client.Id
            && (!client.IsOfAnyBoot || world.Time.Now - machine.PoweredAt > MountsAfter);
        if (lives && !world.Audit.Exempt(Exemption.WronglyConfirmedOff, world.Audit.Responsibility.IsWronglyConfirmed(machine)))
            world.Audit.Breach("I1", $"{member.Name} evicts {machine.Name}, which has power");
        if (Storage.Unlock(client)) world.Say(member.Name.Value, $"evicts the storage client of {machine.Name}");
    }
}
