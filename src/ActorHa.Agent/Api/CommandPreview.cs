using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Api;

/// <summary>Decides commands on the published state, and records nothing.</summary>
internal static class CommandPreview
{
    /// <summary>The answer to any preview before the decision loop has published a state.</summary>
    public static readonly CommandResult JournalNotRead = new(false, "the journal has not been read yet");

    /// <summary>The result that the command would have now. A command that would change nothing counts as accepted.</summary>
    public static CommandResult Of(ClusterReadModel readModel, Command command)
    {
        if (readModel.Now is not { State: var state, View: var view }) return JournalNotRead;
        var decision = CommandDecider.Decide(state, view, command);
        var isAccepted = decision.Acts || decision.IsAlreadySo || decision.IsForAnotherMember;
        return new(isAccepted, decision.Because) { IsTemporary = decision.IsTemporary };
    }

    /// <summary>The dashboard's preview, which also names the consequences. A command that would change nothing is refused.</summary>
    public static CommandResult WithConsequences(ClusterState state, View view, Command command)
    {
        var decision = CommandDecider.Decide(state, view, command);
        if (decision.IsForAnotherMember) return new(true, $"Another member will decide this: {decision.Because}");
        return new(decision.Acts, decision.Because + CommandConsequences.Of(state, view, decision));
    }

    /// <summary>The moves that a standby would cause, now or when nothing delays them; null if there is no such host.</summary>
    public static StandbyPlanDto? OfStandby(ClusterReadModel readModel, MemberName host, bool isLater)
    {
        if (readModel.Now is not { State: var state, View: var view } || !state.Config.Hosts.ContainsKey(host)) return null;
        return new([.. StandbyPlan.Of(isLater ? StandbyPlan.WithoutDelays(state) : state, view, host).Select(Map)]);

        PlannedMoveDto Map(PlannedMove move) =>
            new(move.Vm.Value, move.Target?.Value, Restarts: move is { Target: not null, Obstacle: not null }, move.Obstacle ?? "")
            {
                Intended = move.Target is null && StandbyPlan.StaysAsConfigured(state, move.Vm, host),
                NeedsRestart = move.NeedsRestart,
            };
    }
}
