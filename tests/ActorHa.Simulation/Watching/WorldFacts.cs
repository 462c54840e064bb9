using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation.Watching;

/// <summary>What is true in the world, for a <see cref="SiteWatch"/>. Only the operators' will comes from the journal.</summary>
internal static class WorldFacts
{
    extension(SimMember member)
    {
        public bool IsUp => member.Machine is { Runs: true, Booted: true };

        public bool HasWorkingAgent => member is { Mind.ReadOnly: null, MindStuck: false, Machine.Runs: true, Lag.Ticks: 0 };
    }

    extension(WorldModel world)
    {
        /// <summary>The guests that people expect to run.</summary>
        public IEnumerable<VmName> WantedGuests => world.Journal.State is { IsObserving: false, IsStopped: false, Maintenance: null } s
            ? s.Config.Vms.Keys.Where(vm => s.Vm(vm).Wanted)
            : [];

        /// <summary>Whether the site's users and its mail server can reach a member.</summary>
        public bool HasLink(SimMember member) =>
            world.Members.Any(other => other != member && world.Network.Passes(member, other) && world.Network.Passes(other, member))
            || world.Network.ReachesChassis(member);

        public bool Reaches(SimMember one, SimMember other) => one.IsUp && other.IsUp && world.Network.Linked(one, other);

        /// <summary>Whether heartbeats pass that way, on any link.</summary>
        public bool Carries(SimMember from, SimMember to)
        {
            var hasCable = from.IsHost && to.IsHost && !world.Journal.State.Config.Links.IsEmpty;
            return !to.Deaf && (world.Network.Passes(from, to) || (hasCable && world.Network.Passes(from, to, Network.Second)));
        }

        /// <summary>The running host on which a guest executes; null = none.</summary>
        public SimMember? HostOf(VmName vm) =>
            world.Hosts.FirstOrDefault(host => host.Machine.Runs && host.Machine.Processes.Exists(p => p.Vm == vm && p.Guest.IsExecuting));

        /// <summary>Whether a guest's users reach it, and it can write.</summary>
        public bool Serves(VmName vm) => world.HostOf(vm) is { Machine.StorageStalls: false } host && world.HasLink(host);

        /// <summary>Whether a host's disks of a replicated guest have writes that the other host's lack.</summary>
        public bool HasUnsentWrites(SimMember host, VmName vm) =>
            SimReplication.Of(world, vm) is { } replication
            && replication.PoolOf(host).Disks[0] is { } own
            && replication.PoolOf(world.OtherHost(host, salt: 0)).Disks[0] is { } replica
            && !own.Writes.IsSubsetOf(replica.Writes);

        /// <summary>Whether people have paused it, or are working on it at the hypervisor.</summary>
        public bool IsInPeoplesHands(VmName vm) => world.Hosts.Any(host => host.Machine.Runs && host.Hypervisor.HasTask(vm));

        /// <summary>Whether a member's agent can read the journal and write to it without delay.</summary>
        public bool CanRecord(SimMember member) =>
            member is { HasWorkingAgent: true, WatchSilent: false, WatchConfused: false }
            && world.Journal.IsSound(member)
            && !world.Network.HasTrouble(member);
    }
}
