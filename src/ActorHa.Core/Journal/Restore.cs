using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>An operator states that the journal was restored on purpose. A new generation begins after its newest entry.</summary>
/// <param name="TypedName">The cluster's name, typed.</param>
/// <param name="Operator">The operator's name.</param>
public sealed record AcceptJournal(string TypedName, string Operator) : Command(Operator);

/// <summary>
/// The first entry of a new generation. The lost entries are unknown, so no host gets VMs until it has reported its own or is proven off.
/// Permissions, fence requests, orders and armed watchdogs are void, and a power-off command may be in flight to any host.
/// </summary>
public sealed record JournalRestored(string Operator) : Event
{
    /// <summary>Epochs skip ahead by this much, because running processes carry those of the lost generation.</summary>
    private const long Lost = 1_000_000;

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s with
    {
        Restored = index,
        LastEpoch = new Epoch(s.LastEpoch.Number + Lost),
        Hosts = s.Config.Hosts.Keys.Concat(s.Hosts.Keys).Distinct().ToImmutableSortedDictionary(h => h, h => s.Host(h) with
        {
            // A boot that has ended may have been followed by one that this generation does not know.
            Over = Incarnation.None,
            Admitted = Incarnation.None,
            Request = null,
            OpenSwitches = [index],
            Announced = null,
            Leaving = false,
            IsRebooting = false,
            Refuted = s.Host(h).Refuted.Clear(),
            Watchdog = null,
            PowerOn = null,
            SwitchedOff = null,
            Cut = null,
            Drill = null,
            WatchdogDrill = null,
        }),
        Vms = s.Vms.ToImmutableSortedDictionary(vm => vm.Key, vm => vm.Value with
        {
            Start = null,
            Stop = null,
            Active = false,
            MoveTo = null,
            Stray = null,
            Waiting = null,
            Operation = null,
            Move = null,
            SavedOn = null,
        }),
    };
}

/// <summary>A process that a host reports.</summary>
/// <param name="Vm">The VM.</param>
/// <param name="Epoch">The epoch under which it was started.</param>
/// <param name="Pid">The process.</param>
public sealed record ReportedVm(VmName Vm, Epoch Epoch, int Pid)
{
    /// <summary>
    /// It was running before the cluster knew the VM, and is adopted as it is. It carries no epoch, and is given this one.
    /// </summary>
    [Since("0.2.0")]
    public bool Adopted { get; init; }
}

/// <summary>
/// The VMs that really run on a host. After its first report in a generation, it owns exactly these. Later reports cover newly configured
/// VMs and remove no ownership, because a VM that they omit may be starting.
/// </summary>
public sealed record HostReported(MemberName Host, Incarnation Incarnation, ImmutableArray<ReportedVm> Running) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        if (s.Host(Host).Joined != Incarnation) return s;
        var next = s.With(Host, h => h with { Reported = index });
        if (s.Host(Host).Reported < s.Restored)
            foreach (var (vm, state) in s.Vms)
                if (state.Owner?.Host == Host && !Running.Any(r => r.Vm == vm)) next = next.With(vm, v => v with { Owner = null, Since = index });
        foreach (var r in Running)
            next = new VmAssigned(r.Vm, Host, Incarnation, r.Epoch)
                .Apply(next, index)
                .With(r.Vm, v => v with { Active = true, Adopted = r.Adopted ? r.Pid : 0 });
        return next;
    }
}

/// <summary>Rules 16 to 19: what happens after the journal is restored from a backup.</summary>
internal static class RestoreRules
{
    /// <summary>Decides <c>actorha journal accept</c>.</summary>
    public static Decision Accept(ClusterState s, View v, AcceptJournal c) => s.ConfigNumber == 0 || c.TypedName != s.Config.Name
        ? Decision.Refused($"you typed \"{c.TypedName}\", the cluster is {s.Config.Name}: nothing is accepted")
        : Decision.Record(
            "journal accept",
            $"{c.Operator} accepts the journal as it is: no VM starts until each host has reported its VMs or is proven off",
            [new JournalRestored(c.Operator), .. DisksInDoubt(s), .. Signatures.Beginning(s, v)]);

    /// <summary>The lost entries may have given a VM other disks. The host of a running guest ends that doubt.</summary>
    private static IEnumerable<Event> DisksInDoubt(ClusterState s) =>
        from vm in s.Config.Vms
        where vm.Value.Capabilities.IsDefinedInJournal && s.Vm(vm.Key) is { Wanted: true, Unsettled: null }
        select new VmDisksUnsettled(vm.Key, "the journal was restored from a backup");

    /// <summary>
    /// A host reports its running VMs once in each generation, and again when VMs are added. By rule 18, it does so only when it has looked
    /// for each VM, and no earlier start can still take effect.
    /// </summary>
    public static Decision? Report(ClusterState s, View v, Refusals no)
    {
        if (!v.IsHost) return null;
        if (s.Restored == 0 && !s.Derived.AnyOtherStarters) return null;
        var me = s.Host(v.Self);
        return me.Boot == v.Boot ? Report(s, v, me, no) : null;
    }

    private static Decision? Report(ClusterState s, View v, HostState me, Refusals no)
    {
        var first = me.Reported < s.Restored;
        var about = s.Derived.Vms.Where(vm => first || IsNews(s, v, me, vm.Key, vm.Value)).Select(vm => vm.Key).ToList();
        if (!first && about.Count == 0) return null;
        foreach (var vm in about)
        {
            if (IsLookedFor(s, v, vm)) continue;
            var because = $"{v.Self} does not know yet whether {vm} runs here";
            return s.Restored > 0
                ? no.Alarm(AlarmKind.JournalPutBack, v.Self.Value, $"the journal was restored from a backup; {because}")
                : no.Say(v.Self.Value, because);
        }
        var runs = about.Where(vm => v.Vms[vm] is { Condition: VmCondition.Running } seen && !IsPeoplesOwn(s, vm, seen)).ToList();
        var (running, strays, epoch) = (new List<ReportedVm>(), new List<Event>(), s.LastEpoch);
        foreach (var vm in runs)
        {
            var seen = v.Vms[vm];
            if (IsToAdopt(s, v.Self, vm, seen)) running.Add(new(vm, epoch = epoch.Next(), seen.Pid) { Adopted = true });
            // A manually started copy is recorded in the same entry, so that nobody starts another beside it.
            else if (IsCopy(s, v.Self, vm, seen))
            {
                if (!IsLeftToTheSearch(s, vm)) strays.Add(RecordOfCopy(s, v, vm));
            }
            // Without a restore, a process under its current ownership needs no report. An adopted process carries no epoch, and stays
            // identified by its process ID.
            else if (s.Restored > 0) running.Add(AsItRuns(s, v.Self, vm, seen));
        }
        var names = runs.Count == 0 ? "nothing" : string.Join(", ", runs);
        var reported = new HostReported(v.Self, me.Joined, [.. running]);
        var unsettled = about.Select(vm => RunningDisks.MissedAtRelease(s, v, vm)).OfType<Event>();
        var departures = first ? OutsideRules.AfterRestore(s, v) : [];
        // Nobody changes the disks of a plain QEMU while it runs. Those of a libvirt domain are read first.
        var settled = running.Select(one => one.Vm)
            .Where(vm => first && s.Vm(vm).Unsettled is not null && s.Config.Vms.GetValueOrDefault(vm) is { HasOtherStarters: false })
            .Select(vm => new VmDisksUnsettled(vm, null));
        Event[] events = [reported, .. strays, .. settled, .. unsettled, .. departures];
        return Decision.Record("report", $"{v.Self} reports its running VMs: {names}", events);
    }

    private static Event RecordOfCopy(ClusterState s, View v, VmName vm)
    {
        var found = s.Derived.Seen(v).First(seen => seen.Vm == vm);
        return OnlyCopy.MayBe(s, v, found)
            ? OnlyCopy.Search(s, v, vm)
            : new VmStrayFound(vm, v.Self, s.Host(v.Self).Joined, v.Run, found.Seen.Pid);
    }

    private static ReportedVm AsItRuns(ClusterState s, MemberName self, VmName vm, VmObservation seen)
    {
        var isAdopted = seen.Pid == s.Vm(vm).Adopted && s.Owns(self, vm);
        var own = seen.Epoch is { } epoch && !(isAdopted && GiveBackRules.WasReleased(s, vm, epoch)) ? seen.Epoch : null;
        return new(vm, own ?? s.Vm(vm).Epoch, seen.Pid) { Adopted = own is null };
    }

    /// <summary>
    /// An operation or a search is open, or follows the maintenance: it keeps the VM from starting, and may adopt the copy.
    /// </summary>
    private static bool IsLeftToTheSearch(ClusterState s, VmName vm) =>
        s.OperationOf(vm) is not null
        || s.Restored == 0 && (s.Vm(vm).Search is not null || s.Maintenance is not null);

    /// <summary>Whether a host that has reported in this generation has more to report: the VM is new, or was started by others.</summary>
    private static bool IsNews(ClusterState s, View v, HostState me, VmName vm, VmState state)
    {
        if (state.Added > me.Reported) return true;
        return state.Epoch == Epoch.None && v.Vms.TryGetValue(vm, out var seen) && IsToAdopt(s, v.Self, vm, seen);
    }

    /// <summary>Whether this host has checked for the VM since it was configured, and no earlier order can change the result.</summary>
    private static bool IsLookedFor(ClusterState s, View v, VmName vm) =>
        v.Vms.GetValueOrDefault(vm) is { } seen
        && seen.LookedSince >= s.Vm(vm).Added
        && seen.Condition is not (VmCondition.Unknown or VmCondition.Starting or VmCondition.Stopping);

    /// <summary>
    /// Whether a process is unmanaged: its VM was removed from the configuration and released, and ActorHa did not start it, or
    /// has left it running on purpose.
    /// </summary>
    internal static bool IsPeoplesOwn(ClusterState s, VmName vm, VmObservation seen)
    {
        if (s.Config.Vms.ContainsKey(vm)) return false;
        if (s.Vm(vm) is not { Owner: null, Stray: null }) return false;
        return seen.Epoch is not { } epoch || GiveBackRules.WasReleased(s, vm, epoch);
    }

    /// <summary>Whether a process here is a surplus copy.</summary>
    private static bool IsCopy(ClusterState s, MemberName self, VmName vm, VmObservation seen)
    {
        var state = s.Vm(vm);
        if (seen.Activity.IsInert == true) return true;
        if (seen.Pid == state.Adopted && s.Owns(self, vm)) return false;
        // ActorHa has not started it.
        if (seen.Epoch is not { } epoch) return true;
        if (state.Owner is not { } owner || owner.Host == self) return false;
        // Only a VM that another host has reported is known to run there.
        if (s.Host(owner.Host).Reported < s.Restored || !s.IsOwned(vm)) return false;
        // Only a newer epoch takes it from that host. A leftover has an older epoch, and a copy migrated outside ActorHa has the same.
        return state.Epoch.CompareTo(epoch) >= 0;
    }

    /// <summary>
    /// Whether a process that ActorHa did not start, or has released, is adopted: its VM was running when it was added, and has never
    /// had an owner. A copy that is started manually later is a stray.
    /// </summary>
    internal static bool IsToAdopt(ClusterState s, MemberName self, VmName vm, VmObservation seen)
    {
        if (seen.Condition != VmCondition.Running || s.Config.Vms.GetValueOrDefault(vm) is not { } config) return false;
        // The VM was added during a migration, and its guest still runs on the source.
        if (seen.Activity is { CameByMigration: true, IsInert: true }) return false;
        var state = s.Vm(vm);
        // An operator has stopped it before all hosts have reported. It is adopted, so that its guest is shut down and not killed.
        var isJustStopped = !state.Wanted && state.Since > state.Added && HostReports.Unlooked(s, vm) is not null;
        // The target of such a migration may record its empty process first. That is no reason to kill the guest here too.
        var isStray = state.Stray?.Host == self;
        var isNew = (state.Wanted || isJustStopped) && !isStray && state.Epoch == Epoch.None;
        // One that was released may come back under another driver.
        var needsNoEpoch = config.HasOtherStarters || s.GivenBack.GetValueOrDefault(vm)?.Release is not null;
        return isNew && (seen.Epoch is { } epoch ? GiveBackRules.IsComingBack(s, vm, epoch) : needsNoEpoch);
    }
}
