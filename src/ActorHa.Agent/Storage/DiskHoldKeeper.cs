using System.Collections.Concurrent;
using ActorHa.Agent.Composition;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Ports.Api;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Storage;

/// <summary>Places and ends the holds on this host's replicated disks, as <see cref="DiskHolds"/> says.</summary>
/// <param name="self">This host.</param>
/// <param name="driver">The host's driver.</param>
/// <param name="confirmed">The state, while a majority confirms it. An older one could end a hold that is needed.</param>
/// <param name="time">The clock.</param>
/// <param name="log">The agent's log.</param>
public sealed class DiskHoldKeeper(MemberName self, IHoldsDisks driver, Func<ClusterState?> confirmed, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    /// <summary>Failures are tried again after this time, and the pools are searched again: one may have been imported since.</summary>
    private static readonly TimeSpan Again = TimeSpan.FromSeconds(60);

    /// <summary>For each VM that this process has held, the <see cref="VmReplication.Since"/> of that time.</summary>
    private readonly Dictionary<VmName, long> _held = [];

    private readonly ConcurrentDictionary<VmName, string> _failures = new();
    private List<Need> _needs = [];
    private long? _lastRound;
    private string? _lastProblem;

    /// <summary>The disks that could not be held.</summary>
    public IEnumerable<AlarmDto> Alarms => _failures.Select(failure => AlarmKind.Replication.Raise(
        $"{failure.Key}: a job or a migration could overwrite its disks, because {self} could not hold them: {failure.Value}",
        failure.Key.Value));

    /// <summary>Checks periodically until cancelled.</summary>
    public Task RunAsync(CancellationToken cancel) => PeriodicLoop.RunAsync(Every, time, () => LookAsync(cancel), cancel);

    /// <summary>Brings the holds in line with the state, if a need has changed or a repetition is due.</summary>
    public async Task LookAsync(CancellationToken cancel)
    {
        if (confirmed() is not { } s) return;
        var needs = NeedsIn(s);
        var isDue = _lastRound is not { } last || time.GetElapsedTime(last) >= Again;
        if (!isDue && needs.SequenceEqual(_needs)) return;
        (_needs, _lastRound) = (needs, time.GetTimestamp());

        var toHold = needs.FindAll(need => need.Kind == HoldNeed.Held);
        foreach (var vm in _held.Keys.Concat(_failures.Keys).Except(toHold.Select(need => need.Vm)).ToList())
        {
            _held.Remove(vm);
            _failures.TryRemove(vm, out _);
        }

        foreach (var need in toHold.Where(need => _held.GetValueOrDefault(need.Vm) != need.Since)) await HoldAsync(need, cancel);
        await EndOthersAsync(cancel);
    }

    private List<Need> NeedsIn(ClusterState s) =>
    [
        .. from vm in s.Config.Vms
           let kind = DiskHolds.Of(s, vm.Key, self)
           where kind != HoldNeed.None
           select new Need(vm.Key, new(vm.Value.Driver, vm.Value.Definition), kind, s.Vm(vm.Key).Replication?.Since ?? 0),
    ];

    private async Task HoldAsync(Need need, CancellationToken cancel)
    {
        try
        {
            await driver.HoldDisksAsync(need.Definition, cancel);
            _held[need.Vm] = need.Since;
            _failures.TryRemove(need.Vm, out _);
        }
        catch (IOException e)
        {
            _failures[need.Vm] = PlainText.Short(e.Message);
        }
    }

    private async Task EndOthersAsync(CancellationToken cancel)
    {
        try
        {
            await driver.EndHoldsAsync(IsNeeded, cancel);
            _lastProblem = null;
        }
        catch (IOException e)
        {
            if (e.Message != _lastProblem) AgentLog.HoldsRemain(log, e.Message);
            _lastProblem = e.Message;
        }
    }

    /// <summary>Reads the state anew, because a takeover may have placed a hold since this round began.</summary>
    private bool IsNeeded(string definition) =>
        confirmed() is not { } s
        || NeedsIn(s).Exists(need => need.Definition.Text == definition)
        || DiskHolds.OutlastsRelease(s, definition, self);

    private sealed record Need(VmName Vm, VmDefinition Definition, HoldNeed Kind, long Since);
}
