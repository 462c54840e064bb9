using System.CommandLine;
using System.Runtime.InteropServices;
using ActorHa.Cli.Commands;
using ActorHa.Ports.Api;
using ActorHa.Setup;
using ActorHa.Setup.Services;

namespace ActorHa.Cli.Witness;

/// <summary>The first process of the witness's container, and its health check.</summary>
internal static class WitnessCommands
{
    public const string Name = "witness", Run = "run", Health = "health";

    public static Command Make(Action<Command, Func<CommandContext, ParseResult, Task<int>>> act)
    {
        var run = new Command(Run, $"Run etcd and the agent; a new or excluded volume joins with {WitnessContainer.TokenVariable}");
        var health = new Command(Health, "Check that etcd runs and the agent has quorum; exits with code 1 if not");
        act(run, (call, _) => RunAsync(call));
        act(health, (call, _) => CheckHealthAsync(call));
        return new(Name, "Run the witness in its container") { run, health };
    }

    /// <summary>Runs until SIGTERM or SIGINT, or until the join is refused.</summary>
    public static async Task<int> RunAsync(CommandContext call)
    {
        var terminal = call.Terminal;
        terminal.Progress?.Dispose();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(call.Cancel);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
        try
        {
            using var volume = WitnessVolume.Open(terminal.Host);
            var log = new ContainerLog(terminal.Out);
            var services = new ServiceSupervisor(terminal.Host, log, terminal.Clock).RunAsync(stop.Token);
            var isRefused = !await new ContainerJoin(call with { Cancel = stop.Token }, log).RunAsync() && !stop.IsCancellationRequested;
            if (isRefused) await stop.CancelAsync();
            await services;
            return isRefused ? ExitCodes.Refused : ExitCodes.Ok;
        }
        catch (SetupException e)
        {
            await terminal.Error.WriteLineAsync($"actorha: {Terminal.Plain(e.Message)}");
            return ExitCodes.Refused;
        }

        void Stop(PosixSignalContext signal)
        {
            signal.Cancel = true;
            stop.Cancel();
        }
    }

    /// <summary>Docker knows only the exit codes 0 and 1.</summary>
    public static async Task<int> CheckHealthAsync(CommandContext call)
    {
        var why = await WhyUnhealthyAsync(call);
        await call.Terminal.Out.WriteLineAsync(Terminal.Plain(why ?? "etcd runs, and the agent has quorum"));
        return why is null ? ExitCodes.Ok : ExitCodes.Refused;
    }

    private static async Task<string?> WhyUnhealthyAsync(CommandContext call)
    {
        if (!MemberServices.Of(call.Terminal.Host).IsActive(MemberServices.Etcd)) return "etcd is not running";
        try
        {
            var status = await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);
            return status.Quorate ? null : $"the agent has no quorum: {status.QuorateDetail}";
        }
        catch (NoAnswerException e)
        {
            return e.Message;
        }
    }
}
