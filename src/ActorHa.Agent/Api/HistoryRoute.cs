using ActorHa.Agent.History;
using ActorHa.Agent.Quorum;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Agent.Api;

/// <summary>Parses and answers requests to <see cref="ApiContract.History"/>.</summary>
internal static class HistoryRoute
{
    private const int DefaultLimit = 50;
    private const int MaxLimit = 1000;

    public static void Map(WebApplication app, Func<HistoryQuery, Task<HistoryDto>> answer) => app.MapGet(ApiContract.History,
        async (long? after, long? behind, int? limit, string? vm, string? host, string? kind,
            DateTimeOffset? since, DateTimeOffset? until) =>
        {
            if (limit is < 1 or > MaxLimit) return ApiServer.Problem(StatusCodes.Status400BadRequest, $"limit: 1 to {MaxLimit}");
            var kinds = kind is null ? [] : KindsOf(kind);
            if (kind is not null && kinds.Count == 0) return ApiServer.Problem(StatusCodes.Status400BadRequest, WhichKinds(kind));
            var question = new HistoryQuery(limit ?? DefaultLimit)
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
        // The head is read first, so that the client's next query finds the entries committed during this one.
        var head = readModel.Now?.Head ?? JournalHead.Empty;
        var answer = history.Find(question);
        var end = answer.Entries.Count > 0 ? HistoryQuery.PositionOf(answer.Entries[^1].Entry) : 0;
        var next = question.IsForward && answer.More ? end : Math.Max(end, head.Position);
        List<HistoryEntryDto> entries = [.. answer.Entries.Select(found => Entry(found, question.Vm))];
        return new HistoryDto(entries, head.Index, next, answer.More, answer.Missing, question.Chooses);
    }

    private static HistoryEntryDto Entry(HistoryMatch found, string? vm)
    {
        var e = found.Entry;
        var because = SecretOptions.WithoutDiskLogins(e.Because);
        var evidence = e.Evidence.Select(SecretOptions.WithoutDiskLogins);
        var events = e.Events.Select(Print).Select(SecretOptions.WithoutDiskLogins);
        List<string> changes = [.. e.Events.OfType<ConfigurationChanged>().Where(IsWanted).SelectMany(changed => changed.Changes)];
        return new(e.Index, e.When, e.Who.Value, e.Command, because, [.. evidence], [.. events], found.Learned, found.IsLost)
        {
            Drill = e.Events.Select(DrillResultOf).FirstOrDefault(result => result is not null),
            Step = JournalEntryStepMapper.Of(e.Events),
            LossSeconds = e.Events.OfType<VmSourceChanged>().Max(change => change.Loss?.TotalSeconds),
            Position = HistoryQuery.PositionOf(e),
            Changes = changes.Count > 0 ? changes : null,
        };

        bool IsWanted(ConfigurationChanged changed) => vm is null || changed.Vm?.Value == vm;
    }

    private static DrillResultDto? DrillResultOf(Event e) => e switch
    {
        DrillEnded d => new(d.Host.Value, $"{d.Grade}".ToLowerInvariant()),
        WatchdogDrillEnded d => new(d.Host.Value, d.Outcome == WatchdogDrillOutcome.Passed ? "good" : "failed"),
        _ => null,
    };

    /// <summary>Prints an event without a password's hash, a configuration's text or a definition, which may hold secrets.</summary>
    private static string Print(Event e) => e switch
    {
        ConfigurationApplied c => $"ConfigurationApplied {c.Number} sha256 {c.Sha256}",
        DashboardUserSet { User: { } user } set => JournalCodec.Print(set with { User = user with { Hash = "" } }),
        VmDisksChanged changed => JournalCodec.Print(changed with { Definition = "" }),
        _ => JournalCodec.Print(e),
    };

    /// <summary>The event types whose names contain a word such as "fence" or "vm-failed".</summary>
    public static IReadOnlyList<string> KindsOf(string word)
    {
        var part = string.Concat(word.Where(char.IsLetter));
        return part.Length == 0 ? [] : [.. JournalCodec.EventTypes.Keys.Where(k => k.Contains(part, StringComparison.OrdinalIgnoreCase))];
    }

    private static string WhichKinds(string word) =>
        $"kind: found {word}, expected a part of one of {string.Join(", ", JournalCodec.EventTypes.Keys)}";
}
