using System.Text.RegularExpressions;
using ActorHa.Core;

namespace ActorHa.Configuration;

/// <summary>What the history says of a new configuration. The dashboard's viewers read it, so no free text is shown.</summary>
public static partial class ConfigHistory
{
    /// <summary>One entry has about so many lines. Each guest gets at least one.</summary>
    private const int MaxLines = 1000;

    /// <summary>The changes, for each guest and for the rest of the cluster.</summary>
    public static IEnumerable<ConfigurationChanged> Between(ClusterConfig before, ClusterConfig after)
    {
        var subjects = ConfigDiff.Changes(before, after).GroupBy(change => change.Vm, LineOf).ToList();
        return subjects.Select(lines => new ConfigurationChanged(lines.Key, [.. Limit([.. lines.Distinct()], MaxLines / subjects.Count)]));
    }

    private static string LineOf(ConfigChange change) =>
        HasFreeText().IsMatch(change.Key) ? $"{change.Key}: changed" : PlainText.Short($"{change}");

    private static IEnumerable<string> Limit(List<string> lines, int most) =>
        lines.Count <= most + 1 ? lines : [.. lines.Take(most), $"{lines.Count - most} more keys have changed"];

    [GeneratedRegex(@"^(vms\..+\.(definition$|health\.probes\.)|(devices|notify)\..+\.|hosts\..+\.fencing$|policies\.nfs-command$)")]
    private static partial Regex HasFreeText();
}
