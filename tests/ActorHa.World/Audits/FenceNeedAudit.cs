using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// I11: a fence that ends a working guest, or hits a host that was shut down, brings a wanted guest back or is a person's order. A silent
/// host that may run guests is reason enough. The check keeps its own records, and asks neither the core's need nor its placement.
/// </summary>
internal sealed class FenceNeedAudit(WorldModel world) : GuaranteeAudit(world, "I11")
{
    /// <summary>An agent learns within this time of a change in the world: two scans, and an entry.</summary>
    private static readonly TimeSpan Learning = TimeSpan.FromSeconds(12);

    /// <summary>A heartbeat tells of a link within this time, and an entry follows.</summary>
    private static readonly TimeSpan Moment = TimeSpan.FromSeconds(4);

    /// <summary>A stop that has hung on the storage is tried again within this time.</summary>
    private static readonly TimeSpan StopRetried = TimeSpan.FromSeconds(20);

    /// <summary>The share of a limit that must have passed in the World. Clocks differ by up to a tenth.</summary>
    private const double ByTheFastestClock = 0.85;

    private readonly Dictionary<long, FenceReason> _policyOrders = [];
    private readonly Dictionary<VmName, Period> _hasAPlace = [];
    private readonly Dictionary<SimMember, Period> _lacksMainLink = [];
    private readonly Dictionary<SimMember, Period> _isCutOffOnMain = [];
    private readonly Dictionary<SimMember, Instant> _lackedStorageAt = [];

    /// <summary>Notes a host's condition. It is called several times a second.</summary>
    public void Note(SimMember host)
    {
        var s = State;
        if (host.Machine.StorageStalls || World.Guests.DiskErrors.Contains(host.Name)) _lackedStorageAt[host] = Now;
        if (!s.Config.Links.IsEmpty) NoteLinks(host);
        if (s.Host(host.Name).Isolation is null && !_lackedStorageAt.ContainsKey(host)) return;
        foreach (var (vm, config) in s.Config.Vms)
            if (s.Owns(host.Name, vm) && HasAPlace(s, vm, config, host)) Extend(_hasAPlace, vm, gap: Learning);
    }

    /// <summary>Whether the entry with this index authorised a power-off for a policy.</summary>
    public bool IsOfAPolicy(long order) => _policyOrders.ContainsKey(order);

    /// <summary>Judges an event that requests a fence or authorises a power-off.</summary>
    internal override void OnEvent(ClusterState s, SimMember by, JournalEntry entry, Event e)
    {
        var decidedAt = Audit.Appends.DecidedAt(by);
        if (e is FenceSwitching switching && s.Host(switching.Host).Request is { } open)
        {
            // After a restore of the journal, the index may have been another entry's.
            _policyOrders.Remove(entry.Index);
            if (open.Reason.IsPolicy()) _policyOrders[entry.Index] = open.Reason;
            if (open.Index < entry.Index)
                Judge(s, by, World.Member(switching.Host), open.Reason, decidedAt, isAsker: open.Asker == by.Name);
        }
        if (e is not FenceRequested request) return;
        var host = World.Member(request.Host);
        Judge(s, by, host, request.Reason, decidedAt, isAsker: true);
        if (Now - decidedAt > Moment) return;
        if (request.Reason == FenceReason.Isolation) JudgeTheLimit(s, host);
        if (request.Reason == FenceReason.SilentHost) JudgeASwitchRestart(s, by, host, decidedAt);
    }

    /// <summary>
    /// A policy's power-off is not sent when its reason has gone, if the host could have said so and the executor could listen.
    /// </summary>
    public void CommandSent(SimMember by, SimMember host, long order)
    {
        var hasReason = _policyOrders[order] == FenceReason.Isolation
            ? Now - _lacksMainLink.GetValueOrDefault(host)?.Until < Moment
            : _lackedStorageAt.TryGetValue(host, out var lacked) && Now - lacked < StopRetried;
        if (hasReason) return;
        var couldSaySo = host is { Mind: not null, MindStuck: false } && Wellness.WhyNot(World, host) is null;
        var couldListen = by is { MindStuck: false, WatchSilent: false, WatchConfused: false } && World.Journal.IsSound(by);
        var isBehind = by.Lag > TimeSpan.Zero || Now - by.Machine.WokeAt < Learning;
        if (Exempt(Exemption.RecoveryNotReported, !couldSaySo || !couldListen || isBehind)) return;
        Breach($"{by.Name} powers {host.Name} off for {_policyOrders[order]}, which is over");
    }

    private void Judge(ClusterState s, SimMember by, SimMember host, FenceReason reason, Instant decidedAt, bool isAsker)
    {
        if (reason.IsByPerson() || Exempt(Exemption.FenceCommittedLate, Now - decidedAt > Moment)) return;
        if (reason == FenceReason.SilentHost) JudgeAShutDownHost(s, by, host, decidedAt);
        else if (isAsker && host.Machine.Runs && !Places(s, host).Any())
            Breach($"{host.Name} is fenced for {reason}, and none of its VMs could run elsewhere");
    }

    private void JudgeAShutDownHost(ClusterState s, SimMember by, SimMember host, Instant decidedAt)
    {
        if (!WasShutDownEmpty(s, host.Name)) return;
        var sinceReadOff = decidedAt - World.Chassis.SaidOff(by, host.Machine);
        var hadPower = host.Machine.Powered && decidedAt - host.Machine.PoweredAt > SimFenceLevel.Patience * 2;
        if (hadPower && sinceReadOff > SimFenceLevel.Patience * 2) Breach($"{host.Name} was shut down and has power, and is fenced");
        else if (!s.Config.Vms.Keys.Any(vm => IsHeldUp(s, vm))) Breach($"{host.Name} was shut down, and is fenced although no VM waits");
    }

    private static bool WasShutDownEmpty(ClusterState s, MemberName host)
    {
        var h = s.Host(host);
        if (!h.Leaving || h.Reported < s.Restored) return false;
        if (h.Inventory is { } known && (!known.Processes.IsEmpty || known.Guests.Values.Any(guest => guest.IsRunning))) return false;
        return !s.Vms.Any(vm => s.Owns(host, vm.Key) || IsBusyWith(vm.Value, host));
    }

    private static bool IsBusyWith(VmState vm, MemberName host) =>
        vm.Stray?.Host == host
        || vm.Operation?.Host == host
        || vm.Operation?.Migration?.Target == host
        || vm.Replication?.Takeover?.Host == host;

    /// <summary>A VM whose migration cannot end runs, but nothing else can be done with it.</summary>
    private static bool IsHeldUp(ClusterState s, VmName vm) =>
        s.Vm(vm).Wanted && (s.PhaseOf(vm) != VmPhase.Active || s.Vm(vm).Operation is { IsEnding: true });

    private void JudgeTheLimit(ClusterState s, SimMember host)
    {
        var limit = s.Config.Policies.IsolationLimit;
        var longest = Places(s, host).Select(place => Now - place.Since).DefaultIfEmpty(limit).Max();
        if (longest < limit * ByTheFastestClock)
            Breach($"{host.Name} is fenced for isolation, and no VM could leave it for more than {longest.TotalSeconds:0} s");
        if (longest > s.Config.Policies.MigrationTimeout) return;
        if (host.Machine.Processes.Find(process => MakesProgress(process.Guest.Migration)) is not { } moving) return;
        if (!Exempt(Exemption.RecoveryNotReported, !CouldReportProgress(host)))
            Breach($"{host.Name} is fenced for isolation while the migration of {moving.Vm} makes progress");
    }

    private bool CouldReportProgress(SimMember host) =>
        host is { Mind.View.Well: true, MindStuck: false }
        && host.Machine.SearchLag == TimeSpan.Zero
        && Wellness.WhyNot(World, host) is null;

    private bool MakesProgress(SimMigration? migration) =>
        migration is { IsOurs: true, IsOver: false } && Now - migration.BeganAt > Moment && Now - migration.ProgressAt < Moment;

    /// <summary>A restarting switch brings its ports up one by one. A second link between other hosts must not make that a fence.</summary>
    private void JudgeASwitchRestart(ClusterState s, SimMember by, SimMember host, Instant decidedAt)
    {
        if (_isCutOffOnMain.GetValueOrDefault(by) is not { } own || _isCutOffOnMain.GetValueOrDefault(host) is not { } its) return;
        if (s.Config.Links.GetValueOrDefault(Network.Second)?.Addresses is not { } onSecond) return;
        if (!onSecond.ContainsKey(by.Name) || onSecond.ContainsKey(host.Name)) return;
        var wereCutOffTogether = own.Until - own.Since > Moment && its.Since < own.Until - Moment && its.Until >= own.Until;
        var isInGrace = Now - own.Until < s.Config.Timers.PortGrace * ByTheFastestClock;
        if (!wereCutOffTogether || !isInGrace) return;
        var hasWatched = by.Began < own.Since && by.Machine.WokeAt < own.Since && by.Mind?.View.HearsAnyone == true;
        var hasRun = host is { Machine.Runs: true, Mind: not null } && host.Began < own.Since && host.Machine.WokeAt < own.Since;
        var wasReadOff = decidedAt - World.Chassis.SaidOff(by, host.Machine) <= SimFenceLevel.Patience * 2;
        if (hasWatched && hasRun && !wasReadOff && Now - its.Until < Moment)
            Breach($"{by.Name} requests the fence of {host.Name}, which has lost the switch together with it");
    }

    private void NoteLinks(SimMember host)
    {
        var others = World.Members.Where(other => other != host).ToList();
        if (!others.Exists(other => WorksBothWays(host, other))) Extend(_lacksMainLink, host, gap: TimeSpan.FromSeconds(0.3));
        if (!others.Exists(other => World.Network.Passes(other, host))) Extend(_isCutOffOnMain, host, gap: TimeSpan.FromSeconds(0.3));
    }

    private bool WorksBothWays(SimMember host, SimMember other) =>
        other is { Mind: not null, Deaf: false, Machine.Runs: true }
        && World.Network.Passes(host, other)
        && World.Network.Passes(other, host);

    /// <summary>The periods for which the host's VMs have had a place elsewhere, as far as an agent may still believe in them.</summary>
    private IEnumerable<Period> Places(ClusterState s, SimMember host) => s.Config.Vms.Keys
        .Where(vm => s.Owns(host.Name, vm))
        .Select(_hasAPlace.GetValueOrDefault)
        .OfType<Period>()
        .Where(place => Now - place.Until < Learning);

    /// <summary>What every failover needs. Placement rules and more important VMs may still keep the VM down.</summary>
    private bool HasAPlace(ClusterState s, VmName vm, VmConfig config, SimMember from)
    {
        if (!config.Failover || !s.Vm(vm).Wanted) return false;
        foreach (var host in World.Hosts.Where(host => host != from && config.MayRunOn(host.Name)))
        {
            if (!s.Config.Hosts.TryGetValue(host.Name, out var size) || !s.Host(host.Name).IsFit || host.Machine.Lacks(vm)) continue;
            var staying = s.Config.Vms.Where(other => s.Owns(host.Name, other.Key) && !MakesRoom(other.Value, config));
            var taken = staying.Sum(other => other.Value.MemoryMb) + HostMemory.Unmanaged(s, host.Name);
            if (taken + config.MemoryMb <= size.MemoryMb) return true;
        }
        return false;
    }

    private static bool MakesRoom(VmConfig vm, VmConfig other) => vm.Preemptible && vm.Priority < other.Priority;

    /// <summary>Notes that a condition holds now. After a longer gap than this, a new period begins.</summary>
    private void Extend<TKey>(Dictionary<TKey, Period> periods, TKey key, TimeSpan gap) where TKey : notnull =>
        periods[key] = periods.GetValueOrDefault(key) is { } last && Now - last.Until <= gap ? last with { Until = Now } : new(Now, Now);

    private sealed record Period(Instant Since, Instant Until);
}
