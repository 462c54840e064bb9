using System.Collections.Immutable;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Storage;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Vms;

/// <summary>
/// Checks whether this host has what the VMs need that it might have to take over, while their hosts are well. A failover is tried
/// whatever it has found, but no policy fences a host for a VM that could not start here. A start that was refused here counts for the
/// alarm and the forecast too, but prevents no fence.
/// </summary>
/// <param name="self">This host.</param>
/// <param name="hypervisor">Knows what a definition needs.</param>
/// <param name="readModel">The cluster's state.</param>
/// <param name="time">The clock.</param>
public sealed class FailoverCheck(MemberName self, IHypervisor hypervisor, ClusterReadModel readModel, TimeProvider time)
{
    private const AlarmKind Alarm = AlarmKind.FailoverWouldFail;

    /// <summary>Alarms are sent with the quorum probes, which have room for few. VMs that lack the same thing share one alarm.</summary>
    private const int MaxAlarms = 3;

    /// <summary>The missing prerequisites are sent in one message of the management cluster, whose size is limited.</summary>
    private const int MaxLacks = 200, MaxLack = 120;

    private static readonly TimeSpan Round = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan WhileWell = TimeSpan.FromSeconds(30);

    private readonly Dictionary<VmName, Result> _results = [];
    private volatile IReadOnlyList<AlarmDto> _alarms = [];
    private (ClusterState? State, (VmName, VmDefinition)[] Vms) _subjects = (null, []);

    /// <summary>Alarms for the resources that this host lacks for a failover.</summary>
    public IReadOnlyList<AlarmDto> Alarms => _alarms;

    /// <summary>The missing prerequisite of each VM, by its name; null = none.</summary>
    public IReadOnlyDictionary<string, string>? Lacks { get; private set; }

    /// <summary>The needs of each VM that cannot be checked, by its name; null = none.</summary>
    public IReadOnlyDictionary<string, string>? UncheckedNeeds { get; private set; }

    /// <summary>Hears what each checked VM lacks, whenever that may have changed.</summary>
    public Action<FailoverLacksReported> Tell { get; init; } = _ => { };

    /// <summary>Knows whose disks cannot be looked at. A start makes the same look, and would fail too.</summary>
    public required StorageMonitor? Storage { get; init; }

    /// <summary>Checks again and again, until cancelled.</summary>
    public Task RunAsync(CancellationToken cancel) => PeriodicLoop.RunAsync(Round, time, () => CheckAsync(cancel), cancel, atOnce: false);

    /// <summary>Checks the VMs that are due: those that are new or changed, that lacked something, or were last checked long ago.</summary>
    public async Task CheckAsync(CancellationToken cancel)
    {
        if (readModel.Now is not { } now) return;
        var s = Trial.Of(now.State);
        if (!ReferenceEquals(s, _subjects.State))
        {
            _subjects = (s, [.. s.Config.Vms.Where(vm => MayHaveToTake(s, vm.Key))
                .Select(vm => (vm.Key, new VmDefinition(vm.Value.Driver, vm.Value.Definition)))]);
            foreach (var gone in _results.Keys.Where(vm => !MayHaveToTake(s, vm)).ToList()) _results.Remove(gone);
            Publish();
        }

        var repeated = Repeated();
        foreach (var (vm, definition) in _subjects.Vms)
        {
            var (before, disk) = (_results.GetValueOrDefault(vm), Storage?.FailureOf(vm) ?? DiskClaims.Lacks(s, now.View, vm));
            if (before is { Missing: "" } && before.Definition == definition && disk is null && !repeated.Contains(vm)) continue;
            var missing = await VmPrerequisiteMonitor.LacksAsync(hypervisor, vm, definition, cancel);
            if (missing.Length == 0) missing = disk ?? "";
            var refused = missing.Length == 0 ? hypervisor.RefusedStart(vm, definition) : "";
            if (refused.Length > 0) missing = refused;
            // A lack must be seen twice in a row, because a backup may delete its overlay just before the journal records that.
            var isConfirmed = missing.Length > 0 && before is { Missing.Length: > 0 };
            var needs = hypervisor.UncheckedNeeds(vm);
            var result = new Result(definition, missing, isConfirmed, time.GetTimestamp());
            _results[vm] = result with { IsRefusedStart = refused.Length > 0, Needs = needs };
            if (isConfirmed || before is { IsConfirmed: true } || needs != (before?.Needs ?? "")) Publish();
        }
    }

    private bool MayHaveToTake(ClusterState s, VmName vm)
    {
        if (!s.Config.Vms.TryGetValue(vm, out var config) || !s.MayMove(vm)) return false;
        if (!config.Hosts.IsEmpty && !config.Hosts.Contains(self)) return false;
        return s.Vm(vm).Wanted && s.IsOwned(vm) && !s.Owns(self, vm);
    }

    /// <summary>Only the oldest check is repeated, which limits the cost of many VMs; all are when one begins to lack something.</summary>
    private HashSet<VmName> Repeated()
    {
        if (_results.Count == 0) return [];
        if (_results.Values.Any(result => result is { Missing.Length: > 0, IsConfirmed: false })) return [.. _results.Keys];
        var (vm, oldest) = _results.MinBy(result => result.Value.At);
        return time.GetElapsedTime(oldest.At) >= WhileWell ? [vm] : [];
    }

    private void Publish()
    {
        var lacks = _results.Where(vm => vm.Value.IsConfirmed).OrderBy(vm => vm.Key).GroupBy(vm => vm.Value.Missing, vm => vm.Key).ToList();
        var alarms = lacks.Take(MaxAlarms)
            .Select(vms => Alarm.Raise($"{Names(vms)} could not fail over to {self}, which lacks {vms.Key}", $"{self} lacks {vms.Key}"))
            .ToList();
        if (lacks.Count > MaxAlarms)
            alarms.Add(Alarm.Raise(
                $"{Names(lacks.Skip(MaxAlarms).SelectMany(vms => vms))} could not fail over to {self} either", self.Value));
        _alarms = alarms;
        var named = lacks.SelectMany(vms => vms.Select(vm => (vm.Value, PlainText.Short(vms.Key, MaxLack)))).Take(MaxLacks);
        Lacks = lacks.Count == 0 ? null : named.ToDictionary();
        var needs = _results.Where(vm => vm.Value.Needs.Length > 0).OrderBy(vm => vm.Key).Take(MaxLacks).ToList();
        UncheckedNeeds = needs.Count == 0 ? null : needs.ToDictionary(vm => vm.Key.Value, vm => PlainText.Short(vm.Value.Needs, MaxLack));
        Tell(new(_results.ToImmutableSortedDictionary(vm => vm.Key, vm => vm.Value.ForRules)));
    }

    private static string Names(IEnumerable<VmName> vms)
    {
        const int most = 4;
        var all = vms.ToList();
        return string.Join(", ", all.Take(most)) + (all.Count > most ? $" and {all.Count - most} more" : "");
    }

    private sealed record Result(VmDefinition Definition, string Missing, bool IsConfirmed, long At)
    {
        /// <summary>The lack is known only from a start that this host has refused.</summary>
        public bool IsRefusedStart { get; init; }

        /// <summary>See <see cref="IHypervisor.UncheckedNeeds"/>.</summary>
        public string Needs { get; init; } = "";

        /// <summary>The lack as the decision loop gets it.</summary>
        public string ForRules => IsConfirmed && !IsRefusedStart ? PlainText.Short(Missing) : "";
    }
}
