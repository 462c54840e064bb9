using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Follows <see cref="Placer"/> on a copy of the state until it changes nothing more.</summary>
internal sealed class PlacementTrial(ClusterState fenced, View v, IReadOnlySet<MemberName> usable, ForecastFacts facts)
{
    /// <summary>A round places all VMs. Another is needed only after a VM has made room, or would have failed on a host.</summary>
    private const int MaxRounds = 12;

    private readonly OrderedDictionary<VmName, VmForecast> _outcomes = [];
    private readonly Dictionary<VmName, string> _notes = [];
    private readonly HashSet<VmName> _displaced = [];
    private readonly ClusterState _fenced = fenced;
    private ClusterState _s = fenced;

    /// <summary>Whether a fence device shows the lost host as off. A watchdog's proof does not.</summary>
    public bool ReadsOff { get; init; } = true;

    /// <summary>What becomes of the lost VMs, and of those that make room for them.</summary>
    public ImmutableArray<VmForecast> Play(IReadOnlyCollection<VmName> lost)
    {
        for (var round = 0; round < MaxRounds && Round() is { Count: > 0 } events; round++) _s = _s.Evolve(events, _s.Index + 1);
        // A VM that was waiting for a rule may start now, because the loss has taken the other VM out of its way.
        var freed = _s.Derived.Relations.Placed.Where(vm => _outcomes.GetValueOrDefault(vm)?.Target is not null);
        var affected = lost.Concat(_displaced).Concat(freed).ToHashSet();
        var outcomes = _outcomes.Values.Where(vm => affected.Contains(vm.Vm)).Select(WithLoss).Select(WithOrder);
        // The longest wait of a VM exceeds that of every VM before it in its chain.
        return [.. outcomes.OrderBy(vm => (vm.Target is null, vm is { After.Count: 0, Timeout: null } ? default : LongestWait(vm.Vm)))];
    }

    private TimeSpan LongestWait(VmName vm) => _s.Derived.Relations.LongestWait(vm);

    private static string Joined(params string?[] reasons) => string.Join("; ", reasons.Where(reason => !string.IsNullOrEmpty(reason)));

    private static string? WaitForDefinition(DriverCapabilities driver) => driver.DefinitionsLocked > TimeSpan.Zero
        ? $"waits about {Spans.Of(driver.DefinitionsLocked)} until its configuration can move"
        : null;

    private static string? WaitForHost(VmConfig config, MemberName source) => config.WaitForHost > TimeSpan.Zero
        ? $"waits up to {Spans.Of(config.WaitForHost)} for {source} to come back"
        : null;

    private VmForecast WithLoss(VmForecast outcome)
    {
        if (outcome.Target is not { } host || _s.Vm(outcome.Vm).Replication is not { } r || !r.IsSourceLost(_s)) return outcome;
        var config = _s.Config.Vms[outcome.Vm];
        if ((facts.Snapshot(host, outcome.Vm)?.LossAt(v.Wall) ?? config.MaxDataLoss) is not { } loss) return outcome;
        var forHost = WaitForHost(config, r.Source);
        // A guest that never starts in place has this wait in its reason already.
        var forDefinition = config.Capabilities.StartsInPlace ? WaitForDefinition(config.Capabilities) : null;
        return outcome with
        {
            Loss = loss,
            Reason = Joined($"loses at most {Spans.Rounded(loss)} of writes", forHost ?? forDefinition, outcome.Reason),
            StorageDelay = new[] { outcome.StorageDelay, config.WaitForHost, config.Capabilities.DefinitionsLocked }.Max(),
        };
    }

    private VmForecast WithOrder(VmForecast outcome)
    {
        if (outcome.Target is null || StartDependencies.WhyWait(_s, outcome.Vm) is null) return outcome;
        var missing = StartDependencies.Missing(_s, outcome.Vm).ToLookup(other => _outcomes.GetValueOrDefault(other)?.Target is not null);
        var timeout = _s.Config.Vms[outcome.Vm].AfterTimeout;
        string[] reasons =
        [
            outcome.Reason,
            missing[true].Any() ? $"waits for {string.Join(", ", missing[true])} to answer" : "",
            missing[false].Any() ? $"waits up to {Spans.Of(timeout)} for {string.Join(", ", missing[false])}, which would not answer" : "",
        ];
        return outcome with
        {
            Reason = Joined(reasons),
            After = [.. missing[true]],
            Timeout = missing[false].Any() ? timeout : null,
        };
    }

    private List<Event> Round()
    {
        var plan = PlanBuilder.Build(_s, usable);
        List<Event> events = [];
        Dictionary<string, VmAssigned> takenDisks = [];
        var epoch = _s.LastEpoch;
        foreach (var placed in plan.Placed)
        {
            var (vm, target, reason) = placed;
            var disks = _s.Derived.Disks(v).NeededBy(vm).Names;
            var withSameDisks = disks.Select(takenDisks.GetValueOrDefault).OfType<VmAssigned>();
            var inUse = DiskAccess.WhyNotFree(_s, v, vm, withSameDisks) ?? WhySearchWaits(vm);
            if (target is not { } host || inUse is not null)
            {
                Waits(vm, inUse ?? reason, inUse is null ? placed.Kind : WaitKind.Other);
                continue;
            }
            epoch = epoch.Next();
            var assigned = new VmAssigned(vm, host, _s.Host(host).Joined, epoch);
            events.Add(assigned);
            foreach (var disk in disks) takenDisks[disk] = assigned;
            if (facts.Lacks(host, vm) is not { } missing)
            {
                var driver = _s.Config.Vms[vm].Capabilities;
                var delay = _fenced.Vm(vm) is { Owner: { } lost } before ? Evictions.DelayOf(before, lost.Host, host, ReadsOff) : null;
                var forDefinition = driver.StartsInPlace ? null : WaitForDefinition(driver);
                var forStorage = delay is { Remedy: not "" } ? $"{delay.Reason} ({delay.Remedy})" : delay?.Reason;
                Record(new(vm, host, Joined(_notes.GetValueOrDefault(vm), forDefinition, forStorage))
                {
                    UncheckedNeeds = facts.UncheckedNeeds(host, vm),
                    StorageDelay = (delay?.Length ?? TimeSpan.Zero) + (driver.StartsInPlace ? TimeSpan.Zero : driver.DefinitionsLocked),
                });
                continue;
            }
            _notes[vm] = $"its start would fail on {host}, which lacks {missing}";
            events.Add(new VmReleased(vm, epoch, GaveUp: true));
            Waits(vm, "", WaitKind.FailedEverywhere);
        }
        foreach (var (vm, other) in plan.Displaced)
        {
            events.Add(new VmReleased(vm, _s.Vm(vm).Epoch, GaveUp: false));
            _displaced.Add(vm);
            _notes[vm] = $"is stopped to make room for {other}";
            _notes[other] = "starts when preemptible VMs have stopped";
        }
        return events;
    }

    private string? WhySearchWaits(VmName vm) => Searches.UnwatchedHost(_fenced, v, vm) is { } host
        ? $"waits until the agent of {host} is back and has searched for it"
        : null;

    private void Waits(VmName vm, string reason, WaitKind kind)
    {
        var isIntended = !_s.Config.Vms[vm].Failover || _displaced.Contains(vm) || new Affinity(_s).Bars(vm, usable.Contains);
        Record(new(vm, null, _notes.GetValueOrDefault(vm, reason), isIntended) { Wait = kind, Fix = isIntended ? null : FixOf(vm, kind) });
    }

    private string FixOf(VmName vm, WaitKind kind)
    {
        if (_notes.ContainsKey(vm)) return Runbook(AlarmKind.FailoverWouldFail);
        if (_s.Vm(vm).Pin is not null) return Runbook(AlarmKind.LocalDisk);
        if (_s.Config.Vms[vm].Hosts.Length == 1) return VmForecast.FixForOneHost;
        if (kind == WaitKind.Memory) return "add memory, make less important VMs preemptible, or set failover = no for it";
        if (kind == WaitKind.FailedEverywhere) return Runbook(AlarmKind.VmFailed);
        return Runbook(_s.Vm(vm).Replication is null ? AlarmKind.VmWaits : AlarmKind.Replication);

        static string Runbook(AlarmKind alarm) => $"actorha alarm {alarm.Name()}";
    }

    private void Record(VmForecast outcome)
    {
        _outcomes.Remove(outcome.Vm);
        _outcomes.Add(outcome.Vm, outcome);
    }
}
