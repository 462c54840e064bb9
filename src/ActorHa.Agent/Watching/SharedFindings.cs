using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Watching;

/// <summary>
/// Chooses the alarms that members show for each other, so that all give the same verdict on the site's health. Most alarms follow from the
/// journal, so every member raises them itself, and knows best when they end. Not thread-safe.
/// </summary>
internal sealed class SharedFindings(TimeProvider time)
{
    /// <summary>Two members raise or end one alarm within this time of each other, and read each other's probes.</summary>
    private static readonly TimeSpan Lag = TimeSpan.FromSeconds(10);

    private const int MaxShared = 3;

    /// <summary>When each of this member's recent alarms was first and last seen.</summary>
    private readonly Dictionary<string, (long First, long Last)> _own = [];

    /// <summary>Notes this member's alarms, and returns the lasting ones that make the site unhealthy.</summary>
    /// <param name="alarms">All of its own alarms.</param>
    /// <param name="shared">Those that the others get in any case.</param>
    public List<AlarmDto> ToShare(IReadOnlyList<AlarmDto> alarms, IReadOnlyList<AlarmDto> shared)
    {
        var now = time.GetTimestamp();
        foreach (var (key, _) in _own.Where(alarm => time.GetElapsedTime(alarm.Value.Last) > Lag).ToList()) _own.Remove(key);
        foreach (var key in alarms.Select(AlarmIdentity.KeyOf)) _own[key] = (_own.TryGetValue(key, out var seen) ? seen.First : now, now);

        // A member whose probe arrives has a majority by then.
        return
        [
            .. alarms.ExceptBy(shared.Select(AlarmIdentity.KeyOf), AlarmIdentity.KeyOf)
                .Where(alarm => AlarmKinds.Named(alarm.Name) is var kind && kind.FailsStatus() && kind != AlarmKind.NotQuorate)
                .Where(alarm => time.GetElapsedTime(_own[AlarmIdentity.KeyOf(alarm)].First) >= Lag)
                .Take(MaxShared),
        ];
    }

    /// <summary>Of the others' findings, each one that this member has not just had itself.</summary>
    public List<AlarmDto> OnlyOfOthers(IEnumerable<AlarmDto> findings) => [.. findings.ExceptBy(_own.Keys, AlarmIdentity.KeyOf)];
}
