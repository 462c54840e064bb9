using System.Text.Json;
using ActorHa.Cli.Views;
using ActorHa.Core;
using ActorHa.Ports.Api;
using VmState = ActorHa.Ports.Api.VmState;

namespace ActorHa.Cli.Commands;

internal static class StatusCommand
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);
    private static readonly JsonSerializerOptions Indented = new(CliJson.Generated) { WriteIndented = true };

    public static async Task<int> RunAsync(Call call, bool json, bool watch)
    {
        if (!watch) return await OnceAsync(call, json);
        call = call with { Terminal = call.Terminal.Following() };
        var last = ExitCodes.NoAnswer;
        using var timer = new PeriodicTimer(Pause, call.Terminal.Clock);
        try
        {
            do
            {
                // Home and clear: only a terminal understands that. A pipe gets one page after the other.
                if (call.Terminal.OutputIsTerminal) await call.Terminal.Out.WriteAsync("\u001b[H\u001b[2J");
                try
                {
                    last = await OnceAsync(call, json);
                }
                catch (NoAnswerException e) // an agent that restarts is what one watches for
                {
                    last = ExitCodes.NoAnswer;
                    await (json ? call.Terminal.Error : call.Terminal.Out).WriteLineAsync($"actorha: {e.Message}");
                }
                await call.Terminal.Out.FlushAsync(call.Cancel);
            }
            while (await timer.WaitForNextTickAsync(call.Cancel));
        }
        catch (OperationCanceledException) when (call.Cancel.IsCancellationRequested)
        {
            // interrupted: the exit code tells the last page's news
        }
        return last;
    }

    private static async Task<int> OnceAsync(Call call, bool json)
    {
        var (status, site) = await Words.WithStatusAsync(call);
        status = status with { Site = site };
        if (json) await call.Terminal.Out.WriteLineAsync(JsonSerializer.Serialize(status, Indented.For<StatusDto>()));
        else StatusView.Print(call.Terminal, status);
        return IsWell(status) ? ExitCodes.Ok : ExitCodes.NotWell;
    }

    /// <summary>What a monitoring system may take for well: all runs that should, and another loss could be recovered.</summary>
    private static bool IsWell(StatusDto status)
    {
        if (!status.Quorate || status.ConfigNumber == 0) return false;
        // Nothing is recovered meanwhile, and a VM that has ended still counts as active.
        if (status.Maintenance.On || status.Observing) return false;
        if (status.Alarms.Any(alarm => AlarmKinds.Named(alarm.Name).FailsStatus())) return false;
        if (status.Vms.Any(vm => vm is { Wanted: true, State: VmState.Waiting or VmState.Failed })) return false;
        var hosts = status.Members.Where(m => m.Role == "host").ToList();
        // One that had no VM is not fenced, and stays admitted. "unknown" is a gap of a moment.
        if (hosts.Exists(m => m.Verdict is not ("alive" or "unknown"))) return false;
        return hosts.Count > 0 && hosts.TrueForAll(m => m is { Admitted: true, Protection.Ready: true });
    }
}
