using ActorHa.Agent.Forecasting;
using ActorHa.Agent.Quorum;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Hocon;
using ActorHa.Ports.Api;
using VmState = ActorHa.Core.VmState;
using VmStateDto = ActorHa.Ports.Api.VmState;

namespace ActorHa.Agent.Api;

/// <summary>Says of each VM where it is, what it does there, and why.</summary>
/// <param name="s">The committed state.</param>
/// <param name="v">This member's view.</param>
/// <param name="readModel">Provides the times of entries.</param>
internal sealed class VmStatusMapper(ClusterState s, View v, ClusterReadModel readModel)
{
    private readonly Dictionary<VmName, VmForecastDto> _ifLost =
        s.Config.Hosts.Keys.SelectMany(host => Foresight.IfLost(s, v, host)).ToDictionary(outcome => outcome.Vm, ForecastMapper.Of);

    /// <summary>Returns a migration's progress, as its source host reports it.</summary>
    public Func<MemberName, VmName, int?> CopiedPercent { get; init; } = (_, _) => null;

    /// <summary>The status of the VM that has this answer.</summary>
    public VmDto Of(GuestAnswer answer)
    {
        var config = s.Config.Vms[answer.Vm];
        var status = s.IsObserving ? Observed(answer.Vm, config) : Managed(answer, config);
        return status with { Condition = answer.Condition };
    }

    /// <summary>The status of a VM in observe mode, with the host on which it was last seen.</summary>
    private VmDto Observed(VmName name, VmConfig config)
    {
        var host = Trial.HostOf(s, name);
        var (state, reason) = host switch
        {
            null => (VmStateDto.Stopped, "not seen running"),
            { } at when at == v.Self || v.Peer(at).IsHeard => (VmStateDto.Active, "only observed"),
            { } at => (VmStateDto.Waiting, $"last seen there; {Heard(at)}"),
        };
        return new(name.Value, config.Priority, host is not null, state, host?.Value, 0, null, reason, config.MemoryMb, s.MayMove(name));
    }

    private VmDto Managed(GuestAnswer answer, VmConfig config)
    {
        var (name, vm) = (answer.Vm, s.Vm(answer.Vm));
        var owner = s.IsOwned(name) ? vm.Owner : null;
        var isLost = owner is not null && DownGuests.HasStopped(v, owner.Host);
        var isBlocked = vm is { Wanted: true, Active: false } and ({ Search: not null } or { Waiting: not null, Start: not null });
        var operation = s.OperationOf(name);
        var state = isLost || isBlocked ? VmStateDto.Waiting : Say(s.PhaseOf(name), vm.Failures);
        // A migration keeps the guest running between the end of one process and the adoption of the next.
        if (answer.Condition == GuestCondition.Runs && state != VmStateDto.Active) state = VmStateDto.Starting;
        var move = MoveOf(name, vm, operation);
        var guest = state == VmStateDto.Active && (config.Health is not null || vm.Health?.Failure is not null)
            ? new GuestDto(s.Answers(name), vm.Health?.AnsweredAfter?.TotalSeconds, vm.Health?.Failure?.Reason)
            : null;
        var isDownUnrecorded = answer is { IsDown: true, LostHost: null } && state == VmStateDto.Active && guest?.Failure is null;
        var reason = isDownUnrecorded ? answer.Because : Reason(name, vm, state);
        return new VmDto(
            Name: name.Value,
            Priority: config.Priority,
            Wanted: vm.Wanted,
            State: state,
            Host: owner?.Host.Value,
            Epoch: vm.Epoch.Number,
            Since: readModel.When(vm.Since),
            Reason: isLost ? WhyLost(name, owner!.Host) : Join(Health(guest), Activity(vm, operation, move), reason),
            MemoryMb: config.MemoryMb,
            Failover: s.MayMove(name))
        {
            Blocked = state == VmStateDto.Waiting && owner is not null && !isLost,
            Outside = vm.Outside?.Reason,
            IfHostFails = _ifLost.GetValueOrDefault(name),
            Move = move,
            Guest = guest,
        };
    }

    private static string Health(GuestDto? guest) => guest switch
    {
        { Failure: { } failure } => $"its guest has failed ({failure})",
        { Answers: false } => "its guest has not answered yet",
        { AnsweredAfterSeconds: { } seconds } => $"answered {seconds:0.0} s after its start",
        _ => "",
    };

    private MoveDto? MoveOf(VmName name, VmState vm, VmOperation? operation)
    {
        if (operation is { IsMigration: true })
            return new(operation.Migration?.Target.Value, IsMigrating: true, CopiedPercent(operation.Host, name));
        return vm.MoveTo is { } target ? new(target.Value, IsMigrating: false, null) : null;
    }

    private static string Activity(VmState vm, VmOperation? operation, MoveDto? move)
    {
        if (operation is null && !vm.Wanted && TimedOutStop.Of(vm) is not null) return "its stop failed: its guest did not shut down";
        if (operation is null) return vm is { FailedMove: { } failed, Active: true } ? $"its last move failed: {failed.Reason}" : "";
        if (move?.Percent is { } percent) return $"{operation}: {percent} % copied";
        return move is { IsMigrating: false } ? $"{operation} is running, and its move to {move.Target} waits" : $"{operation} is running";
    }

    private static string Join(params string[] parts) => string.Join("; ", parts.Where(p => p.Length > 0));

    private static VmStateDto Say(VmPhase phase, int failures) => phase switch
    {
        VmPhase.Waiting => VmStateDto.Waiting,
        VmPhase.Stopped => VmStateDto.Stopped,
        VmPhase.Active => VmStateDto.Active,
        // A VM that has failed on its host is shown as failed until it runs.
        _ when failures > 0 => VmStateDto.Failed,
        VmPhase.Starting => VmStateDto.Starting,
        // The API has no state for a VM that is being stopped.
        _ => VmStateDto.Assigned,
    };

    private string Reason(VmName name, VmState vm, VmStateDto state) => state switch
    {
        VmStateDto.Waiting when s.IsStopped => ClusterStop.Reason,
        VmStateDto.Waiting when s.HasStray(name) => $"waits for {vm.Stray!.Host}: a process without permission may still run there",
        VmStateDto.Waiting when Searches.WhyWait(s, name) is { } searched => searched,
        VmStateDto.Waiting => SecretOptions.WithoutDiskLogins(vm.Waiting ?? WhyUnplaced(name)),
        VmStateDto.Stopped when vm.Epoch == Epoch.None => "ActorHa has not started it yet",
        VmStateDto.Stopped => vm.SavedOn is { } host ? $"hibernated on {host}" : "stopped by an operator",
        VmStateDto.Failed => $"failed {vm.Failures} times",
        _ when StartDependencies.IsWaiting(s, name) => StartDependencies.WhyWait(s, name)!,
        VmStateDto.Active when vm.Owner?.Host == v.Self && WhyUnseen(name) is { } why => $"not confirmed: {why}",
        _ => vm.Owner is { } owner ? Running(vm, owner.Host, _ifLost.GetValueOrDefault(name)?.Reason) : "",
    };

    private string WhyUnplaced(VmName name) => s.Config.Hosts.Keys.Any(host => Placer.IsHeld(s, name, host))
        ? "waits for proof about its last host"
        : "waits for a host that may run VMs";

    private string? WhyUnseen(VmName name) => v.Vms.GetValueOrDefault(name) is { Condition: VmCondition.Unknown } seen ? seen.Detail : null;

    private string WhyLost(VmName name, MemberName host) => $"{Heard(host)}: {WayOut(name, host)}";

    private string WayOut(VmName name, MemberName host)
    {
        if (!s.MayMove(name)) return "it waits for that host";
        if (s.IsStopped) return ClusterStop.Reason;
        return s.Maintenance is not null ? "maintenance" : $"it fails over when {host} is proven off";
    }

    private string Running(VmState vm, MemberName host, string? ifLost)
    {
        if (host != v.Self && !v.Peer(host).IsHeard) return $"not confirmed: {Heard(host)}";
        string[] parts =
        [
            vm.StartedWith is null ? "" : "runs with an older definition: the new one applies at its next start",
            vm.StartedByHand ? "was started outside ActorHa while stopped: not restarted or failed over before actorha vm start" : "",
            CheckPause.Of(vm) is { } pause ? $"{pause.Operator} has paused its health checks for {Units.Print(pause.For)}" : "",
            vm.File is null ? "" : "has other disks than the applied file names",
            ifLost is null ? "" : $"if {host} is lost it {ifLost}",
        ];
        return Join(parts);
    }

    private string Heard(MemberName host) => MemberStatusText.SentenceOf(host.Value, MemberStatusMapper.Say(v.Peer(host).Verdict));
}
