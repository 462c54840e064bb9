namespace ActorHa.Cli.Commands;

/// <summary>Waits for a fixed time, and shows how much of it is left.</summary>
internal static class Countdown
{
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(5);

    public static async Task RunAsync(CommandContext call, TimeSpan time, string purpose)
    {
        for (var left = time; left > TimeSpan.Zero; left -= Step)
        {
            await call.Terminal.Out.WriteLineAsync(Terminal.Plain($"  waiting {Math.Ceiling(left.TotalSeconds):0} s {purpose}"));
            await Task.Delay(left < Step ? left : Step, call.Terminal.Clock, call.Cancel);
        }
    }
}
