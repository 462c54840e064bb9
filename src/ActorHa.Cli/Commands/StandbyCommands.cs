using System.CommandLine;
using ActorHa.Cli.Procedures;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary><c>actorha standby on</c> and <c>off</c>.</summary>
internal static class StandbyCommands
{
    public static Command Make(Action<Command, Func<CommandContext, ParseResult, Task<int>>> act)
    {
        var host = new Argument<string>("HOST") { Description = "Host name" };
        var force = VmCommands.Force();
        var wait = new Option<bool>("--wait") { Description = "Wait, as on a terminal, and exit with code 4 if a guest stays" };
        var on = new Command("on", "Move its VMs away one by one, live if possible; it then gets a VM only if no other host can run it")
        {
            host, force, wait,
        };
        var off = new Command("off", "Let it run VMs again; only those with failback move back") { host };
        act(on, (call, parsed) =>
        {
            var order = new StandbyCommand(parsed.GetRequiredValue(host), true, call.Terminal.Operator) { Force = parsed.GetValue(force) };
            return BeginAsync(call, order with { Live = call.Terminal.IsInteractive }, parsed.GetValue(wait));
        });
        act(off, (call, parsed) =>
            call.SendAsync(ApiContract.Standby, new StandbyCommand(parsed.GetRequiredValue(host), false, call.Terminal.Operator)));
        return new("standby", "Empty a host for planned work") { on, off };
    }

    private static async Task<int> BeginAsync(CommandContext call, StandbyCommand order, bool wait)
    {
        var result = await call.Agent.PostAsync(ApiContract.Standby, order, call.Cancel);
        var code = await call.TellAsync(result);
        var watches = wait || call.Terminal.OutputIsTerminal;
        if (code != ExitCodes.Ok || !watches) return code;
        try
        {
            var watcher = new StandbyWatcher(new(call), order.Host);
            var isEmpty = await watcher.RunAsync(result.Index);
            var question = $"Move {string.Join(", ", watcher.NeedingRestart)} too, and restart what cannot move live?";
            if (order.Live && watcher.NeedingRestart.Count > 0 && call.Terminal.Agrees(Terminal.Plain(question)))
                return await BeginAsync(call, order with { Live = false }, wait);
            return wait && !isEmpty ? ExitCodes.NeedsAttention : ExitCodes.Ok;
        }
        catch (Exception e) when (e is OperationCanceledException || ProcedureException.IsClusterFailure(e))
        {
            await call.Terminal.Error.WriteLineAsync(Terminal.Plain($"actorha: {order.Host} is still being emptied: see actorha status"));
            return wait ? ExitCodes.NoAnswer : ExitCodes.Ok;
        }
    }
}
