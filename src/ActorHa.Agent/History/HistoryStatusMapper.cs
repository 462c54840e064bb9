using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.History;

/// <summary>Describes the history database in the status.</summary>
/// <param name="member">This member.</param>
/// <param name="status">Returns the archiver's status.</param>
public sealed class HistoryStatusMapper(MemberName member, Func<JournalArchiveStatus> status)
{
    /// <summary>A backlog of more entries than this is reported, as after an agent's first start.</summary>
    private const long MaxQuietBacklog = 1000;

    /// <summary>An alarm if the history cannot be written.</summary>
    public IEnumerable<AlarmDto> Alarms => status() is { Fault: { } fault } s
        ? [AlarmKind.HistoryNotKept.Raise(
            $"the history cannot be written on {member}{(s.Index > 0 ? $" since entry {s.Index}" : "")}: {fault}", member.Value)]
        : [];

    /// <summary>Reports the progress on a large backlog.</summary>
    public IEnumerable<RefusalDto> Refusals(long newest)
    {
        if (status() is { Fault: null, Index: > 0 } s && newest - s.Index > MaxQuietBacklog)
            yield return new(member.Value, $"the history is being archived: {s.Index} of {newest} entries done");
    }
}
