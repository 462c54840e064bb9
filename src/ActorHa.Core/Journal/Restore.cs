using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>A person states that the journal was put back to an older state on purpose: a new line begins after its newest entry.</summary>
/// <param name="TypedName">The cluster's name, typed.</param>
/// <param name="Operator">Who.</param>
public sealed record AcceptJournal(string TypedName, string Operator) : Command(Operator);

/// <summary>
/// The first entry of a new line. What stood in the lost one is unknown: every host is closed to VMs until it has reported what
/// it runs, or was proven off since; permissions, requests, orders and promises are void; a SET may still be on its way to any host.
/// </summary>
public sealed record JournalRestored(string Operator) : Event
{
    /// <summary>Epochs of the lost line are never given again: processes carry them.</summary>
    private const long Lost = 1_000_000;

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s with
    {
        Restored = index,
        LastEpoch = new Epoch(s.LastEpoch.Number + Lost),
        Hosts = s.Config.Hosts.Keys.Concat(s.Hosts.Keys).Distinct().ToImmutableSortedDictionary(h => h, h => s.Host(h) with
        {
            // What is over here may have been followed by a life that this line does not know.
            Over = Incarnation.None,
            Admitted = Incarnation.None,
            Request = null,
            OpenSwitches = [index],
            Announced = null,
            Leaving = false,
            Refuted = s.Host(h).Refuted.Clear(),
            Watchdog = null,
            PowerOn = null,
            SwitchedOff = null,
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
/// <param name="Epoch">The number of the ownership that it was started under.</param>
/// <param name="Pid">The process.</param>
public sealed record ReportedVm(VmName Vm, Epoch Epoch, int Pid)
{
    /// <summary>It ran before the cluster knew the VM, and is taken over as it is: it carries no epoch, this one is given to it.</summary>
    [Since("0.2.0")]
    public bool Adopted { get; init; }
}

/// <summary>
/// After a restore: what really runs on a host. By its first report in a line it owns these VMs, and no other; later ones are
/// about VMs that a configuration has brought, and take nothing away: what they do not name may be starting.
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

/// <summary>Rules 16 to 19: what follows when the journal was put back to an older state.</summary>
internal static class RestoreRules
{
    /// <summary>What a person's word records, or why it is refused.</summary>
    public static Decision Accept(ClusterState s, AcceptJournal c) => s.ConfigNumber == 0 || c.TypedName != s.Config.Name
        ? Decision.Refused($"you typed \"{c.TypedName}\", the cluster is {s.Config.Name}: nothing is accepted")
        : Decision.Record(
            "journal accept",
            $"{c.Operator} accepts the journal as it is: no VM starts until each host has reported its VMs or is proven off",
            new JournalRestored(c.Operator));

    /// <summary>
    /// A host says what it runs, once in a line, and again when a configuration brings VMs. Rule 18, "permissions end with their lineage":
    /// not before each VM here was looked for, and no earlier order to start it can still take effect.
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
        var about = s.Vms.Where(vm => first || IsNews(s, v, me, vm.Key)).Select(vm => vm.Key).ToList();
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
        var (running, strays, epoch) = (new List<ReportedVm>(), new List<VmStrayFound>(), s.LastEpoch);
        foreach (var vm in runs)
        {
            var seen = v.Vms[vm];
            if (IsToAdopt(s, vm, seen)) running.Add(new(vm, epoch = epoch.Next(), seen.Pid) { Adopted = true });
            // A copy by hand is known with the same entry: nobody starts another beside it.
            else if (IsCopy(s, v.Self, vm, seen))
            {
                if (!IsLeftToTheSearch(s, vm)) strays.Add(new(vm, v.Self, me.Joined, v.Run, seen.Pid));
            }
            // What runs under the ownership that it has is no news where the journal was never put back.
            // One that was taken over before carries none: it stays known by its process.
            else if (s.Restored > 0) running.Add(new(vm, seen.Epoch ?? s.Vm(vm).Epoch, seen.Pid) { Adopted = seen.Epoch is null });
        }
        var names = runs.Count == 0 ? "nothing" : string.Join(", ", runs);
        var reported = new HostReported(v.Self, me.Joined, [.. running]);
        return Decision.Record("report", $"{v.Self} reports its running VMs: {names}", [reported, .. strays]);
    }

    /// <summary>
    /// An operation or a search is open, or follows the maintenance: it keeps the VM from starting, and may adopt the copy.
    /// </summary>
    private static bool IsLeftToTheSearch(ClusterState s, VmName vm) =>
        s.OperationOf(vm) is not null
        || s.Restored == 0 && (s.Vm(vm).Search is not null || (s.Maintenance is not null && Searches.CanSearch(s)));

    /// <summary>Whether a host that has reported in this line has something to add: a VM is new, or was started by others.</summary>
    private static bool IsNews(ClusterState s, View v, HostState me, VmName vm)
    {
        if (s.Vm(vm).Added > me.Reported) return true;
        return v.Vms.TryGetValue(vm, out var seen) && IsToAdopt(s, vm, seen);
    }

    /// <summary>Whether it is known if a VM runs here, since it was brought, and no earlier order can change that.</summary>
    private static bool IsLookedFor(ClusterState s, View v, VmName vm) =>
        v.Vms.GetValueOrDefault(vm) is { } seen
        && seen.LookedSince >= s.Vm(vm).Added
        && seen.Condition is not (VmCondition.Unknown or VmCondition.Starting or VmCondition.Stopping);

    /// <summary>
    /// Whether a process is none of the cluster's: people have taken its VM out of the configuration, the cluster has given it up, and
    /// nobody of ours started this one.
    /// </summary>
    internal static bool IsPeoplesOwn(ClusterState s, VmName vm, VmObservation seen)
    {
        if (s.Config.Vms.ContainsKey(vm)) return false;
        return s.Vm(vm) is { Owner: null, Stray: null } && seen.Epoch is null;
    }

    /// <summary>Whether a process here is one too many.</summary>
    private static bool IsCopy(ClusterState s, MemberName self, VmName vm, VmObservation seen)
    {
        var state = s.Vm(vm);
        if (seen.Activity.IsInert == true) return true;
        if (seen.Pid == state.Adopted && s.Owns(self, vm)) return false;
        // Nobody of ours has started it.
        if (seen.Epoch is not { } epoch) return true;
        if (state.Owner is not { } owner || owner.Host == self) return false;
        // What another host has reported runs there.
        if (s.Host(owner.Host).Reported < s.Restored || !s.IsOwned(vm)) return false;
        // Only a newer ownership takes it away: a leftover does not, nor a copy that was migrated here past us, whose mark is the same.
        return state.Epoch.CompareTo(epoch) >= 0;
    }

    /// <summary>
    /// Whether a process that nobody of ours started is taken over as it runs: its VM has just been given to the cluster, by people who had
    /// it running, and nobody else owns it. Later a copy by hand is one too many.
    /// </summary>
    internal static bool IsToAdopt(ClusterState s, VmName vm, VmObservation seen)
    {
        if (seen.Condition != VmCondition.Running || seen.Epoch is not null) return false;
        if (s.Config.Vms.GetValueOrDefault(vm)?.HasOtherStarters != true) return false;
        return s.Vm(vm) is { Wanted: true, Stray: null } state && state.Epoch == Epoch.None;
    }
}
