using ActorHa.Agent.History;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports.Api;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Agent.Api;

/// <summary>The local interface's <see cref="ApiContract.History"/>: what was asked, and what is answered.</summary>
internal static class HistoryRoute
{
    private const int Usual = 50;
    private const int Most = 1000;

    /// <summary>Adds it.</summary>
    public static void Map(WebApplication app, Func<HistoryQuery, Task<HistoryDto>> answer) => app.MapGet(ApiContract.History,
        async (long? after, long? behind, int? limit, string? vm, string? host, string? kind,
            DateTimeOffset? since, DateTimeOffset? until) =>
        {
            if (limit is < 1 or > Most) return ApiServer.Problem(StatusCodes.Status400BadRequest, $"limit: 1 to {Most}");
            var kinds = kind is null ? [] : KindsOf(kind);
            if (kind is not null && kinds.Count == 0) return ApiServer.Problem(StatusCodes.Status400BadRequest, WhichKinds(kind));
            var question = new HistoryQuery(limit ?? Usual)
            {
                Vm = vm,
                Host = host,
                Kinds = kinds,
                Since = since,
                Until = until,
                Behind = behind,
                After = behind is null ? after : null,
            };
            return ApiServer.Json(await answer(question));
        });

    /// <summary>This member's own answer.</summary>
    public static HistoryDto Answer(HistoryQuery question, HistoryQueryService history, ClusterReadModel readModel)
    {
        // What is committed while we look is the next question's.
        var head = readModel.Now?.Head ?? JournalHead.Empty;
        var answer = history.Find(question);
        var end = answer.Entries.Count > 0 ? HistoryQuery.PositionOf(answer.Entries[^1].Entry) : 0;
        var next = question.IsForward && answer.More ? end : Math.Max(end, head.Position);
        return new HistoryDto([.. answer.Entries.Select(Entry)], head.Index, next, answer.More, answer.Missing, question.Chooses);
    }

    private static HistoryEntryDto Entry(FoundEntry found)
    {
        var e = found.Entry;
        return new(
            e.Index, e.When, e.Who.Value, e.Command, e.Because, e.Evidence, [.. e.Events.Select(Print)], found.Learned, found.IsLost)
        {
            Drill = e.Events.Select(DrillResultOf).FirstOrDefault(result => result is not null),
            Step = HistorySteps.Of(e.Events),
        };
    }

    private static DrillResultDto? DrillResultOf(Event e) => e switch
    {
        DrillEnded d => new(d.Host.Value, $"{d.Grade}".ToLowerInvariant()),
        WatchdogDrillEnded d => new(d.Host.Value, d.Outcome == WatchdogDrillOutcome.Passed ? "good" : "failed"),
        _ => null,
    };

    /// <summary>A configuration's text is long and stands under /config. A password's hash is shown to nobody.</summary>
    private static string Print(Event e) => e switch
    {
        ConfigurationApplied c => $"ConfigurationApplied {c.Number} sha256 {c.Sha256}",
        DashboardUserSet { User: { } user } set => JournalCodec.Print(set with { User = user with { Hash = "" } }),
        _ => JournalCodec.Print(e),
    };

    /// <summary>People say "fence" or "vm-failed".</summary>
    public static IReadOnlyList<string> KindsOf(string word)
    {
        var part = string.Concat(word.Where(char.IsLetter));
        return part.Length == 0 ? [] : [.. JournalCodec.EventTypes.Keys.Where(k => k.Contains(part, StringComparison.OrdinalIgnoreCase))];
    }

    private static string WhichKinds(string word) =>
        $"kind: found {word}, expected a part of one of {string.Join(", ", JournalCodec.EventTypes.Keys)}";
}
