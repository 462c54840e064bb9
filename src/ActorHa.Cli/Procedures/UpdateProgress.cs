using ActorHa.Ports.Api;

namespace ActorHa.Cli.Procedures;

/// <summary>The remaining work of a rolling update.</summary>
/// <param name="Hosts">The hosts that are not finished, in their order.</param>
internal sealed record UpdateProgress(IReadOnlyList<HostUpdatePlan> Hosts)
{
    /// <summary>When it was planned; null if a version before 0.6.0 did that.</summary>
    public DateTimeOffset? Began { get; init; }

    /// <summary>The hosts that are finished.</summary>
    public IReadOnlyList<FinishedHost> Finished { get; init; } = [];

    /// <summary>The boot of the first host that was told to reboot; null before that.</summary>
    public long? RebootOf { get; init; }

    /// <summary>This machine is rebooting, and actorha-update.service is to go on once.</summary>
    public bool ContinuesAfterReboot { get; init; }

    /// <summary>Any guest may be restarted if it cannot move live.</summary>
    public bool AllowsRestarts { get; init; }
}

/// <summary>A host that an update has rebooted.</summary>
/// <param name="Host">The host.</param>
/// <param name="Incarnation">The boot that it should still be in.</param>
/// <param name="HadCommand">It has an update command, which has succeeded.</param>
internal sealed record FinishedHost(string Host, long Incarnation, bool HadCommand);

/// <summary>The update plan that the operator has agreed to for one host.</summary>
/// <param name="Host">The host.</param>
/// <param name="Command">The host's update command.</param>
/// <param name="Moves">The guests that leave it and return. Those that restart come first, and take their groups along.</param>
/// <param name="Staying">The guests that are shut down with it, managed or not.</param>
internal sealed record HostUpdatePlan(
    string Host, IReadOnlyList<string> Command, IReadOnlyList<PlannedMoveDto> Moves, IReadOnlyList<PlannedMoveDto> Staying)
{
    /// <summary>The steps that are left after the host's reboot.</summary>
    public IEnumerable<string> DescribeRest(StatusDto status)
    {
        yield return $"{Host} has rebooted already, and is not updated again.";
        if (ClusterOperator.Member(status, Host).Standby is not null) yield return "  its standby ends";
        foreach (var move in Moves.Where(move => ClusterOperator.Vm(status, move.Vm) is { Wanted: true } vm && vm.Host != Host))
            yield return move.Restarts ? $"  {move.Vm} RESTARTS on its way back: {move.Reason}" : $"  {move.Vm} moves back live";
    }

    public IEnumerable<string> Describe()
    {
        yield return $"{Host}:";
        foreach (var move in Moves)
            yield return move.Restarts
                ? $"  {move.Vm} RESTARTS on {move.Target}, and again on its way back: {move.Reason}"
                : $"  {move.Vm} moves live to {move.Target}, and back";
        foreach (var guest in Staying) yield return $"  {guest.Vm} STAYS, and is shut down with the host: {guest.Reason}";
        yield return Command.Count > 0
            ? $"  runs {string.Join(' ', Command)}, and reboots"
            : "  reboots (it has no member.update-command)";
    }
}
