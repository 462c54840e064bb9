using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation.Watching;

/// <summary>A write is lost only if its host stays dead, or an operator chooses that. The times are those of the manual.</summary>
internal sealed class LossCheck(WorldModel world) : ISiteCheck
{
    /// <summary>For so long after the proof, a guest also waits for its host's power.</summary>
    private static readonly TimeSpan PowerWithin = TimeSpan.FromMinutes(3);

    /// <summary>For the readings of a meter, and for the entries.</summary>
    private static readonly TimeSpan Slack = TimeSpan.FromSeconds(15);

    /// <summary>A guest waits at least so long for its host's pool.</summary>
    private static readonly TimeSpan PoolWithin = TimeSpan.FromMinutes(1);

    /// <summary>A host that is waited for gets its power-on within this time, if the other can switch it.</summary>
    private static readonly TimeSpan OrderedWithin = TimeSpan.FromSeconds(90);

    private readonly Source[] _sources = [new(), new()];

    /// <summary>The guests whose copy an operator has chosen.</summary>
    private readonly HashSet<VmName> _chosen = [];

    /// <summary>When each guest last ran, or was not meant to.</summary>
    private readonly Dictionary<VmName, Instant> _soundAt = [];

    private Instant Now => world.Time.Now;

    public void Read(JournalEntry entry)
    {
        foreach (var e in entry.Events)
        {
            switch (e)
            {
                case FenceRequested request:
                    SourceOf(request.Host).IsByPerson = request.Operator is not null;
                    break;
                case FenceReasonChanged { Operator: not null } ordered:
                    SourceOf(ordered.Host).IsByPerson = true;
                    break;
                case HostFenced fenced:
                    SourceOf(fenced.Host).ProvenAt = Now;
                    SourceOf(fenced.Host).PowerOnAt = null;
                    break;
                case PowerOnOrdered ordered:
                    SourceOf(ordered.Host).PowerOnAt ??= Now;
                    break;
                case HostJoined joined:
                    SourceOf(joined.Host).ProvenAt = null;
                    break;
                case VmWanted wanted when entry.Command == "use copy":
                    _chosen.Add(wanted.Vm);
                    break;
                case VmSourceChanged changed:
                    _chosen.Remove(changed.Vm);
                    break;
                case ReplicationStepBegan { Step.Action: ReplicationAction.TakeOver } step when !_chosen.Contains(step.Vm):
                    CheckTakeover(step.Vm, world.OtherHost(world.Member(step.Host), salt: 0));
                    break;
            }
        }
    }

    public void Look()
    {
        var down = world.WantedGuests.Where(vm => world.HostOf(vm) is null);
        foreach (var vm in world.Journal.State.Config.Vms.Keys.Except(down)) _soundAt[vm] = Now;
        foreach (var host in world.Hosts)
        {
            var (source, machine, other) = (_sources[host.Number], host.Machine, world.OtherHost(host, salt: 0));
            var isSeen = world.Chassis.Shows(other, host) && other.HasWorkingAgent && other.Mind == source.Reader;
            source.Reader = other.Mind;

            // A meter may miss a short dip.
            var wasSeenDark = source.WasOutletOff || machine.PoweredAt - machine.DarkAt > Slack;
            if (machine.Powered && !source.WasPowered && wasSeenDark) source.PowerBackAt = Now;
            if (!isSeen || !machine.Powered) source.PowerBackAt = null;
            if (!isSeen || !world.CanRecord(other) || world.Corosync.IsQDeviceDead) source.UnreachableAt = Now;
            if (!machine.LacksPool) source.HadPoolAt = Now;
            (source.WasPowered, source.WasOutletOff) = (machine.Powered, !machine.Supply.IsOutletOn);
        }
    }

    private Source SourceOf(MemberName host) => _sources[world.Member(host).Number];

    private void CheckTakeover(VmName vm, SimMember host)
    {
        var (s, source) = (world.Journal.State, _sources[host.Number]);
        if (!world.HasUnsentWrites(host, vm) || !s.Config.Vms.TryGetValue(vm, out var config)) return;

        if (!s.Vm(vm).IsOutOfOrder && config.After.Any(other => StaysDownBeside(other, host)))
            world.Audit.Breach("I8", $"{vm} gives up its writes on {host.Name}, although its start has to wait");

        var lacksPoolFor = Now - source.HadPoolAt;
        var poolWait = config.WaitForHost > PoolWithin ? config.WaitForHost : PoolWithin;
        if (host.Machine.LacksPool && source.ProvenAt is null && lacksPoolFor < poolWait - Slack)
            world.Audit.Breach("I8", $"{vm} gives up its writes on {host.Name}, {lacksPoolFor.TotalSeconds:0} s after its pool went");

        var staysOff = source.IsByPerson || s.Host(host.Name).Fences > s.Config.Policies.MaxFences || world.Recovery.HasHappened;
        if (staysOff || config.WaitForHost == TimeSpan.Zero || source.ProvenAt is not { } proven) return;
        if (WhyTooSoon(host, source, proven, config.WaitForHost) is { } why)
            world.Audit.Breach("I8", $"{vm} gives up its writes on {host.Name}, which {why}");
    }

    /// <summary>Nobody waits for a guest that needs the lost host, or that a placement rule may keep down.</summary>
    private bool StaysDownBeside(VmName vm, SimMember lost)
    {
        var isDown = world.HostOf(vm) is null && _soundAt.TryGetValue(vm, out var sound) && Now - sound > Slack;
        var hasRules = VmRelations.Of(world.Journal.State.Config.Vms).HasPlacementRules(vm);
        return isDown && !hasRules && SimReplication.Of(world, vm)?.Home is { } home && home != lost;
    }

    private string? WhyTooSoon(SimMember host, Source source, Instant proven, TimeSpan wait)
    {
        if (Now - proven < wait - Slack) return $"was proven off only {(Now - proven).TotalSeconds:0} s ago";
        var isCutOff = host.Machine.Supply is { IsOutletOn: false, HasMains: true } && host.Machine.CutByFence;
        if (isCutOff && Now - proven < PowerWithin - Slack) return "has not had its power back";
        var wasInReach = Now - source.UnreachableAt > OrderedWithin && Now - proven > OrderedWithin;
        if (isCutOff && wasInReach && source.PowerOnAt is null) return "nobody has tried to power on";
        if (IsWithinWait(source.PowerOnAt)) return $"was powered on only {(Now - source.PowerOnAt!.Value).TotalSeconds:0} s ago";
        return IsWithinWait(source.PowerBackAt) ? $"has had power for only {(Now - source.PowerBackAt!.Value).TotalSeconds:0} s" : null;

        bool IsWithinWait(Instant? power) => power - proven < PowerWithin - Slack && Now - power < wait - Slack;
    }

    private sealed class Source
    {
        /// <summary>When its newest boot was proven off; null = it is not.</summary>
        public Instant? ProvenAt { get; set; }

        public bool IsByPerson { get; set; }

        /// <summary>When it got its power, if the other host's present agent could see that.</summary>
        public Instant? PowerBackAt { get; set; }

        /// <summary>When its power-on was first ordered after that proof.</summary>
        public Instant? PowerOnAt { get; set; }

        /// <summary>When the other host last could not have powered it on.</summary>
        public Instant UnreachableAt { get; set; }

        public Instant HadPoolAt { get; set; }

        public DecisionEngine? Reader { get; set; }

        public bool WasPowered { get; set; } = true;

        public bool WasOutletOff { get; set; }
    }
}
