using System.Text.RegularExpressions;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Procedures;

/// <summary>The site's models, firmware and versions. Only named fields are taken, so it has no names, addresses or secrets.</summary>
internal sealed partial class SelfTestInventory(List<string> hosts)
{
    public List<string> Lines { get; } = [];

    /// <summary>What each host has said of the storage.</summary>
    public Dictionary<string, SelfTestAnswerDto> Answers { get; } = [];

    public string Alias(string member) => hosts.Contains(member) ? $"host {hosts.IndexOf(member) + 1}" : "witness";

    public static async Task<SelfTestInventory> TakeAsync(ClusterOperator cluster, string storage)
    {
        var hosts = ClusterOperator.Hosts(await cluster.StatusAsync());
        var inventory = new SelfTestInventory(hosts);
        foreach (var member in (await cluster.GetAsync<SiteDto>(ApiContract.Site)).Members)
        {
            inventory.Lines.Add($"{inventory.Alias(member.Name)}: ActorHa {member.Version}, etcd {member.Word?.Etcd?.Version}");
            if (!hosts.Contains(member.Name)) continue;
            var own = await new TestGuest(cluster, storage).AskAsync(member.Name, SelfTestAction.Describe);
            inventory.Answers[member.Name] = own;
            inventory.Lines.AddRange(own.Description.Concat(await DevicesAsync(cluster, member.Name)).Select(line => $"  {line}"));
        }
        return inventory;
    }

    private static async Task<IEnumerable<string>> DevicesAsync(ClusterOperator cluster, string host)
    {
        try
        {
            var probe = await cluster.ProbeFencingAsync(host);
            return probe.Plugs.Select(Describe);
        }
        catch (Exception e) when (ProcedureException.IsClusterFailure(e))
        {
            return ["fence device not probed"];
        }
    }

    private static string Describe(PlugProbeDto plug)
    {
        var answers = plug.Steps.SelectMany(step => step.Exchanges).Select(exchange => exchange.Answer);
        var fields = answers.SelectMany(answer => ModelField().Matches(answer)).Select(match => $", {match.Groups[1]} {match.Groups[2]}");
        return $"fence device {plug.Options.GetValueOrDefault("agent", plug.Driver)}{string.Concat(fields.Distinct())}";
    }

    /// <summary>The fields of Redfish and of Shelly that name a model or a version.</summary>
    [GeneratedRegex("""
        "(Manufacturer|Model|RedfishVersion|FirmwareVersion|model|ver)" *: *"([\w .()-]{1,60})"
        """)]
    private static partial Regex ModelField();
}
