using System.CommandLine.Parsing;
using System.Text.RegularExpressions;
using ActorHa.Cli.Guests;
using ActorHa.Configuration;

namespace ActorHa.Cli.Tests.Pages;

/// <summary>Each setting that the manual or the help shows passes <c>actorha config check</c> on the site of hocon/proxmox.conf.</summary>
public sealed partial class SettingsInPagesTests : IDisposable
{
    private const string Member = """
        member {
          name = pve1
          cluster = office
          heartbeat.listen = "192.0.2.11:7411"
          etcd { endpoint = "https://192.0.2.11:2379", ca-file = ca.crt, certificate-file = member.crt, key-file = member.key }
          peers.pve2 { heartbeat = "192.0.2.12:7411", etcd = "https://192.0.2.12:2379" }
          peers.witness { heartbeat = "192.0.2.13:7411", etcd = "https://192.0.2.13:2379" }
        }
        """;

    /// <summary>A sentence names a key without its path, so the key must fit into one of these blocks.</summary>
    private static readonly string[] Blocks =
    [
        "cluster {", "cluster.policies {", "cluster.timers {", "cluster.vms.mail {", "cluster.vms.wiki {",
        "cluster.vms.backup {", "cluster.hosts.pve1.watchdog {", "cluster.devices.ipmi {", "member {",
        """cluster.vms.other { memory = 1G, definition = [ "-m", "512" ], """,
        "cluster.vms.mail.health { storage-move-after = 5m, ",
        """cluster.devices.other { driver = redfish, address = "192.0.2.31", user = fencer, """,
        """cluster.devices.other { driver = shelly, address = "192.0.2.31", mac = "a8:03:2a:b1:23:45", """,
        "cluster.devices.other { driver = fence-agent, agent = fence_raritan, ",
    ];

    private static readonly string Site = File.ReadAllText(Path.Combine(Page.Root, "hocon/proxmox.conf")) + Member;

    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public async Task Every_example_setting_is_accepted()
    {
        var examples = Page.Manual.Concat(HelpOfSetCommands()).SelectMany(ExamplesOf).ToList();
        List<string> refused = [];
        foreach (var example in examples)
            if (await WhyRefusedAsync(example) is { } why) refused.Add($"{example.Page}: {example.Text}: {why}");

        Assert.True(examples.Count > 40);
        Page.None(refused);
    }

    [Theory]
    [InlineData("Run `actorha config set timers.suspect-after=800ms`.")]
    [InlineData("Run `actorha vm set mail priorty=200`.")]
    [InlineData("Set `failback = sometimes`.")]
    [InlineData("```\ncluster.hosts.pve1.watchdog.feed-for = 1s\n```")]
    [InlineData("```hocon\nmember.update-comand = [ /bin/true ]\n```")]
    public async Task A_wrong_setting_is_detected(string text) =>
        Assert.NotNull(await WhyRefusedAsync(Assert.Single(ExamplesOf(new Page("page.md", text)))));

    private static IEnumerable<Page> HelpOfSetCommands() =>
        from each in ManPage.Commands(CommandsInPagesTests.Tree)
        where each.Name is "actorha config set" or "actorha vm set"
        from setting in Assignment().Matches(each.Command.Arguments[^1].Description!)
        select new Page("--help", $"`{each.Name.Replace("vm set", "vm set mail")} {setting}`");

    private static IEnumerable<Example> ExamplesOf(Page page)
    {
        foreach (var block in page.Blocks.Where(block => HoconLine().IsMatch(block)))
        {
            var isWholeCluster = block.StartsWith("cluster {", StringComparison.Ordinal);
            yield return new(page.Path, block, [isWholeCluster ? block : $"{Site}\n{block}"]);
        }
        foreach (var span in page.Spans.Where(span => KeyAndValue().IsMatch(span)))
            yield return new(page.Path, span, [.. Blocks.Select(block => $"{Site}\n{block} {span} }}"), $"{Site}\n{span}"]);
        foreach (var (command, _) in CommandsInPagesTests.Typed(page))
            if (SiteAfter(command) is { } changed) yield return new(page.Path, command, [changed]);
    }

    private static string? SiteAfter(string command) => CommandLineParser.SplitCommandLine(command).ToArray() switch
    {
        [.., "KEY=VALUE" or "KEY=VALUE..."] => null,
        ["config", "set", .. { Length: > 0 } settings] => ConfigKeySetter.With(Site, settings, ConfigEdits.SetKey),
        ["vm", "set", var vm, .. var settings] =>
            ConfigKeySetter.With(Site, settings, (text, key, value) => ConfigEdits.SetVmKey(text, vm == "VM" ? "mail" : vm, key, value)),
        _ => null,
    };

    private async Task<string?> WhyRefusedAsync(Example example)
    {
        string? why = null;
        foreach (var file in example.Files)
        {
            await File.WriteAllTextAsync(_file, file);
            var (code, text, error) = await new Run().Of(["config", "check", _file]);
            if (code == ExitCodes.Ok && !text.Contains("the member section is wrong", StringComparison.Ordinal)) return null;
            why = error;
        }
        return why;
    }

    [GeneratedRegex(@"^ *(cluster|member)(\.| \{)", RegexOptions.Multiline)]
    private static partial Regex HoconLine();

    /// <summary>The settings of other programs have an underscore, a capital, or no space around the equals sign.</summary>
    [GeneratedRegex("^[a-z0-9.-]+ = ")]
    private static partial Regex KeyAndValue();

    [GeneratedRegex("[a-z.-]+=[^ ;]+")]
    private static partial Regex Assignment();

    /// <summary>A setting as a page shows it, and the configuration files that it may mean. One of those must be accepted.</summary>
    private sealed record Example(string Page, string Text, string[] Files);
}
