using System.Text.Json;
using ActorHa.Cli.Views;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

internal static class StatusCommand
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);
    private static readonly JsonSerializerOptions Indented = new(CliJson.Generated) { WriteIndented = true };

    public static async Task<int> RunAsync(CommandContext call, bool json, bool watch)
    {
        if (!watch) return await OnceAsync(call, json);
        call = call with { Terminal = call.Terminal.Following() };
        var last = ExitCodes.NoAnswer;
        using var timer = new PeriodicTimer(Pause, call.Terminal.Clock);
        try
        {
            do
            {
                // Clear the screen on a terminal. A pipe gets one page after the other.
                if (call.Terminal.OutputIsTerminal) await call.Terminal.Out.WriteAsync("\u001b[H\u001b[2J");
                try
                {
                    last = await OnceAsync(call, json);
                }
                catch (NoAnswerException e) // Keep watching while the agent restarts.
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
            // Ctrl-C ends --watch. The exit code is that of the last status.
        }
        return last;
    }

    private static async Task<int> OnceAsync(CommandContext call, bool json)
    {
        var (status, site, forecast) = await MemberReportQuery.WithStatusAsync(call, withForecast: !json);
        status = status with { Site = site };
        if (json) await call.Terminal.Out.WriteLineAsync(JsonSerializer.Serialize(status, Indented.GetTypeInfo<StatusDto>()));
        else StatusView.Print(call.Terminal, status, forecast is null ? StatusHeadline.Of(status) : StatusHeadline.Of(status, forecast));
        return status.IsHealthy() ? ExitCodes.Ok : ExitCodes.NeedsAttention;
    }
}
