using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary>Begins maintenance, and waits until no watchdog can reset its host for the work that follows.</summary>
internal static class MaintenanceCommands
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>A host stays armed until the starts and migrations that have begun there are over.</summary>
    private static readonly TimeSpan DisarmedWithin = TimeSpan.FromMinutes(5);

    public static async Task<int> BeginAsync(CommandContext call, long? seconds)
    {
        var (terminal, began) = (call.Terminal, call.Terminal.Clock.GetTimestamp());
        var command = new MaintenanceCommand(true, seconds, terminal.Operator);
        var result = await call.Agent.PostAsync(ApiContract.Maintenance, command, call.Cancel);
        var code = await call.TellAsync(result);
        if (code != ExitCodes.Ok) return code;

        for (var hasSaid = false; ; await Task.Delay(Pause, terminal.Clock, call.Cancel))
        {
            var status = await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);
            var isBehind = status.Index < result.Index;
            if (!isBehind && status.Maintenance.ArmedHosts is null) return ExitCodes.Ok;

            var hosts = status.Maintenance.ArmedHosts is { } armed ? Terminal.Plain(string.Join(" and ", armed)) : "a host";
            var waited = terminal.Clock.GetElapsedTime(began);
            if (waited >= DisarmedWithin)
            {
                await terminal.Error.WriteLineAsync($"actorha: maintenance is on, but a watchdog can still reset {hosts}");
                return ExitCodes.NeedsAttention;
            }
            if (hasSaid || waited < TimeSpan.FromSeconds(2)) continue;
            await terminal.Error.WriteLineAsync($"actorha: waiting up to {DisarmedWithin.TotalMinutes:0} min for {hosts} to disarm");
            hasSaid = true;
        }
    }
}
