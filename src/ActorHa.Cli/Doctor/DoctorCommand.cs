using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorHa.Cli.Commands;
using ActorHa.Configuration;
using ActorHa.Ports.Api;
using ActorHa.Setup.Checks;
using ActorHa.Setup.Services;
using ClusterConfig = ActorHa.Core.ClusterConfig;

namespace ActorHa.Cli.Doctor;

/// <summary><c>actorha doctor</c>: everything on any member that could spoil a failover, worst first.</summary>
internal static class DoctorCommand
{
    private const int MaxRetries = 15;

    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(1);

    public static Command Make(Action<Command, Func<CommandContext, ParseResult, Task<int>>> act)
    {
        var json = new Option<bool>("--json") { Description = "Print JSON" };
        var bundle = FileArguments.Option("--bundle", "FILE", "Also write a .tar.gz for a bug report, without secrets");
        var command = new Command("doctor", "Check all members, and say how to fix what is found; exits with code 4 if anything is")
        {
            json, bundle,
        };
        act(command, (call, parsed) => RunAsync(call, parsed.GetValue(json), parsed.GetValue(bundle)));
        return command;
    }

    private static async Task<int> RunAsync(CommandContext call, bool json, string? bundle)
    {
        var (cluster, findings) = await CheckAsync(call);
        var output = call.Terminal.Out;
        if (json) await output.WriteLineAsync(JsonSerializer.Serialize(findings, DoctorJson.Default.IReadOnlyListFindingDto));
        else Print(output, findings, cluster);
        if (bundle is not null)
        {
            await SupportBundle.WriteAsync(call, bundle, findings, cluster);
            await call.Terminal.Error.WriteLineAsync($"actorha: wrote {bundle}; it has names and addresses, so read it before you send it");
        }

        if (cluster is null) return ExitCodes.NoAnswer;
        return findings.Count == 0 ? ExitCodes.Ok : ExitCodes.NeedsAttention;
    }

    private static async Task<(CheckedCluster?, IReadOnlyList<FindingDto>)> CheckAsync(CommandContext call)
    {
        try
        {
            var status = await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);
            var current = await call.Agent.GetAsync<ConfigDto>(ApiContract.Config, call.Cancel);
            var site = await call.Agent.GetAsync<SiteDto>(ApiContract.Site, call.Cancel);
            var now = call.Terminal.Clock.GetUtcNow();
            var read = ClusterConfigReader.Parse(current.Text);
            var cluster = new CheckedCluster(status, site, read.Config ?? ClusterConfig.None, now) { Secrets = read.Doubts.Secrets };
            if (current.Number > 0) cluster = await WithLateReportsAsync(call, cluster);
            if (current.Number == 0 || read.Config is not null) return (cluster, ClusterChecks.Run(cluster));
            FindingDto unread = new(
                "configuration", status.Cluster, true, $"this version refuses it: {read.Errors[0]}", "correct actorha config show");
            return (cluster, [unread, .. ClusterChecks.Run(cluster with { Config = ClusterConfig.None with { Name = status.Cluster } })]);
        }
        catch (NoAnswerException e)
        {
            var fix = $"{MemberServices.Of(call.Terminal.Host).LogHint(MemberServices.Agent)}; on a new machine, actorha init";
            return (null, [new("agent", "this machine", true, e.Message, fix)]);
        }
    }

    /// <summary>Asks again while a running member has not reported, and keeps the reports that only an earlier answer had.</summary>
    private static async Task<CheckedCluster> WithLateReportsAsync(CommandContext call, CheckedCluster cluster)
    {
        for (var retry = 0; retry < MaxRetries && cluster.Late.Any(); retry++)
        {
            await Task.Delay(Retry, call.Terminal.Clock, call.Cancel);
            var site = await call.Agent.GetAsync<SiteDto>(ApiContract.Site, call.Cancel);
            var now = call.Terminal.Clock.GetUtcNow();
            var earlier = cluster.Reports.ToDictionary(m => m.Name, m => m.Report with { Clock = m.Report.Clock + (now - cluster.Now) });
            var members = site.Members.Select(m => m with { Word = m.Word ?? earlier.GetValueOrDefault(m.Name) });
            cluster = cluster with { Site = site with { Members = [.. members] }, Now = now };
        }

        return cluster;
    }

    /// <summary>A fix may have several lines.</summary>
    public static void PrintFix(TextWriter output, string indent, string fix)
    {
        foreach (var (index, line) in fix.Split('\n').Index())
            output.WriteLine($"{indent}{(index == 0 ? "fix:" : "    ")} {Terminal.Plain(line)}");
    }

    private static void PrintAccepted(TextWriter output, IReadOnlyList<FindingDto> findings, ClusterConfig config)
    {
        if (!config.AcceptedRisks.IsEmpty) output.WriteLine(Terminal.Plain($"Accepted risks: {string.Join(", ", config.AcceptedRisks)}."));
        var warnings = findings.Where(finding => finding is { IsSerious: false, Folded: false })
            .Select(finding => finding.Check).Distinct().ToList();
        if (warnings.Count == 0) return;
        output.WriteLine(Terminal.Plain($"These warnings are called {string.Join(", ", warnings)}. To accept the risk of one:"));
        output.WriteLine(Terminal.Plain($"  actorha config set accepted-risks={string.Join(',', config.AcceptedRisks.Append("NAME"))}"));
    }

    private static void Print(TextWriter output, IReadOnlyList<FindingDto> findings, CheckedCluster? cluster)
    {
        if (cluster?.Status.Situation is { } situation) output.WriteLine($"{Terminal.Plain(situation.Text)}\n");
        foreach (var group in FindingGroup.Of(findings.Where(finding => !finding.Folded)))
        {
            output.WriteLine(Terminal.Plain($"{(group.IsSerious ? "SERIOUS" : "warning")}  {group.Text}"));
            PrintFix(output, "         ", string.Join('\n', group.Fixes));
        }

        if (findings.Count == 0) output.WriteLine($"No findings on {cluster?.Reports.Count()} members.");
        if (cluster is null) return;
        PrintAccepted(output, findings, cluster.Config);
        foreach (var line in KeptCopyNotes.Of(cluster.Status, cluster.Now)) output.WriteLine(Terminal.Plain(line));
        foreach (var line in SettingsNotes.Of(cluster.Status, cluster.Config)) output.WriteLine(Terminal.Plain(line));
        if (cluster.Status.Observing) output.WriteLine("The cluster is in observe mode until you run actorha protect.");
    }
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, WriteIndented = true)]
[JsonSerializable(typeof(IReadOnlyList<FindingDto>))]
[JsonSerializable(typeof(StatusDto))]
[JsonSerializable(typeof(HistoryDto))]
internal sealed partial class DoctorJson : JsonSerializerContext;
