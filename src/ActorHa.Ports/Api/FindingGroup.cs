namespace ActorHa.Ports.Api;

/// <summary>A problem that the doctor has found on one or several members, as the doctor and the dashboard say it: once.</summary>
public sealed class FindingGroup
{
    private readonly List<FindingDto> _same;

    private FindingGroup(List<FindingDto> same) => _same = same;

    /// <summary>The subjects, and the problem.</summary>
    public string Text => $"{string.Join(", ", _same.Select(finding => finding.Subject).Distinct())}: {_same[0].Problem}";

    /// <summary>See <see cref="FindingDto.IsSerious"/>.</summary>
    public bool IsSerious => _same[0].IsSerious;

    /// <summary>The fixes, each once.</summary>
    public IReadOnlyList<string> Fixes => [.. _same.Select(finding => finding.Fix).Distinct()];

    /// <summary>The groups, in the order of their first findings.</summary>
    public static IEnumerable<FindingGroup> Of(IEnumerable<FindingDto> findings) =>
        findings.GroupBy(finding => (finding.Problem, finding.IsSerious)).Select(same => new FindingGroup([.. same]));
}
