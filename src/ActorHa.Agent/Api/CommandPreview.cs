using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Api;

/// <summary>Decides commands on the published state, and records nothing.</summary>
internal static class CommandPreview
{
    /// <summary>What the cluster would answer now. A command that would change nothing counts as accepted.</summary>
    public static CommandResult Of(ClusterReadModel readModel, Command command)
    {
        if (readModel.Now is not { State: var state, View: var view }) return new(false, "the journal has not been read yet");
        var decision = CommandDecider.Decide(state, view, command);
        var isAccepted = decision.Acts || decision.IsAlreadySo || decision.IsForAnotherMember;
        return new(isAccepted, decision.Because);
    }

    /// <summary>Null if there is no such host.</summary>
    public static StandbyPlanDto? OfStandby(ClusterReadModel readModel, MemberName host)
    {
        if (readModel.Now is not { State: var state, View: var view } || !state.Config.Hosts.ContainsKey(host)) return null;
        return new([.. StandbyPlan.Of(state, view, host).Select(Map)]);

        static PlannedMoveDto Map(PlannedMove move) =>
            new(move.Vm.Value, move.Target?.Value, Restarts: move is { Target: not null, Obstacle: not null }, move.Obstacle ?? "");
    }
}
