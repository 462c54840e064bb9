using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.Configuration.Tests;

/// <summary>The keys for start order, placement and failback. The VMs a, b, c, … stand on the lines 11, 12, 13, … of the file.</summary>
public sealed class PlacementKeysTests
{
    private const string ThirdHost = "cluster.hosts.twilight { memory = 1G, fencing = [] }\n";

    private static string File(params string[] vms) => Texts.Site + string.Concat(vms.Select((keys, i) =>
        $"cluster.vms.{(char)('a' + i)} {{ {(keys.Contains("memory") ? "" : "memory = 96M, ")}definition = [ x ], {keys} }}\n"));

    [Fact]
    public void All_keys_are_read_and_need_the_new_version_on_every_member()
    {
        const string keys = "after = [b], after-timeout = 1m, with = [b], apart-from = [c], prefer-with = [d], prefer-apart-from = [mail], "
            + "hosts = [applejack, rainbowdash], failback = yes, failback-after = 1h";
        var result = ClusterConfigReader.Parse(File(keys, "", "", ""));
        var vm = result.Whole().Vms[new("a")];
        VmName[] named = [.. vm.After, .. vm.With, .. vm.ApartFrom, .. vm.PreferWith, .. vm.PreferApartFrom];
        Assert.Equal("b b c d mail", string.Join(' ', named));
        Assert.Equal((TimeSpan.FromMinutes(1), true, TimeSpan.FromHours(1)), (vm.AfterTimeout, vm.Failback, vm.FailbackAfter));
        Assert.Equal(8, result.NewKeys.Count);
        var changes = ConfigDiff.Between(ClusterConfigReader.Parse(File("", "", "", "")).Whole(), result.Whole());
        Assert.Equal(9, changes.Count);
        Assert.Contains("vms.a.apart-from: none → c", changes);
    }

    [Fact]
    public void A_file_without_placement_keys_has_nothing_new_in_its_guests() => Assert.DoesNotContain(
        SchemaAdditions.In(new ConfigurationApplied(1, "", "", ClusterConfigReader.Parse(Texts.Site).Whole(), "ann")),
        addition => addition.Name.Contains(".vms.", StringComparison.Ordinal));

    [Theory]
    [InlineData(11, "after", "\"mail\"", "after = [mial]")]
    [InlineData(11, "with", "a name from cluster.vms", "with = [nothing]")]
    [InlineData(11, "apart-from", "a itself", "apart-from = [a]")]
    [InlineData(11, "prefer-with", "mail twice", "prefer-with = [mail, mail]")]
    [InlineData(11, "after", "a list", "after = mail")]
    [InlineData(11, "failback", "no hosts", "failback = yes")]
    [InlineData(13, "after", "a cycle: c after a after b after c", "after = [b]", "after = [c]", "after = [a]")]
    [InlineData(13, "apart-from", "keeps c and a together", "with = [b]", "with = [c]", "apart-from = [a]")]
    [InlineData(12, "prefer-apart-from", "keeps b and a together", "with = [b]", "prefer-apart-from = [a]")]
    [InlineData(12, "prefer-with", "keeps b and a apart", "apart-from = [b]", "prefer-with = [a]")]
    [InlineData(11, "with", "no host that a, b may all run on", "with = [b], hosts = [applejack]", "hosts = [rainbowdash]")]
    [InlineData(12, "with", "a common host", "hosts = [applejack, rainbowdash], failover = no", "with = [a], hosts = [rainbowdash]")]
    [InlineData(11, "with", "3G for a, b", "with = [b], memory = 2G", "memory = 1G")]
    [InlineData(11, "apart-from", "may only use applejack", "apart-from = [b], hosts = [applejack]", "hosts = [applejack]")]
    [InlineData(11, "apart-from", "a, b, c must all run on different hosts", "apart-from = [b, c]", "apart-from = [c]", "")]
    [InlineData(12, "apart-from", "no two different hosts", "hosts = [applejack]", "apart-from = [a, c]", "hosts = [rainbowdash]")]
    [InlineData(
        13, "apart-from", "no two different hosts",
        "apart-from = [b]", "apart-from = [c]", "apart-from = [d]", "apart-from = [e]", "apart-from = [a]")]
    public void What_can_never_hold_is_refused_with_its_line_and_cause(int line, string key, string cause, params string[] vms)
    {
        var error = Assert.Single(Texts.ClusterErrors(File(vms)));
        Assert.StartsWith($"c.conf:{line}:", error, StringComparison.Ordinal);
        Assert.Contains($".{key}", error, StringComparison.Ordinal);
        Assert.Contains(cause, error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("with = [b]", "with = [a], after = [a]")]
    [InlineData("after = [b, c]", "after = [d]", "after = [d]", "")]
    [InlineData("apart-from = [b, d]", "apart-from = [a, c]", "apart-from = [d]", "hosts = [applejack]")]
    [InlineData("prefer-apart-from = [b, c]", "prefer-apart-from = [c]", "")]
    public void What_can_hold_is_accepted(params string[] vms) => Assert.Empty(Texts.ClusterErrors(File(vms)));

    [Fact]
    public void Three_hosts_keep_three_VMs_apart_but_not_four()
    {
        Assert.Empty(Texts.ClusterErrors(File("apart-from = [b, c]", "apart-from = [c]", "") + ThirdHost));
        Assert.Single(Texts.ClusterErrors(File("apart-from = [b, c, d]", "apart-from = [c, d]", "apart-from = [d]", "") + ThirdHost));
    }

    /// <summary>A ring of five needs three hosts, and f needs a fourth. No four of them are all apart from each other.</summary>
    [Fact]
    public void A_contradiction_among_many_VMs_names_them()
    {
        string[] ring = [.. "bcdea".Select(next => $"apart-from = [{next}]")];
        Assert.Empty(Texts.ClusterErrors(File(ring) + ThirdHost));
        var error = Assert.Single(Texts.ClusterErrors(File([.. ring, "apart-from = [a, b, c, d, e]"]) + ThirdHost));
        Assert.Contains("the strict rules between a, b, c, d, e, f", error, StringComparison.Ordinal);
    }

    [Fact]
    public void Random_rules_are_refused_exactly_if_no_placement_exists()
    {
        const int count = 7;
        var site = ClusterConfigReader.Parse(Texts.Site + ThirdHost).Whole();
        var (random, hosts, all, refused) = (new Random(54), site.Hosts.Keys.ToArray(), Enumerable.Range(0, count).ToArray(), 0);
        for (var run = 0; run < 300; run++)
        {
            var apart = all.Select(i => all.Where(j => j < i && random.Next(2) == 0).ToArray()).ToArray();
            var allowed = all.Select(_ => random.Next(4) == 0 ? random.GetItems(hosts, 2).Distinct().ToArray() : hosts).ToArray();
            var vms = all.ToImmutableSortedDictionary(
                Name, i => site.Vms[new("mail")] with { Hosts = [.. allowed[i]], ApartFrom = [.. apart[i].Select(Name)] });
            bool Fits(MemberName[] first) => first.Length == count || allowed[first.Length]
                .Any(host => apart[first.Length].All(other => first[other] != host) && Fits([.. first, host]));
            Assert.Equal(Fits([]), PlacementRuleConflicts.Find(vms, site.Hosts).Count == 0);
            if (!Fits([])) refused++;
        }
        Assert.InRange(refused, 50, 250);
    }

    /// <summary>A recursive search would overflow its stack, and a quadratic one would need many minutes.</summary>
    [Fact]
    public void Long_chains_and_large_groups_are_checked_in_linear_time()
    {
        const int count = 30_000;
        var site = ClusterConfigReader.Parse(Texts.Site).Whole();
        var mail = site.Vms[new("mail")] with { MemoryMb = 0 };
        var vms = Enumerable.Range(0, count).ToImmutableSortedDictionary(Name, i => i < count / 2
            ? mail with { With = [Name(0)], After = [Name(i + 1)] }
            : mail with { ApartFrom = [Name(i + 1)], After = [Name(i + 1)] });
        Assert.Empty(PlacementRuleConflicts.Find(vms, site.Hosts));
        Assert.Equal(TimeSpan.FromMinutes(5) * (count - 1), VmRelations.Of(vms).LongestWait(Name(0)));
    }

    private static VmName Name(int i) => new($"vm{i}");
}
