using ActorHa.Mutants;

namespace ActorHa.Simulation.Tests;

/// <summary>Mutants are files; each finds its place in the core by member and expression.</summary>
public sealed class MutantFileTests
{
    private const string Source = """
        class Rules
        {
            /// <summary>a is b</summary>
            int One(int a, int b) => a == b // the same
                ? Max(
                    a, b) : 0;
            int One(int a) => a + 1;
            bool Two(int a, int b) { if (a == b) return true; return a == b + 1; }
            class Inner { string Three(string a) => $"{a} is {(a == "x y" ? 1 : 2)}"; }
        }
        """;

    private static readonly CoreSources Sources = new([KeyValuePair.Create("Rules.cs", Source)]);

    [Fact]
    public void There_are_at_least_sixty_and_each_applies()
    {
        var root = Root();
        var (mutants, sources) = (Mutant.ReadAll(root), CoreSources.Read(root));
        Assert.True(mutants.Count >= 60);
        Assert.All(mutants, m => Assert.Equal("", m.Apply(sources).WhyNot));
    }

    [Theory]
    [InlineData("Rules.One", "a==b?Max(a,b):0", "0", "=> 0;")]
    [InlineData("Rules.One", "a\n  +  1", "a", "One(int a) => a;")]
    [InlineData("Rules.Two", "if (a == b)", "if (a > b)", "{ if (a > b) return true; return a == b + 1; }")]
    [InlineData("Inner.Three", "(a == \"x y\" ? 1 : 2)", "1", "$\"{a} is {1}\"")]
    [InlineData("Rules.Inner.Three", "{a} is", "{a}", "$\"{a} {(a == ")]
    public void Blanks_line_breaks_and_comments_do_not_matter(string member, string find, string replace, string then)
    {
        var (file, text, whyNot) = new Mutant("m", "", member, find, replace, null).Apply(Sources);
        Assert.Equal("", whyNot);
        Assert.Equal("Rules.cs", file);
        Assert.Contains(then, text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Rules.Two", "a == b", "2 times (Rules.cs:8, Rules.cs:8)")]
    [InlineData("Rules.Two", "a + 1", "does not hold \"a + 1\"; it stands in Rules.One")]
    [InlineData("Rules.Two", "b) ret", "does not hold")]
    [InlineData("Rules.Two", "returntrue", "does not hold")]
    [InlineData("Rules.Four", "a > b", "has no member Rules.Four")]
    [InlineData("Rules.Two", "", "does not hold")]
    public void What_is_not_there_once_has_no_place_and_says_why(string member, string find, string why) =>
        Assert.Contains(why, new Mutant("m", "", member, find, "", null).Apply(Sources).WhyNot, StringComparison.Ordinal);

    [Fact]
    public void A_modelled_rule_has_changed_when_its_code_has_and_not_its_format()
    {
        Mutant[] mutants = [new("rule-01-one", "", "Rules.One", "", "", null), new("other", "", "Rules.Two", "", "", null)];
        string Digests(string source) => string.Join(' ', ModelledRules.Digests(new([KeyValuePair.Create("Rules.cs", source)]), mutants));
        Assert.StartsWith("(Rules.One, ", Digests(Source), StringComparison.Ordinal);
        Assert.DoesNotContain("Rules.Two", Digests(Source), StringComparison.Ordinal);
        var reformatted = Source
            .Replace("// the same", "", StringComparison.Ordinal)
            .Replace("a + 1", "a\n+ 1", StringComparison.Ordinal);
        Assert.Equal(Digests(Source), Digests(reformatted));
        Assert.NotEqual(Digests(Source), Digests(Source.Replace("=> a + 1", "=> a + 2", StringComparison.Ordinal)));
    }

    internal static string Root()
    {
        var d = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(d.FullName, "ActorHa.sln"))) d = d.Parent ?? throw new InvalidOperationException("the sources are not above the tests");
        return d.FullName;
    }
}
