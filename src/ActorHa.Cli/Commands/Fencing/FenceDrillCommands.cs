using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary>Starts a drill, and prints its steps. The exit code is 0 for a good or slow drill, and 1 for a refused or failed one.</summary>
internal static class FenceDrillCommands
{
    /// <summary>The grade of a drill that has not passed.</summary>
    public const string Failed = "failed";

    /// <summary>The cluster ends a drill after 20 minutes, so a longer wait means that the agent is gone.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(25);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public static async Task<int> RunAsync(CommandContext call, string path, FenceDrillCommand order)
    {
        var taken = await call.Agent.PostAsync(path, order, call.Cancel);
        if (!taken.Accepted || taken.Index is not { } index) return await call.RefuseAsync(taken);
        var began = call.Terminal.Clock.GetTimestamp();
        await TellAsync(call, began, taken.Because);
        if (await FollowAsync(call, order.Host, index, because => TellAsync(call, began, because)) is { } end)
            return end.Drill!.Grade == Failed ? ExitCodes.Refused : ExitCodes.Ok;
        await call.Terminal.Error.WriteLineAsync(
            $"actorha: no result of the drill after {Timeout.TotalMinutes:0} min; see actorha history");
        return ExitCodes.NoAnswer;
    }

    /// <summary>Passes on each entry after that index, and returns the one that ends the host's drill; null if none does in time.</summary>
    public static async Task<HistoryEntryDto?> FollowAsync(CommandContext call, string host, long index, Func<string, Task> tell)
    {
        var began = call.Terminal.Clock.GetTimestamp();
        using var timer = new PeriodicTimer(Pause, call.Terminal.Clock);
        while (call.Terminal.Clock.GetElapsedTime(began) < Timeout && await timer.WaitForNextTickAsync(call.Cancel))
        {
            HistoryDto page;
            try
            {
                page = await call.Agent.GetAsync<HistoryDto>($"{ApiContract.History}?after={index}&limit=1000", call.Cancel);
            }
            catch (NoAnswerException)
            {
                // A restarted agent continues the drill, so keep polling until the timeout.
                continue;
            }
            foreach (var entry in page.Entries)
            {
                index = entry.Index;
                await tell(entry.Because);
                if (entry.Drill?.Host == host) return entry;
            }
        }
        return null;
    }

    private static Task TellAsync(CommandContext call, long began, string because) =>
        call.Terminal.Out.WriteLineAsync(Terminal.Plain($"{call.Terminal.Clock.GetElapsedTime(began).TotalSeconds,6:0.0} s  {because}"));
}
