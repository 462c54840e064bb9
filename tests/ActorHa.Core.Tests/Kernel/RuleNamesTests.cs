using System.Globalization;
using System.Reflection;

namespace ActorHa.Core.Tests;

/// <summary>Each rule has one name in the model, the decider, its tests, its scenario and its mutants: the table in RULES.md.</summary>
public sealed class RuleNamesTests
{
    private const string Table = "tests/ActorHa.Core.Tests/RULES.md";

    /// <summary>Marks a complete repository. The copy that ops/mutants makes has neither this file nor the model.</summary>
    private const string Marker = "docs/internals/safety.md";

    private static readonly string Root = Repository.RootWith(Marker) ?? "";

    /// <summary>The table's rows, or a placeholder if the theories are skipped.</summary>
    public static TheoryData<string> Rows => [.. Lines()];

    [RepositoryFact(Marker)]
    public void The_table_names_the_eleven_rules_of_the_kernel_and_those_of_time_restore_searches_disks_migration_and_storage()
    {
        Assert.Equal(Enumerable.Range(1, 27).Select(n => $"{n}"), Lines().Select(r => r.Split('|')[0].Trim()));
    }

    [RepositoryTheory(Marker)]
    [MemberData(nameof(Rows))]
    public void Everything_that_a_row_names_exists(string row)
    {
        var cells = row.Split('|', StringSplitOptions.TrimEntries);
        Assert.Equal(6, cells.Length);
        var macro = cells[1].ToUpperInvariant().Replace(' ', '_');
        Assert.Contains($"#ifndef {macro}\n", File.ReadAllText(Path.Combine(Root, "tests/model/rules.pml")), StringComparison.Ordinal);
        Assert.Contains($"without {cells[0]} {macro} ", File.ReadAllText(Path.Combine(Root, "ops/model")), StringComparison.Ordinal);

        var built = $"{Path.DirectorySeparatorChar}obj{Path.DirectorySeparatorChar}";
        var sources = Directory.EnumerateFiles(Path.Combine(Root, "src/ActorHa.Core"), "*.cs", SearchOption.AllDirectories)
            .Where(f => !f.Contains(built, StringComparison.Ordinal));
        // Without blanks: a line may be broken anywhere.
        var core = Squeeze(string.Concat(sources.Select(File.ReadAllText)));
        foreach (var arm in Names(cells[2]))
            Assert.True(
                core.Contains(Squeeze($"Decision.Record(\"{arm}\""), StringComparison.Ordinal)
                || core.Contains(Squeeze($"new Decision(\"{arm}\""), StringComparison.Ordinal),
                $"no arm \"{arm}\" in the core");
        foreach (var story in Names(cells[3]))
            Assert.True(File.Exists(Path.Combine(Root, "tests/ActorHa.Scenarios/stories", story + ".scenario")), $"no story {story}");
        foreach (var test in Names(cells[4]).Select(t => t.Replace("KernelRules ", "", StringComparison.Ordinal)))
            Assert.Contains(typeof(KernelRules).GetMethods(BindingFlags.Public | BindingFlags.Instance),
                m => m.Name.StartsWith(test, StringComparison.Ordinal));
        foreach (var mutant in Names(cells[5]))
            Assert.True(File.Exists(Path.Combine(Root, "tests/mutants", mutant + ".mutant")), $"no mutant {mutant}");
    }

    [RepositoryTheory(Marker)]
    [MemberData(nameof(Rows))]
    public void A_rule_that_the_core_has_carries_its_number_everywhere(string row)
    {
        var cells = row.Split('|', StringSplitOptions.TrimEntries);
        var (number, named) = (int.Parse(cells[0], CultureInfo.InvariantCulture), cells[2..].Any(c => c != "–"));
        var mutants = Directory.EnumerateFiles(Path.Combine(Root, "tests/mutants"), $"rule-{number:00}-*.mutant")
            .Select(Path.GetFileNameWithoutExtension).Order(StringComparer.Ordinal);
        // Both ways: what is named belongs to this rule, and what belongs to it is named.
        Assert.Equal(mutants, Names(cells[5]).Order(StringComparer.Ordinal));
        if (!named) return;
        Assert.NotEmpty(Names(cells[3]));
        Assert.NotEmpty(Names(cells[5]));
        Assert.Equal($"KernelRules Rule_{number}_", cells[4]);
    }

    private static string Squeeze(string text) => string.Concat(text.Where(c => !char.IsWhiteSpace(c)));

    private static string[] Lines() => Root.Length == 0 ? ["0 | no model here"] : [.. File.ReadLines(Path.Combine(Root, Table))
        .Where(l => l.Length > 2 && l.StartsWith("| ", StringComparison.Ordinal) && char.IsAsciiDigit(l[2])).Select(l => l.Trim('|', ' '))];

    private static IEnumerable<string> Names(string cell) => cell == "–" ? [] : cell.Split(',', StringSplitOptions.TrimEntries);
}
