using System.Reflection;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration.Tests;

/// <summary>
/// keys.txt lists each key of the cluster's configuration with the version that reads it first, and the words that it knows. Members of
/// two versions share one configuration: what is not there is new, and marked in the core (<see cref="SinceAttribute"/>).
/// </summary>
public sealed class NewKeysTests
{
    private const string Site = """
        cluster { name = c
          devices {
            chassis { driver = modular-server, address = 192.0.2.1, user = u }
            agent { driver = fence-agent, agent = fence_ipmilan } }
          hosts { host { memory = 1G, watchdog {}, fencing = [ { device = chassis, plug = 1 } ] }, other { memory = 1G } }
          witnesses = [ witness ]
          vms { vm { memory = 1M, definition = [ x ] } } }

        """;

    private static readonly Dictionary<string, string[]> Known = File.ReadLines(Path.Combine(AppContext.BaseDirectory, "keys.txt"))
        .Select(l => l.Split(' ')).ToDictionary(l => l[1], l => l[2..]);

    [Fact]
    public void Each_key_and_each_of_its_words_names_the_version_that_reads_it_first()
    {
        var today = ClusterConfigReader.AskedKeys(HoconDocument.Parse(Site, "site.conf"))
            .Where(k => k.StartsWith("cluster.", StringComparison.Ordinal))
            .Where(k => !k.StartsWith("cluster.hosts.other", StringComparison.Ordinal))
            .ToDictionary(k => k, WordsOf);
        var unnamed = today.Where(k => !IsNamed(k.Key, k.Value)).Select(k => $"{Readers.Today} {string.Join(' ', k.Value.Prepend(k.Key))}");
        Assert.True(!unnamed.Any(), $"new keys or words, mark the field of ClusterConfig that holds them: [Since(\"{Readers.Today}\")]. "
            + $"If they belong to a version that is out, write them into keys.txt:\n{string.Join('\n', unnamed)}");
        Assert.All(Known, k => Assert.Empty(k.Value.Except(today[k.Key])));
    }

    [Fact]
    public void A_new_key_is_found_where_a_file_sets_it_whatever_it_says()
    {
        Version one = new(7, 1, 0), two = new(7, 2, 0);
        SchemaAddition[] later = [new("cluster.choir", one), new("cluster.vms.*.tone", two), new("cluster.hosts.*.tone", two)];
        const string text = "cluster { choir {}, vms { mail { tone = calm }, lists { memory = 1M }, news.tone = calm }, hosts = [ tone ] }";
        var root = HoconDocument.Parse(text, "site.conf").Whole();
        SchemaAddition[] found = [new("cluster.choir", one), new("cluster.vms.mail.tone", two), new("cluster.vms.news.tone", two)];
        Assert.Equal(found, NewConfigKeys.In(root, later));
        Assert.Empty(NewConfigKeys.In(root, []));
    }

    /// <summary>The words that a key names when it is given nonsense; none where it takes more than words.</summary>
    private static string[] WordsOf(string key)
    {
        var expected = ClusterConfigReader.Parse($"{Site}{key} = \"?!\"").Errors.FirstOrDefault(e => e.Key == key)?.Expected ?? "any text";
        var words = expected.Split(" (")[0].Split(" or ");
        return Array.TrueForAll(words, w => !w.Contains(' ', StringComparison.Ordinal)) ? words : [];
    }

    private static bool IsNamed(string key, string[] words) =>
        Known.TryGetValue(key, out var before) ? words.Except(before).All(IsNamedWord) : IsNamedKey(key);

    private static bool IsNamedKey(string key) => SchemaAdditions.ConfigurationKeys.Select(k => k.Name.Split('.')).Any(named =>
        key.Split('.') is var parts && parts.Length >= named.Length && named.Zip(parts).All(p => p.First == "*" || p.First == p.Second));

    /// <summary>A word that a text field names, or an enum's value.</summary>
    private static bool IsNamedWord(string word)
    {
        var name = word.Replace("-", "", StringComparison.Ordinal);
        var marked = typeof(ClusterConfig).Assembly.GetTypes().SelectMany(t => t.GetMembers())
            .SelectMany(m => m.GetCustomAttributes<SinceAttribute>().Select(s => s.Word ?? m.Name));
        return marked.Any(m => m == word || m.Equals(name, StringComparison.OrdinalIgnoreCase));
    }
}
