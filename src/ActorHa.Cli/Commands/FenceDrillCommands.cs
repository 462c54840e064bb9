using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary>Orders a drill and tells its steps until it has ended: 0 = good or slow, 1 = refused or failed.</summary>
internal static class FenceDrillCommands
{
    /// <summary>The cluster itself ends a drill after 20 min; who waits longer waits for an agent that is gone.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(25);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public static async Task<int> RunAsync(Call call, string path, FenceDrillCommand order)
    {
        var taken = await call.Agent.PostAsync(path, order, call.Cancel);
        if (!taken.Accepted || taken.Index is not { } index) return await call.RefuseAsync(taken);
        var began = call.Terminal.Clock.GetTimestamp();
        await TellAsync(call, began, taken.Because);
        using var timer = new PeriodicTimer(Pause, call.Terminal.Clock);
        while (call.Terminal.Clock.GetElapsedTime(began) < Patience && await timer.WaitForNextTickAsync(call.Cancel))
        {
            HistoryDto page;
            try
            {
                page = await call.Agent.GetAsync<HistoryDto>($"{ApiContract.History}?after={index}&limit=1000", call.Cancel);
            }
            catch (NoAnswerException)
            {
                // An agent that restarts goes on with the drill; only the patience ends this.
                continue;
            }
            foreach (var entry in page.Entries)
            {
                index = entry.Index;
                await TellAsync(call, began, entry.Because);
                if ((entry.Drill ?? ResultOfOlderAgent(entry)) is { } result && result.Host == order.Host)
                    return result.Grade == "failed" ? ExitCodes.Refused : ExitCodes.Ok;
            }
        }
        await call.Terminal.Error.WriteLineAsync(
            $"actorha: no result of the drill after {Patience.TotalMinutes:0} min; see actorha history");
        return ExitCodes.NoAnswer;
    }

    /// <summary>An agent before 0.3.0 gives the result only as a sentence: "drill of HOST: GRADE: details".</summary>
    private static DrillResultDto? ResultOfOlderAgent(HistoryEntryDto entry) =>
        entry.Command == "drill-ended" && entry.Because.Split(": ") is [var subject, var grade, ..]
            ? new DrillResultDto(subject.Split(' ')[^1], grade)
            : null;

    private static Task TellAsync(Call call, long began, string because) =>
        call.Terminal.Out.WriteLineAsync(Terminal.Plain($"{call.Terminal.Clock.GetElapsedTime(began).TotalSeconds,6:0.0} s  {because}"));
}
