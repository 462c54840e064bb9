namespace ActorHa.Ports.Api;

/// <summary>Turns protection on or off; the path says which.</summary>
/// <param name="Operator">The operator who gives the command.</param>
public sealed record ModeCommand(string Operator);

/// <summary>The result of the checks that precede <c>actorha protect</c>.</summary>
/// <param name="Observing">The cluster is in observe mode. Otherwise the lists are empty.</param>
/// <param name="Obstacles">Why the command would be refused.</param>
/// <param name="Missing">The prerequisites that protection would lack, each with its remedy.</param>
/// <param name="Changes">The changes that would happen to the VMs.</param>
public sealed record ReadinessDto(
    bool Observing, IReadOnlyList<string> Obstacles, IReadOnlyList<string> Missing, IReadOnlyList<string> Changes)
{
    /// <summary>All members are there, and a host's report of its VMs is due: an obstacle may go away within seconds.</summary>
    public bool IsReportDue { get; init; }

    /// <summary>A hook may become active only a moment after protection has begun.</summary>
    public bool AwaitsHooks { get; init; }
}

/// <summary>The report of the outages and heartbeat gaps seen in observe mode.</summary>
/// <param name="Observing">The cluster is in observe mode. Otherwise nothing is reported.</param>
/// <param name="Since">When observe mode began; null = not known.</param>
/// <param name="Outages">The newest outages, oldest first.</param>
/// <param name="OlderOutages">How many came before those.</param>
/// <param name="Silences">The longest heartbeat gap of each host, longest first.</param>
/// <param name="Timers">The timers that can cause a power-off.</param>
public sealed record ReportDto(
    bool Observing, DateTimeOffset? Since, IReadOnlyList<OutageDto> Outages, int OlderOutages, IReadOnlyList<SilenceDto> Silences,
    IReadOnlyList<TimerAdviceDto> Timers);

/// <summary>A host was gone. Durations count from its last heartbeat.</summary>
/// <param name="Host">The host.</param>
/// <param name="Began">The host's last heartbeat; null = not known.</param>
/// <param name="Vms">The VMs that ran there.</param>
/// <param name="Failover">The failover that ActorHa would have done; null = nothing.</param>
/// <param name="WhyNotFenced">Why the failover would have waited, at first or throughout; empty if it would not have.</param>
/// <param name="Outcome"><c>gone</c> (still), <c>rebooted</c>, or <c>came-back</c> without a reboot.</param>
/// <param name="HostBackMs">When the host was back; null = not yet, or not known.</param>
/// <param name="VmsBackMs">When all its VMs had been started again by others; null = not yet, not needed, or not known.</param>
/// <param name="Mistake">The host would have been powered off, although it came back by itself.</param>
public sealed record OutageDto(
    string Host, DateTimeOffset? Began, IReadOnlyList<string> Vms, TrialFailoverDto? Failover, string WhyNotFenced, string Outcome,
    long? HostBackMs, long? VmsBackMs, bool Mistake);

/// <summary>A failover that would have happened.</summary>
/// <param name="ReadsOff">The fence device reported that the power was off already.</param>
/// <param name="PowerOffMs">When the power-off would have been sent: measured.</param>
/// <param name="StartMs">When the VMs would have been started: estimated, without the time that the device needs to cut the power.</param>
/// <param name="Targets">The host on which each VM would have been started. A VM that is missing would have waited.</param>
public sealed record TrialFailoverDto(bool ReadsOff, long PowerOffMs, long StartMs, IReadOnlyDictionary<string, string> Targets);

/// <summary>A silence after which a host came back without a reboot.</summary>
/// <param name="Host">The host.</param>
/// <param name="LengthMs">How long.</param>
/// <param name="OnlyAgent">The host's etcd member went on responding.</param>
/// <param name="SeenBy">The member that measured it.</param>
/// <param name="Ended">When; null = not known.</param>
public sealed record SilenceDto(string Host, long LengthMs, bool OnlyAgent, string SeenBy, DateTimeOffset? Ended);

/// <summary>A timer of <c>cluster.timers</c>.</summary>
/// <param name="Key">The timer's key.</param>
/// <param name="ConfiguredMs">The timer's value.</param>
/// <param name="ShortestMs">The shortest value that would have made no mistake.</param>
public sealed record TimerAdviceDto(string Key, long ConfiguredMs, long ShortestMs);
