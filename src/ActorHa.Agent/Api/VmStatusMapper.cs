using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports.Api;
using VmState = ActorHa.Core.VmState;
using VmStateDto = ActorHa.Ports.Api.VmState;

namespace ActorHa.Agent.Api;

/// <summary>Says of each VM where it is, what it does there, and why.</summary>
/// <param name="s">What is known.</param>
/// <param name="v">What this member hears and sees.</param>
/// <param name="readModel">Knows when something was.</param>
internal sealed class VmStatusMapper(ClusterState s, View v, ClusterReadModel readModel)
{
    private readonly Dictionary<VmName, string> _ifLost = s.Config.Hosts.Keys.SelectMany(h => Foresight.IfLost(s, v, h)).ToDictionary();

    /// <summary>All that are configured.</summary>
    public IEnumerable<VmDto> All => s.Config.Vms.Select(vm => Of(vm.Key, vm.Value));

    private VmDto Of(VmName name, VmConfig config)
    {
        var vm = s.Vm(name);
        var owner = s.IsOwned(name) ? vm.Owner : null;
        var isLost = owner is not null && owner.Host != v.Self && v.Peer(owner.Host).Verdict is Verdict.Silent or Verdict.PoweredOff;
        var isBlocked = vm is { Wanted: true, Active: false } and ({ Search: not null } or { Waiting: not null, Start: not null });
        var state = isLost || isBlocked ? VmStateDto.Waiting : Say(s.PhaseOf(name), vm.Failures);
        return new VmDto(
            Name: name.Value,
            Priority: config.Priority,
            Wanted: vm.Wanted,
            State: state,
            Host: owner?.Host.Value,
            Epoch: vm.Epoch.Number,
            Since: readModel.When(vm.Since),
            Reason: isLost ? WhyLost(name, owner!.Host) : Reason(name, vm, state),
            MemoryMb: config.MemoryMb,
            Failover: s.MayMove(name));
    }

    private static VmStateDto Say(VmPhase phase, int failures) => phase switch
    {
        VmPhase.Waiting => VmStateDto.Waiting,
        VmPhase.Stopped => VmStateDto.Stopped,
        VmPhase.Active => VmStateDto.Active,
        // Whatever has failed here says so until it runs.
        _ when failures > 0 => VmStateDto.Failed,
        VmPhase.Starting => VmStateDto.Starting,
        // There is no word for one that is being stopped.
        _ => VmStateDto.Assigned,
    };

    private string Reason(VmName name, VmState vm, VmStateDto state) => state switch
    {
        VmStateDto.Waiting when s.HasStray(name) => $"waits for {vm.Stray!.Host}: a process without permission may still run there",
        VmStateDto.Waiting when s.WhySearched(name) is { } searched => searched,
        VmStateDto.Waiting => vm.Waiting ?? "waits for proof about its last host",
        VmStateDto.Stopped => "stopped by an operator",
        VmStateDto.Failed => $"failed {vm.Failures} times",
        _ => Running(vm, vm.Owner!.Host, _ifLost.GetValueOrDefault(name)),
    };

    private string WhyLost(VmName name, MemberName host) => $"{host} is {Heard(host)}: {WayOut(name, host)}";

    private string WayOut(VmName name, MemberName host)
    {
        if (!s.MayMove(name)) return "it waits for that host";
        return s.Maintenance is not null ? "maintenance" : $"it fails over when {host} is proven off";
    }

    private string Running(VmState vm, MemberName host, string? ifLost)
    {
        if (host != v.Self && !v.Peer(host).IsHeard) return $"not confirmed: {host} is {Heard(host)}";
        string[] parts =
        [
            vm.StartedWith is null ? "" : "runs with an older definition: the new one applies at its next start",
            vm.StartedByHand ? "was started outside ActorHa while stopped: not restarted or failed over before actorha vm start" : "",
            vm.File is null ? "" : "has other disks than the applied file names",
            ifLost is null ? "" : $"if {host} is lost it {ifLost}",
        ];
        return string.Join("; ", parts.Where(p => p.Length > 0));
    }

    private string Heard(MemberName host) => MemberStatusMapper.Say(v.Peer(host).Verdict);
}
