using System.Text.Json;
using System.Text.RegularExpressions;
using ActorHa.Cli.Commands;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;
using ActorHa.Setup;
using ActorHa.Setup.Checks;
using ActorHa.Setup.Services;

namespace ActorHa.Cli.Doctor;

/// <summary>The file of <c>actorha doctor --bundle</c>. No file with a secret is read into it, and known secrets are masked.</summary>
internal static partial class SupportBundle
{
    private const string Mask = "MASKED";
    public static async Task WriteAsync(CommandContext call, string file, IReadOnlyList<FindingDto> findings, CheckedCluster? cluster)
    {
        var files = new SetupFiles(call.Terminal.Host);
        var parts = new Dictionary<string, string>
        {
            ["findings.json"] = JsonSerializer.Serialize(findings, DoctorJson.Default.IReadOnlyListFindingDto),
            ["system.txt"] = $"actorha {Readers.Today}\n{System.Runtime.InteropServices.RuntimeInformation.OSDescription}\n",
            ["services.log"] = MemberServices.Of(call.Terminal.Host).ReadLog(),
        };
        foreach (var own in new[] { files.Member, files.Peers, files.At("etcd.env") }.Where(File.Exists))
            parts[Path.GetFileName(own)] = await File.ReadAllTextAsync(own, call.Cancel);
        if (cluster is not null)
        {
            var history = await call.Agent.GetAsync<HistoryDto>($"{ApiContract.History}?limit=1000", call.Cancel);
            parts["status.json"] = JsonSerializer.Serialize(cluster.Status with { Site = cluster.Site }, DoctorJson.Default.StatusDto);
            parts["history.json"] = JsonSerializer.Serialize(history, DoctorJson.Default.HistoryDto);
            // A text that cannot be parsed cannot be masked.
            if (cluster.Config.Hosts.Count > 0)
                parts["cluster.conf"] = Resolved((await call.Agent.GetAsync<ConfigDto>(ApiContract.Config, call.Cancel)).Text);
        }

        var secrets = Secrets(files, cluster?.Config).Where(s => s.Length > 0).OrderByDescending(s => s.Length).ToList();
        await PrivateArchive.WriteAsync(file, parts.Select(part => (part.Key, Masked(part.Value))), call.Cancel);

        string Masked(string text) =>
            secrets.Aggregate(NamedSecret().Replace(text, $"${{name}}{Mask}"), (rest, secret) => rest.Replace(secret, Mask));
    }

    /// <summary>Without comments, which may hold anything.</summary>
    private static string Resolved(string text) =>
        Hocon.HoconPrinter.Print(Hocon.HoconDocument.Parse(text, "configuration", Hocon.HoconSources.None).Root, "cluster");

    /// <summary>This member's passwords, and what in a channel may be one: a webhook's path and headers, a command's arguments.</summary>
    private static IEnumerable<string> Secrets(SetupFiles files, ClusterConfig? config)
    {
        var settings = File.Exists(files.Member) ? MemberSettingsReader.Load(files.Member).Settings : null;
        foreach (var secret in settings?.Secrets.Values ?? []) yield return secret.RevealText();
        foreach (var channel in config?.Notify.Values ?? [])
        {
            if (channel.Options.TryGetValue("url", out var url)) yield return url;
            if (url is not null && new Uri(url).PathAndQuery is { Length: > 1 } path) yield return path;
            foreach (var (_, value) in WebhookOptions.Headers(channel).Where(h => h.Value.Length > 3)) yield return value;
            foreach (var argument in channel.List("command").Skip(1).Where(a => !a.StartsWith('-') || a.Length > 2)) yield return argument;
        }
    }

    /// <summary>A value after a name such as <c>passwd=</c> in a VM's definition: quoted in any of the usual ways, or bare.</summary>
    [GeneratedRegex(
        """(?<name>(?:passw(?:or)?d|secret|token|community|\bdata)(?:\\*"|\\+u0022)?\s*[=:]\s*)"""
        + """(?:(?<q>\\*"|'|\\+u002[27]).*?\k<q>|[^\s,"'\\]+)""",
        RegexOptions.IgnoreCase)]
    private static partial Regex NamedSecret();
}
