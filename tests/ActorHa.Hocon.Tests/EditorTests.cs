namespace ActorHa.Hocon.Tests;

public sealed class EditorTests
{
    private const string Text = """
        # the site
        cluster {
          vms {
            # receives mail
            mail { priority = 1 }  # first
            web {
              priority = 2   # second
              hosts = [ a, b ]
            }
          }
        }

        """;

    [Fact]
    public void A_value_is_replaced_where_it_stands() =>
        Assert.Equal(Text.Replace("= 2 ", "= 30 "), HoconEditor.Set(Text, ["cluster", "vms", "web", "priority"], "30"));

    [Fact]
    public void A_new_key_goes_into_its_object() => Assert.Equal(
        Text.Replace("b ]\n", "b ]\n      health {\n        restarts = 3\n      }\n"),
        HoconEditor.Set(Text, ["cluster", "vms", "web", "health", "restarts"], "3"));

    [Fact]
    public void A_removed_key_takes_only_its_own_comments_along() => Assert.Equal(
        Text.Replace("    # receives mail\n    mail { priority = 1 }  # first\n", ""), HoconEditor.Remove(
            Text, [["cluster", "vms", "mail"]]));

    [Fact]
    public void Lines_in_triple_quotes_are_not_indented() =>
        Assert.Contains("    x = \"\"\"a\n b\"\"\"\n", HoconEditor.Add(Text, ["cluster", "vms"], "x = \"\"\"a\n b\"\"\""));

    [Fact]
    public void A_key_that_refers_to_the_changed_one_keeps_its_value()
    {
        var root = HoconDocument.Parse(HoconEditor.Set("a { x = 1 }\nb = ${a}\n", ["a", "x"], "2"), "text").Whole();
        Assert.Equal("a {\n  x = 2\n}\nb {\n  x = 1\n}\n", HoconPrinter.Print(root));
    }

    [Fact]
    public void Random_changes_of_random_layouts_say_what_was_asked_and_keep_other_comments()
    {
        for (var seed = 0; seed < 500; seed++)
        {
            var random = new Random(seed);
            var values = new SortedDictionary<string, int>(StringComparer.Ordinal);
            var text = "# kept\n\n" + string.Concat(Enumerable.Range(0, 1 + random.Next(5)).Select(_ => Member(random, values)));
            if (random.Next(3) == 0) text = text.Replace("\n", "\r\n");
            for (var step = 0; step < 4; step++)
            {
                string[] path = [.. Path(random).Take(random.Next(3) == 0 ? 1 + random.Next(3) : 3)];
                var isSet = path.Length == 3 && random.Next(2) == 0;
                text = isSet ? HoconEditor.Set(text, path, $"{step}") : HoconEditor.Remove(text, [path]);
                foreach (var key in values.Keys.Where(key => key.StartsWith(string.Join('.', path), StringComparison.Ordinal)).ToList())
                    values.Remove(key);
                if (isSet) values[string.Join('.', path)] = step;
                Assert.Equal(values.Select(v => $"{v.Key}={v.Value}"), Leaves(HoconDocument.Parse(text, $"{seed}").Whole(), "").Order());
                Assert.StartsWith("# kept", text);
            }
        }
    }

    private static string[] Path(Random random) => [.. Enumerable.Range(0, 3).Select(_ => random.Next(2) == 0 ? "a" : "b")];

    private static string Member(Random random, SortedDictionary<string, int> values)
    {
        var (p, value) = (Path(random), random.Next(100));
        values[string.Join('.', p)] = value;
        return random.Next(5) switch
        {
            0 => $"{p[0]}.{p[1]}.{p[2]} = {value}  // {{ a remark\n",
            1 => $"{p[0]} {{ {p[1]} {{ {p[2]}: {value} }} }}\n",
            2 => $"{p[0]} {{\n\t# }}\n\t\"{p[1]}\".{p[2]} = {value},\n}}\n",
            3 => $"{p[0]}.{p[1]} = {{ {p[2]} = 0, {p[2]} = {value} # last\n}}\n",
            _ => $"{p[0]} {{ {p[1]}.{p[2]} =\n {value}}}\n",
        };
    }

    private static IEnumerable<string> Leaves(HoconObject parent, string path) => parent.Fields.SelectMany(field => field.Value.Value switch
    {
        HoconObject inner => Leaves(inner, $"{path}{field.Key}."),
        var value => [$"{path}{field.Key}={((HoconScalar)value).Text}"],
    });
}
