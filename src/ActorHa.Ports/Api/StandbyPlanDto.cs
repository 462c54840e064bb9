using System.Text.Json.Serialization;

namespace ActorHa.Ports.Api;

/// <summary>The plan for a host's managed VMs if the host were put on standby now.</summary>
/// <param name="Vms">In the order in which they would leave.</param>
public sealed record StandbyPlanDto(IReadOnlyList<PlannedMoveDto> Vms);

/// <summary>The planned move of one VM.</summary>
/// <param name="Vm">The VM's name.</param>
/// <param name="Target">The VM's next host; null if it would stay.</param>
/// <param name="Restarts">The VM cannot move live. Its hypervisor may find further obstacles when the move begins.</param>
/// <param name="Reason">Why the VM would stay or restart.</param>
public sealed record PlannedMoveDto(string Vm, string? Target, bool Restarts, string Reason)
{
    /// <summary>The VM stays because it is configured so: without failover, or apart from a VM on each other host.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Intended { get; init; }

    /// <summary>The VM stays because it has not moved live, and the standby allows no restart.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool NeedsRestart { get; init; }
}
