using ActorHa.Core;

namespace ActorHa.World;

/// <summary>I8: after <c>vm start --use-copy-on</c>, ActorHa starts the guest on the chosen copy, and on none that was given up.</summary>
internal sealed class ChosenCopyAudit(WorldModel world) : GuaranteeAudit(world, "I8")
{
    /// <summary>The choices that were recorded, until the guest has run.</summary>
    private readonly Dictionary<VmName, Choice> _choices = [];

    /// <summary>The commands that were given. The explanation of an entry tells which of them it answers.</summary>
    private readonly HashSet<UseCopy> _commands = [];

    public void CommandGiven(Command command)
    {
        if (command is UseCopy choice) _commands.Add(choice);
    }

    /// <summary>A person has moved the configuration of a replicated VM, or has changed its disks, and so has chosen anew.</summary>
    public void Overruled(VmName vm) => _choices.Remove(vm);

    /// <summary>Whether an operator has given up this host's copy.</summary>
    public bool IsGivenUp(VmName vm, SimMember host) => _choices.TryGetValue(vm, out var choice) && choice.Host != host;

    public void Executes(SimMachine machine, SimProcess process, bool isOurs)
    {
        var host = World.Member(machine.Name);
        if (!_choices.Remove(process.Vm, out var choice) || !isOurs || choice.Host == host) return;
        if (HasOtherData(process, host, choice.Host))
            Breach($"{process.Vm} starts on the copy of {host.Name}, though an operator has chosen that of {choice.Host.Name}");
    }

    internal override void OnEntry(ClusterState before, SimMember by, JournalEntry entry)
    {
        var givesUpOnlyMemory = entry.Events is [VmMemoryOutdated, ..];
        if (entry.Command == "use copy" && !givesUpOnlyMemory) Choose(before, entry);
        foreach (var applied in entry.Events.OfType<ConfigurationApplied>())
            foreach (var (vm, choice) in _choices.ToList())
            {
                var isSameGuest = applied.Config.Vms.GetValueOrDefault(vm)?.Definition == choice.Definition;
                if (!isSameGuest || !applied.Config.Hosts.ContainsKey(choice.Host.Name)) _choices.Remove(vm);
            }

        // A replica that its host cannot take over is no longer chosen once the source is back. It has no writes of its own.
        foreach (var ended in entry.Events.OfType<ReplicaChosen>())
        {
            var hasFailed = before.Vm(ended.Vm).Replication is { Chosen: { } host } r && r.On(host) is { Failed: not null, Outdated: null };
            if (hasFailed && entry.Command != "use copy") Overruled(ended.Vm);
        }

        // In observe mode people fail a replicated VM over with its hypervisor.
        if (entry.Events.OfType<ProtectionEnded>().Any()) World.Storage.Zfs.Guests.ForEach(guest => Overruled(guest.Vm));
    }

    internal override void OnEntriesLost() => _choices.Clear();

    private void Choose(ClusterState s, JournalEntry entry)
    {
        var words = entry.Because.Split(' ', ',');
        var (vm, host, _) = _commands.First(one => words.Contains(one.Vm.Value) && words.Contains(one.Host.Value));
        if (IsKnownToLackADisk(s, vm, World.Member(host)))
            Audit.Breach("I6", $"the copy of {vm} on {host} is chosen, though that host lacks one of its disks");
        _choices[vm] = new(World.Member(host), s.Config.Vms[vm].Definition);
    }

    /// <summary>A host reports on its replica only while the configuration is on the source.</summary>
    private bool IsKnownToLackADisk(ClusterState s, VmName vm, SimMember host) =>
        SimReplication.Of(World, vm)?.PoolOf(host) is { LacksADiskSince: { } since }
        && s.Vm(vm).Replication is { } recorded
        && recorded.ReportOf(s, host.Name) is not null
        && recorded.Source == SimReplication.Of(World, vm)!.Home.Name
        && Audit.Knowledge.HasWatched(host, since);

    /// <summary>A copy that a migration or a resynchronisation has made from the chosen one has no other data.</summary>
    private bool HasOtherData(SimProcess process, SimMember host, SimMember chosen)
    {
        if (SimReplication.Of(World, process.Vm) is { } zfs)
        {
            var writes = zfs.PoolOf(host).Disks[0]?.Writes ?? [];
            return !zfs.PoolOf(chosen).Copies.Any(copy => copy[0]?.Writes.IsSupersetOf(writes) == true);
        }

        var disks = World.Storage.DisksOf(process);
        return World.Storage.Namesakes.Exists(namesake => disks.Has(namesake.Name) && !namesake.IsShared)
            || World.Storage.Replicas.Exists(replica => disks.Has(replica.Name) && !replica.Audit.AreAlike);
    }

    /// <param name="Host">The host with the chosen copy.</param>
    /// <param name="Definition">The VM's definition at that time.</param>
    private sealed record Choice(SimMember Host, string Definition);
}
