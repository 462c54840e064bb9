using System.Text.Json;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

internal static class HistoryCommand
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private const int MaxPageSize = 1000;

    public static async Task<int> RunAsync(CommandContext call, HistorySelection selection, bool follow, bool evidence, bool json)
    {
        // Silence is normal for a command that follows the journal.
        if (follow) call.Terminal.Progress?.Dispose();
        if (follow) call = call with { Terminal = call.Terminal.Following() };
        var (page, any) =
            (await AskAsync(call, selection, selection.Limit ?? MaxPageSize, selection.Limit is null ? "behind=0&" : ""), false);
        var showsEachTry = json || evidence;
        if (!showsEachTry && selection.Limit is { } most) page = await FilledAsync(call, selection, page, most);
        while (true)
        {
            Print(call.Terminal, showsEachTry ? page : page with { Entries = RepeatedStarts.Fold(page.Entries) }, evidence, json);
            any |= page.Entries.Count > 0;
            if (selection.Limit is not null || !page.More) break;
            page = await AskAsync(call, selection, MaxPageSize, HistorySelection.PlaceBehind(page));
        }
        if (page.Missing is { } missing) await call.Terminal.Error.WriteLineAsync($"actorha: {Terminal.Plain(missing)}");
        if (selection.Chooses && !any) await call.Terminal.Error.WriteLineAsync("actorha: no matching entries");
        if (selection is { Chooses: true, Limit: { } limit } && page.More)
            await call.Terminal.Error.WriteLineAsync($"actorha: these are the newest {limit}, there are more (--limit all)");
        if (follow) await FollowAsync(call, selection, page, evidence, json);
        return ExitCodes.Ok;
    }

    /// <summary>The limit counts items here, which are made of the newest thousand entries.</summary>
    public static async Task<int> FoldAsync(CommandContext call, HistorySelection selection)
    {
        var page = await AskAsync(call, selection, MaxPageSize, "");
        var groups = HistoryGroup.Of(RepeatedStarts.Fold(page.Entries), []).Take(selection.Limit ?? MaxPageSize).Reverse().ToList();
        foreach (var group in groups.OrderBy(group => group.Entries[0].When))
        {
            if (group is { Title: { } title, Entries: [var first, .., var last] })
            {
                var took = $"{group.Entries.Count} entries in {Views.ShortDuration.Of(last.When - first.When)}";
                string[] lines = [$"#{first.Index}-{last.Index}  {At(first)}  {title} ({took})", $"    {first.Because}"];
                foreach (var line in lines.Concat(Results(group))) call.Terminal.Out.WriteLine(Terminal.Plain(line));
            }
            else
            {
                Print(call.Terminal, page with { Entries = group.Entries }, evidence: false, json: false);
            }
        }
        if (page.Missing is { } missing) await call.Terminal.Error.WriteLineAsync($"actorha: {Terminal.Plain(missing)}");
        if (page.More && groups.Count != selection.Limit) await call.Terminal.Error.WriteLineAsync("actorha: --until shows older entries");
        return ExitCodes.Ok;

        static IEnumerable<string> Results(HistoryGroup group) => group.Entries.Skip(1)
            .Where(entry => entry.Step?.Vms is not null || ReferenceEquals(entry, group.Outcome))
            .Select(entry => $"    {entry.Because}");
    }

    /// <summary>The tries of a start that waits would fill the limit, so they count as one entry.</summary>
    private static async Task<HistoryDto> FilledAsync(CommandContext call, HistorySelection selection, HistoryDto page, int limit)
    {
        if (!page.More || RepeatedStarts.Fold(page.Entries).Count == page.Entries.Count) return page;
        page = await AskAsync(call, selection, MaxPageSize, "");
        var folded = RepeatedStarts.Fold(page.Entries);
        return page with { Entries = [.. folded.TakeLast(limit)], More = page.More || folded.Count > limit };
    }

    private static string At(HistoryEntryDto entry) => $"{entry.When.UtcDateTime:yyyy-MM-dd HH:mm:ss}Z";

    private static async Task FollowAsync(CommandContext call, HistorySelection selection, HistoryDto page, bool evidence, bool json)
    {
        var (place, answers) = (HistorySelection.PlaceBehind(page), true);
        using var timer = new PeriodicTimer(Pause, call.Terminal.Clock);
        try
        {
            while (await timer.WaitForNextTickAsync(call.Cancel))
            {
                try
                {
                    page = await AskAsync(call, selection, MaxPageSize, place);
                    answers = true;
                }
                catch (NoAnswerException e) // an agent that restarts has the same history afterwards
                {
                    if (answers) await call.Terminal.Error.WriteLineAsync($"actorha: {e.Message}");
                    answers = false;
                    continue;
                }
                Print(call.Terminal, page, evidence, json);
                place = HistorySelection.PlaceBehind(page);
            }
        }
        catch (OperationCanceledException) when (call.Cancel.IsCancellationRequested)
        {
            // Ctrl-C is the normal end of --follow.
        }
    }

    private static Task<HistoryDto> AskAsync(CommandContext call, HistorySelection selection, int limit, string place) =>
        call.Agent.GetAsync<HistoryDto>(selection.Question(limit, place), call.Cancel);

    private static void Print(Terminal terminal, HistoryDto page, bool evidence, bool json)
    {
        foreach (var entry in page.Entries)
        {
            if (json)
            {
                terminal.Out.WriteLine(JsonSerializer.Serialize(entry, ApiContract.Json));
                continue;
            }
            var lost = entry.Lost ? "  (lost: the journal was restored from a backup)" : "";
            terminal.Out.WriteLine(Terminal.Plain($"#{entry.Index}  {At(entry)}  {entry.Who}  {entry.Command}{lost}"));
            terminal.Out.WriteLine(Terminal.Plain($"    {entry.Because}"));
            foreach (var line in entry.Changes ?? []) terminal.Out.WriteLine(Terminal.Plain($"      {line}"));
            if (!evidence) continue;
            foreach (var line in entry.Evidence) terminal.Out.WriteLine(Terminal.Plain($"      seen: {line}"));
            foreach (var line in entry.Events) terminal.Out.WriteLine(Terminal.Plain($"      fact: {line}"));
        }
        terminal.Out.Flush();
    }
}
