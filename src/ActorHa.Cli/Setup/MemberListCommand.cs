using System.Text.Json;
using System.Text.Json.Serialization;
using ActorHa.Cli.Commands;
using ActorHa.Cli.Views;
using ActorHa.Setup;
using Spectre.Console;

namespace ActorHa.Cli.Setup;

/// <summary>One line of <c>actorha member list</c>.</summary>
/// <param name="Name">The member.</param>
/// <param name="Role"><c>host</c> or <c>witness</c>.</param>
/// <param name="Address">The member's IP address; null if this member does not know it.</param>
/// <param name="Etcd"><c>voter</c>, <c>voter-down</c>, <c>learner</c>, <c>none</c>, or <c>unknown</c> without a majority.</param>
/// <param name="Agent">The verdict of <c>actorha status</c>.</param>
/// <param name="Version">Of its agent; empty if that has never run.</param>
internal sealed record MemberListRow(string Name, string Role, string? Address, string Etcd, string Agent, string Version);

/// <summary><c>actorha member list</c>.</summary>
internal static class MemberListCommand
{
    public static async Task<int> RunAsync(CommandContext call, SetupMachine machine, bool json)
    {
        var settings = machine.Settings();
        var (status, site) = await MemberReportQuery.WithStatusAsync(call);
        using var etcd = EtcdAdmin.Of(settings);
        var members = status.Quorate ? await etcd.ListAsync(call.Cancel) : null;
        var lines = await Task.WhenAll(status.Members.Select(async member => new MemberListRow(
            member.Name,
            member.Role,
            MemberAddress.AllOf(settings).FirstOrDefault(m => m.Name == member.Name)?.Address.ToString(),
            members is null ? "unknown" : await EtcdStateAsync(call, etcd, members.FirstOrDefault(m => m.Name == member.Name)),
            member.Verdict,
            site?.Members.FirstOrDefault(m => m.Name == member.Name)?.Version ?? "")));
        if (json)
        {
            await call.Terminal.Out.WriteLineAsync(JsonSerializer.Serialize(lines, MemberJson.Default.MemberListRowArray));
            return ExitCodes.Ok;
        }

        var table = StatusView.NewTable("MEMBER", "ROLE", "ADDRESS", "ETCD", "AGENT", "VERSION");
        foreach (var line in lines)
        {
            string[] cells = [line.Name, line.Role, line.Address ?? "-", line.Etcd, line.Agent, line.Version is "" ? "-" : line.Version];
            table.AddRow(cells.Select(cell => new Text(Terminal.Plain(cell))));
        }

        call.Terminal.Canvas().Write(table);
        return ExitCodes.Ok;
    }

    private static async Task<string> EtcdStateAsync(CommandContext call, EtcdAdmin etcd, EtcdMember? member) => member switch
    {
        null => "none",
        { IsLearner: true } => "learner",
        _ => await etcd.IsHealthyAsync(member, call.Cancel) ? "voter" : "voter-down",
    };
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, WriteIndented = true)]
[JsonSerializable(typeof(MemberListRow[]))]
internal sealed partial class MemberJson : JsonSerializerContext;
