using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary><c>actorha journal accept</c>: the operator accepts a journal that was restored from a backup.</summary>
internal static class JournalAcceptCommands
{
    public static async Task<int> RunAsync(CommandContext call)
    {
        var status = await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);
        string[] lines =
        [
            $"The journal of {status.Cluster}, as {status.Member} reads it, ends at {status.Lineage}:{status.Index}.",
            "Accepting it starts a new journal generation: all later entries are lost permanently, agents that have seen them restart,",
            "and no VM starts until each host has reported its VMs or is proven off. Running VMs keep running.",
            "If a member with newer data is left, bring that one back instead (runbook read-only).",
        ];
        foreach (var line in lines) await call.Terminal.Out.WriteLineAsync(Terminal.Plain(line));
        return await TypedNameConfirmation.AskAsync(call, $"If the newer entries of the cluster {status.Cluster} are permanently lost",
            status.Cluster) is { } typed
            ? await call.SendAsync(ApiContract.JournalAccept, new JournalAcceptCommand(typed, call.Terminal.Operator))
            : ExitCodes.Bad;
    }
}
