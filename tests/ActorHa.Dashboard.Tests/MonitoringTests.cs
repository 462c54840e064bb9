using System.Diagnostics;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorHa.Dashboard.Monitoring;
using ActorHa.Testing;

namespace ActorHa.Dashboard.Tests;

/// <summary>The metrics, and the files of ops/monitoring that use them.</summary>
public sealed class MonitoringTests
{
    private static readonly string Metrics = Encoding.UTF8.GetString(ClusterMetrics.Export(Pictures.Troubled()));

    [Theory]
    [InlineData("actorha_healthy 0")]
    [InlineData("actorha_quorate 1")]
    [InlineData("actorha_alarms{alarm=\"vm-waits\"} 1")]
    [InlineData("actorha_alarms{alarm=\"no-tolerance\"} 0")]
    [InlineData("actorha_vm_running{vm=\"vm000\"} 1")]
    [InlineData("actorha_vm_running{vm=\"tickets\"} 0")]
    [InlineData("actorha_vm_host_info{vm=\"vm001\",host=\"pve2\"} 1")]
    [InlineData("actorha_host_memory_used_bytes{host=\"pve1\"} 4294967296")]
    [InlineData("actorha_member_etcd_sync_seconds{member=\"witness\"} 0.002")]
    [InlineData("actorha_last_failover_duration_seconds{host=\"pve1\"} 0.6")]
    public void The_metrics_say_what_the_status_says(string line) => Assert.Contains(line, Metrics.Split('\n'));

    [Fact]
    public void A_replicated_vm_has_its_loss_and_its_bound()
    {
        var picture = Pictures.Healthy();
        var vm = picture.Status.Vms[0] with { Name = "mail", Replication = new("pve1", 700, 600, "too old", []) };
        var lines = Encoding.UTF8.GetString(ClusterMetrics.Export(picture with { Status = picture.Status with { Vms = [vm] } }))
            .Split('\n');
        Assert.Contains("actorha_replica_loss_seconds{vm=\"mail\"} 700", lines);
        Assert.Contains("actorha_replica_max_loss_seconds{vm=\"mail\"} 600", lines);
        Assert.Contains("actorha_replica_usable{vm=\"mail\"} 0", lines);
    }

    [Fact]
    public void Each_link_has_a_series_for_each_peer()
    {
        var picture = Pictures.Healthy();
        var status = picture.Status with { Links = [new("main", "pve2", false, false), new("direct", "pve2", true, true)] };
        var lines = Encoding.UTF8.GetString(ClusterMetrics.Export(picture with { Status = status })).Split('\n');
        Assert.Contains("actorha_link_up{link=\"main\",peer=\"pve2\"} 0", lines);
        Assert.Contains("actorha_link_up{link=\"direct\",peer=\"pve2\"} 1", lines);
    }

    [Theory]
    [InlineData("alerts.yml")]
    [InlineData("grafana.json")]
    public void Every_metric_and_label_that_a_file_uses_is_a_real_one(string file)
    {
        var series = Regex.Matches(Metrics, @"^(actorha_\w+)(\{.*\})? ", RegexOptions.Multiline)
            .ToLookup(line => line.Groups[1].Value, line => line.Groups[2].Value);
        var queries = file == "grafana.json"
            ? GrafanaQueries()
            : [.. Regex.Matches(Read(file), "expr: (.*)").Select(m => m.Groups[1].Value)];
        Assert.NotEmpty(queries);
        Assert.All(Regex.Matches(Read(file), @"actorha_\w+"), name => Assert.True(series.Contains(name.Value), name.Value));
        foreach (var query in queries)
        {
            var labels = Regex.Matches(query, @"(?:by|on) \(([^)]*)\)").SelectMany(list => list.Groups[1].Value.Split(", "));
            var real = string.Concat(Regex.Matches(query, @"actorha_\w+").SelectMany(name => series[name.Value]));
            Assert.All(labels.Except(["job", "instance"]), label => Assert.Matches($"[{{,]{label}=", real));
        }
    }

    [NeedsFact("promtool")]
    public async Task Promtool_accepts_the_metrics_also_with_odd_names()
    {
        await PromtoolAsync(Metrics, "check", "metrics");
        await PromtoolAsync(Encoding.UTF8.GetString(ClusterMetrics.Export(Pictures.Troubled(text: "\"\\\n} é"))), "check", "metrics");
    }

    [NeedsFact("promtool")]
    public async Task Promtool_accepts_the_rules_and_they_fire_only_on_metrics_of_quorate_members()
    {
        await PromtoolAsync("", "check", "rules", "alerts.yml");
        await PromtoolAsync("", "test", "rules", "alerts.test.yml");
    }

    [NeedsFact("promtool")]
    public async Task Promtool_accepts_the_queries_of_the_Grafana_dashboard()
    {
        var rules = GrafanaQueries().Select((query, i) => new { record = $"panel{i}", expr = query });
        await PromtoolAsync(
            JsonSerializer.Serialize(new { groups = new[] { new { name = "grafana", rules } } }), "check", "rules", "/dev/stdin");
    }

    private static string Read(string file) => File.ReadAllText(Path.Combine(AppContext.BaseDirectory, file));

    private static List<string> GrafanaQueries()
    {
        using var dashboard = JsonDocument.Parse(Read("grafana.json"));
        var targets =
            dashboard.RootElement.GetProperty("panels").EnumerateArray().SelectMany(p => p.GetProperty("targets").EnumerateArray());
        return [.. targets.Select(target => target.GetProperty("expr").GetString()!)];
    }

    private static async Task PromtoolAsync(string input, params string[] words)
    {
        using var tool = Process.Start(new ProcessStartInfo("promtool", words)
        {
            WorkingDirectory = AppContext.BaseDirectory,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var said = Task.WhenAll(tool.StandardOutput.ReadToEndAsync(), tool.StandardError.ReadToEndAsync());
        await tool.StandardInput.WriteAsync(input);
        tool.StandardInput.Close();
        await tool.WaitForExitAsync();
        Assert.True(tool.ExitCode == 0, string.Concat(await said));
    }

    [Fact]
    public void The_alert_rules_name_only_alarms_that_exist()
    {
        var rules = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "alerts.yml"));
        var named = System.Text.RegularExpressions.Regex.Matches(rules, "actorha alarm ([a-z-]+)").Select(match => match.Groups[1].Value);
        Assert.Subset(Enum.GetValues<Core.AlarmKind>().Select(Core.AlarmKinds.Name).ToHashSet(), named.ToHashSet());
    }
}
