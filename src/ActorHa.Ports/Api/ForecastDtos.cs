using System.Text.Json.Serialization;

namespace ActorHa.Ports.Api;

/// <summary>The predicted outcome of each host's failure.</summary>
/// <param name="Observing">The cluster is in observe mode: nothing would be done. The forecast is for the time after it.</param>
/// <param name="PastFailovers">
/// The number of failovers on which the estimates are based. With none, timers and recent starts are used.
/// </param>
/// <param name="Hosts">One forecast for each host that is not off.</param>
public sealed record ForecastDto(bool Observing, int PastFailovers, IReadOnlyList<HostForecastDto> Hosts)
{
    /// <summary>Whichever of these hosts died, every VM that is meant to would come back without a person.</summary>
    public bool Complete => !Observing && Hosts.Count > 0 && Hosts.All(host => host.Stranded == 0);

    /// <summary>A sentence that explains the basis of the time estimates.</summary>
    public string Basis => PastFailovers switch
    {
        0 => "No failover is recorded yet, so times go by the timers and by recent starts. A guest's boot comes on top.",
        1 => "Times go by the last failover. A guest's boot comes on top.",
        _ => $"Times go by the last {PastFailovers} failovers. A guest's boot comes on top.",
    };
}

/// <summary>The predicted outcome if one host failed now.</summary>
/// <param name="Host">The host.</param>
/// <param name="Obstacle">Why nothing would fail over; null = nothing is in the way.</param>
/// <param name="Caveat">That a pulled power cord would need a person, or why the watchdog is unproven; null = no caveat.</param>
/// <param name="Vms">The VMs that would start, in that order; then those that would not run.</param>
public sealed record HostForecastDto(string Host, string? Obstacle, string? Caveat, IReadOnlyList<VmForecastDto> Vms)
{
    /// <summary>How many VMs would stay down although they are meant to come back.</summary>
    public int Stranded => Vms.Count(vm => vm is { Target: null, Intended: false });

    /// <summary>How much later the failover is after a pulled cord, where a watchdog backs a BMC; null elsewhere.</summary>
    public int? PulledCordSeconds { get; init; }

    /// <summary>The guests that run there and are neither managed nor ignored. They do not count as stranded.</summary>
    public IReadOnlyList<string> Unprotected { get; init; } = [];

    /// <summary>The end of the sentence "If the host died now, …".</summary>
    public string Summary => Unprotected.Count switch
    {
        0 => OfManaged,
        1 => $"{OfManaged}; the unmanaged guest {Unprotected[0]} would stay down",
        var count => $"{OfManaged}; {count} unmanaged guests would stay down: {UnprotectedGuests.List(Unprotected)}",
    };

    private string OfManaged
    {
        get
        {
            var starts = Vms.Count(vm => vm.Target is not null);
            if (Vms.Count == 0) return Unprotected.Count == 0 ? "no VM would be lost" : "no managed VM would be lost";
            if (Obstacle is not null) return $"nothing would fail over: {Obstacle}";
            if (starts == Vms.Count) return $"{starts switch { 1 => "its VM", 2 => "both VMs", _ => $"all {starts} VMs" }} would come back";
            var rest = Stranded == 0 ? ", as configured" : "";
            return $"{starts} of {Vms.Count} VMs would come back{rest}";
        }
    }
}

/// <summary>The predicted outcome for one VM if its host failed.</summary>
/// <param name="Vm">The VM.</param>
/// <param name="Target">Where the VM would run; null = nowhere.</param>
/// <param name="Seconds">The estimated time until the VM's process runs there, without the guest's boot.</param>
/// <param name="Reason">Why the VM would not run, or what it would wait for first; may be empty.</param>
/// <param name="Intended">The VM would not run because it is configured so: without failover, or preemptible.</param>
public sealed record VmForecastDto(string Vm, string? Target, double? Seconds, string Reason, bool Intended)
{
    /// <summary>The command or change with which the VM would run. Left out of the JSON where there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Fix { get; init; }

    /// <summary>What the VM needs of its target, and only its start would show. Left out of the JSON where there is nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? UncheckedNeeds { get; init; }

    /// <summary>How much of the VM's writes it would lose at most, by starting on a replica. Left out of the JSON otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? LossSeconds { get; init; }
}
