namespace ActorHa.Ports.Api;

/// <summary>A start that waits is tried again every few seconds, and each try needs an entry. People are shown the first one.</summary>
public static class RepeatedStarts
{
    /// <summary>The entries without the repeated tries. The first try says how many have followed.</summary>
    /// <param name="entries">Oldest first.</param>
    public static IReadOnlyList<HistoryEntryDto> Fold(IReadOnlyList<HistoryEntryDto> entries)
    {
        List<List<HistoryEntryDto>> runs = [];
        Dictionary<string, List<HistoryEntryDto>> newest = [];
        foreach (var entry in entries)
        {
            var run = entry.Step is { } step ? newest.GetValueOrDefault(step.Subject) : null;
            if (run is null || !Repeats(entry, run[0])) runs.Add(run = []);
            run.Add(entry);
            if (entry.Step is not null) newest[entry.Step.Subject] = run;
        }
        return runs.ConvertAll(run => run.Count == 1 ? run[0] : Counted(run));
    }

    private static bool Repeats(HistoryEntryDto entry, HistoryEntryDto first) =>
        entry.Step?.Kind == HistoryStepDto.Start && (entry.Who, entry.Because, entry.Lost) == (first.Who, first.Because, first.Lost);

    private static HistoryEntryDto Counted(List<HistoryEntryDto> run) =>
        run[0] with { Because = $"{run[0].Because}: {run.Count} times, until {run[^1].When.UtcDateTime:yyyy-MM-dd HH:mm:ss}Z" };
}
