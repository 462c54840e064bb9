using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary>Keeps a host's shutdown waiting while its VMs are migrated away. The cluster stops those that take too long.</summary>
internal static class EvacuateCommands
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    public static async Task<int> RunAsync(CommandContext call)
    {
        var result = await call.Agent.PostAsync(ApiContract.HostEvacuate, new EvacuateCommand("system"), call.Cancel);
        var code = await call.TellAsync(result);
        if (code != ExitCodes.Ok || result.Index is null) return code;
        // The loop ends, because a migration has a time limit and needs quorum. The agent deals with stopped VMs when it stops.
        while (await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel) is { Quorate: true, Maintenance.On: false } status
            && status.Vms.Any(vm => vm.Move is { IsMigrating: true } || (vm.Host == status.Member && vm.State == VmState.Active)))
            await Task.Delay(Pause, call.Terminal.Clock, call.Cancel);
        return ExitCodes.Ok;
    }
}
