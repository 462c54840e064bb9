using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Dashboard.Pages;

/// <summary>An entry in the overview's list of problems: an alarm, a finding of <c>actorha doctor</c>, or a wait.</summary>
/// <param name="Text">What is wrong.</param>
/// <param name="IsSerious">Otherwise it is a warning, and folded away.</param>
internal sealed record Problem(string Text, bool IsSerious)
{
    /// <summary>The alarm, whose runbook has the fix; null for other problems.</summary>
    public AlarmDto? Alarm { get; init; }

    /// <summary>The commands or changes that fix it.</summary>
    public IReadOnlyList<string> Fixes { get; init; } = [];

    /// <summary>The problems that neither the headline nor the table of guests shows, each once.</summary>
    public static List<Problem> AllOf(DashboardSnapshot picture)
    {
        var status = picture.Status;
        if (status.Starting) return [];
        var inTable = status.Vms.Where(vm => !vm.IsLost).Select(vm => $"{vm.Name} {vm.Reason}").ToHashSet();
        var alarms = picture.Alarms.Where(alarm => !IsInHeadline(alarm, status) && !inTable.Contains(alarm.Because)).ToList();
        var unfenced = alarms.Where(alarm => KindOf(alarm) == AlarmKind.NotProtected).Select(alarm => alarm.Subject).ToHashSet();
        var absent = alarms.Where(alarm => KindOf(alarm) is AlarmKind.NoTolerance or AlarmKind.AgentSilent).Select(alarm => alarm.Subject);
        HashSet<string?> explained = [.. absent];
        var findings = FindingGroup.Of(picture.Findings.Where(finding => !finding.Folded && !IsShown(finding)));
        var waits = status.Refusals.Where(wait => status.Situation?.IsAbout(wait.Subject) != true && !inTable.Contains(wait.Because));
        IEnumerable<Problem> all =
        [
            .. alarms.Select(alarm => new Problem(alarm.Because, !KindOf(alarm).IsWarning()) { Alarm = alarm }),
            .. findings.Select(OfSameFindings),
            .. waits.Select(wait => new Problem($"{wait.Subject}: {wait.Because}", IsSerious: false)),
        ];
        return [.. all.DistinctBy(problem => problem.Text)];

        bool IsShown(FindingDto finding) => finding.Check switch
        {
            "guests" => true,
            "member" => explained.Contains(finding.Subject),
            "fencing" => unfenced.Contains(finding.Subject),
            _ => finding.Guest is not null && !status.Observing,
        };
    }

    /// <summary>Whether the headline already says what an alarm says. It then links to the alarm's runbook.</summary>
    public static bool IsInHeadline(AlarmDto alarm, StatusDto status) => status.Situation is { } situation
        ? situation.Explains(alarm)
        : status.Quorate && KindOf(alarm) is AlarmKind.Maintenance or AlarmKind.ClusterStopped;

    private static AlarmKind KindOf(AlarmDto alarm) => AlarmKinds.Named(alarm.Name);

    private static Problem OfSameFindings(FindingGroup same) =>
        new(same.Text, same.IsSerious) { Fixes = [.. same.Fixes.Select(fix => fix.Replace('\n', ' '))] };
}
