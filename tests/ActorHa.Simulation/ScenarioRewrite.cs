using System.Text.RegularExpressions;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>Writes the cluster's present output into the scenario files, and summarises the changes for a review.</summary>
public static partial class ScenarioRewrite
{
    /// <summary>Rewrites every scenario whose expectations are met. The exit code is 1 if any other is left.</summary>
    public static int Play(string repository)
    {
        var folder = Path.Combine(repository, "tests", "ActorHa.Scenarios", "stories");
        var changes = new List<(string Before, string After)>();
        var failures = 0;
        foreach (var file in Directory.GetFiles(folder, "*.scenario", SearchOption.AllDirectories).Order(StringComparer.Ordinal))
        {
            var before = File.ReadAllText(file).ReplaceLineEndings("\n");
            try
            {
                var after = Reference.ReferenceStory.NewPlayer().Play(before);
                if (after == before) continue;
                File.WriteAllText(file, after);
                changes.Add((before, after));
            }
            catch (Exception e) when (e is StoryException or BreachException)
            {
                Console.WriteLine($"FAILED: {Path.GetRelativePath(folder, file)}: {e.Message.Split('\n')[0]}");
                failures++;
            }
        }
        foreach (var line in Summary(changes)) Console.WriteLine(line);
        Console.WriteLine($"{changes.Count} scenarios were rewritten, {failures} failed");
        return failures == 0 ? 0 : 1;
    }

    /// <summary>Each distinct line that was added or removed, with names and numbers masked, after its number of files.</summary>
    public static IEnumerable<string> Summary(IEnumerable<(string Before, string After)> files) => files
        .SelectMany(file => Differences(file.Before, file.After))
        .CountBy(line => line)
        .OrderBy(change => change.Key[1..], StringComparer.Ordinal)
        .Select(change => $"{change.Value,4} {change.Key}");

    private static IEnumerable<string> Differences(string before, string after)
    {
        var oldCounts = CountLines(before);
        var newCounts = CountLines(after);
        foreach (var line in oldCounts.Keys.Union(newCounts.Keys))
        {
            var added = newCounts.GetValueOrDefault(line) - oldCounts.GetValueOrDefault(line);
            if (added > 0) yield return $"+ {line}";
            if (added < 0) yield return $"- {line}";
        }
    }

    private static Dictionary<string, int> CountLines(string scenario) => scenario.Split('\n').CountBy(Masked).ToDictionary();

    private static string Masked(string line)
    {
        var sentence = TimeAndWriter().Replace(line, "");
        var withoutMembers = Members().Replace(sentence, "MEMBER");
        var withoutVms = Vms().Replace(withoutMembers, "VM");
        return Numbers().Replace(withoutVms, "N");
    }

    [GeneratedRegex(@"^ *\d+\.\d\d \S+ +")]
    private static partial Regex TimeAndWriter();

    [GeneratedRegex(@"\b(applejack|rainbowdash|twilight|rarity|fluttershy|pinkiepie|witness)\b")]
    private static partial Regex Members();

    [GeneratedRegex(@"\b(mail|lists|tickets|monitor|small\d+)\b")]
    private static partial Regex Vms();

    [GeneratedRegex(@"\d+(\.\d+)*")]
    private static partial Regex Numbers();
}
