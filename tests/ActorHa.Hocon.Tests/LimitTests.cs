using System.Text;

namespace ActorHa.Hocon.Tests;

/// <summary>A file of a few kilobytes that stands for gigabytes is refused, soon and by name.</summary>
public sealed class LimitTests
{
    private static readonly string Long = new('x', 100_000);

    private static string Only(string text, Func<string, string>? files = null)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        var sources = new HoconSources(files ?? (_ => throw new IOException("no files")), _ => null, files is not null);
        var read = HoconDocument.Parse(text, "t.conf", sources);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 200_000_000);
        return Assert.Single(read.Errors).ToString();
    }

    [Fact]
    public void Text_behind_references_has_a_limit_and_the_reference_is_named() =>
        Assert.StartsWith(
            "t.conf:42:11: b.x41.t: found ${a}, with which all texts are longer, expected at most 4194304 characters",
            Only($"a = {Long}\n" + string.Join('\n', Enumerable.Range(1, 2000).Select(i => $"b.x{i}.t = ${{a}}"))),
            StringComparison.Ordinal);

    [Fact]
    public void Includes_have_a_limit_in_number_and_in_length()
    {
        string Next(string name) =>
            name == "t15" ? "x = 1" : string.Concat(Enumerable.Repeat($"include \"t{int.Parse(name[1..]) + 1}\"\n", 3));
        Assert.Contains(
            ", with which 1001 files are read, expected at most 1000 in all",
            Only("include \"t1\"", Next),
            StringComparison.Ordinal);
        Assert.Equal("t.conf:5:1: found include \"f5\", with which all files have 4500077 characters, expected at most 4194304 in all",
            Only(string.Join('\n', Enumerable.Range(1, 6).Select(i => $"include \"f{i}\"")), _ => "# " + new string('x', 899_998)));
    }

    /// <summary>Written out for each value, such a key took a minute.</summary>
    [Fact]
    public void A_key_has_a_limit()
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        var keys = string.Join('\n', Enumerable.Range(1, 50_000).Select(i => $"k{i} = 1"));
        var read = HoconDocument.Parse($"{Long} {{\n{keys}\n}}", "t.conf");
        Assert.Equal("t.conf:1:100001: found a key of 100000 characters, expected at most 256", read.Errors[0].ToString());
        var deep = string.Join('.', Enumerable.Repeat(new string('k', 256), 60));
        Assert.Empty(HoconDocument.Parse($"{deep} {{\n{keys}\n}}", "t.conf").Errors);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 200_000_000);
    }

    [Fact]
    public void What_was_not_looked_for_to_its_end_is_not_called_missing()
    {
        var text = "a0 = [x, x]\n" + string.Join('\n', Enumerable.Range(1, 40).Select(i => $"a{i} = [${{a{i - 1}}}, ${{a{i - 1}}}]"));
        Assert.Contains("multiply without end", Only(text), StringComparison.Ordinal);
    }

    [Testing.NeedsFact("mkfifo")]
    public void A_pipe_into_which_nobody_writes_and_a_folder_are_refused()
    {
        var folder = Directory.CreateTempSubdirectory("actorha-hocon-");
        try
        {
            var pipe = Path.Combine(folder.FullName, "pipe");
            System.Diagnostics.Process.Start("mkfifo", [pipe]).WaitForExit();
            var unwritten = Assert.Single(HoconDocument.Load(pipe).Errors).ToString();
            Assert.Contains("it is a pipe into which nobody writes", unwritten, StringComparison.Ordinal);
            Assert.Contains(" is a folder", Assert.Single(HoconDocument.Load(folder.FullName).Errors).ToString(), StringComparison.Ordinal);
        }
        finally
        {
            folder.Delete(true);
        }
    }

    [Testing.NeedsFact]
    public void The_pipe_of_a_shell_is_read_like_a_file()
    {
        var pipe = new System.IO.Pipes.AnonymousPipeServerStream();
        using var readEnd = pipe.ClientSafePipeHandle;
        var path = $"/dev/fd/{pipe.GetClientHandleAsString()}";
        using (pipe) pipe.Write("a = 1"u8);

        var document = HoconDocument.Load(path);
        Assert.Empty(document.Errors);
        Assert.Equal("a", Assert.Single(document.Root.Fields).Key);
    }

    /// <summary>Whatever stands in them: files are read within their bounds, and what is read whole means the same written out.</summary>
    [Fact]
    public void Random_files_are_read_or_refused_within_their_bounds()
    {
        var random = new Random(20261220);
        var whole = 0;
        for (var round = 0; round < 1500; round++)
        {
            var files = Enumerable.Range(0, 4).Select(_ => Members(random, 0)).ToArray();
            var sources = new HoconSources(
                name => int.TryParse(name, out var n) && n < files.Length ? files[n] : throw new IOException("no such file"),
                _ => random.Next(2) == 0 ? "v" : null,
                true);
            var before = GC.GetAllocatedBytesForCurrentThread();
            var read = HoconDocument.Parse(files[0], "0", sources);
            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000_000);
            Assert.InRange(read.Errors.Count, 0, HoconLimits.Errors);
            if (read.Errors.Count > 0) continue;
            whole++;
            var text = HoconPrinter.Print(read.Root);
            Assert.Equal(text, HoconPrinter.Print(HoconDocument.Parse(text, "again").Whole()));
        }
        Assert.InRange(whole, 100, 1400);
    }

    private static string Members(Random random, int depth)
    {
        var text = new StringBuilder();
        for (var i = random.Next(1, 5); i > 0; i--)
        {
            if (random.Next(12) == 0) text.Append($"include \"{random.Next(5)}\"");
            else text.Append(Key(random)).Append(random.Next(20) == 0 ? " " : " = ").Append(Value(random, depth));
            text.Append(random.Next(4) == 0 ? ", " : "\n");
        }
        return text.ToString();
    }

    private static string Key(Random random)
    {
        string Part() => random.Next(30) == 0 ? "\"\\u0007 ü\"" : $"{"abc"[random.Next(3)]}";
        return string.Join('.', Enumerable.Range(0, random.Next(1, 3)).Select(_ => Part()));
    }

    private static string Value(Random random, int depth) => random.Next(depth < 4 ? 9 : 6) switch
    {
        0 => $"${{{Key(random)}}}",
        1 => $"${{?{Key(random)}}}",
        2 => "\"a \\\"text\\\" # {\"",
        3 => $"{random.Next(-9, 99)}ms",
        4 => random.Next(15) == 0 ? "null" : "yes",
        5 => "[]",
        6 => $"[{string.Join(", ", Enumerable.Range(0, random.Next(4)).Select(_ => Value(random, depth + 1)))}]",
        _ => $"{{\n{Members(random, depth + 1)}}}",
    };
}
