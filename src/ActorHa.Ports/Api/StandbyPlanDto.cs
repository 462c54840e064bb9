namespace ActorHa.Ports.Api;

/// <summary>What would become of a host's managed VMs if it were emptied now.</summary>
/// <param name="Vms">In the order in which they would leave.</param>
public sealed record StandbyPlanDto(IReadOnlyList<PlannedMoveDto> Vms);

/// <summary>What would become of one VM.</summary>
/// <param name="Vm">Its name.</param>
/// <param name="Target">Its next host; null if it would stay.</param>
/// <param name="Restarts">It cannot move live. Its hypervisor may find further obstacles when the move begins.</param>
/// <param name="Reason">Why it would stay or restart.</param>
public sealed record PlannedMoveDto(string Vm, string? Target, bool Restarts, string Reason);
