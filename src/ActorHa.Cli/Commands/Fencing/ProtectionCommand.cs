using System.Text.Json;
using ActorHa.Cli.Views;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary><c>actorha protection</c> shows whether each host could be fenced now, and when and how that was checked.</summary>
internal static class ProtectionCommand
{
    private static readonly JsonSerializerOptions Indented = new(ApiContract.Json) { WriteIndented = true };

    public static async Task<int> RunAsync(CommandContext call, bool json)
    {
        var (status, site) = await MemberReportQuery.WithStatusAsync(call);
        var hosts = status.Members.Where(m => m.Role == "host").Select(h => h with { Protection = With(h, site) }).ToList();
        if (json)
            await call.Terminal.Out.WriteLineAsync(JsonSerializer.Serialize(hosts.ToDictionary(h => h.Name, h => h.Protection), Indented));
        else ProtectionView.Print(call.Terminal, hosts, site);
        return hosts.Count > 0 && hosts.All(h => h.Protection is { Ready: true }) ? ExitCodes.Ok : ExitCodes.NeedsAttention;
    }

    /// <summary>Adds each member's own check of the host's fence device.</summary>
    private static ProtectionDto? With(MemberDto host, SiteDto? site) => host.Protection is { } known && site is not null
        ? known with { Checks = site.Members.Where(m => Check(m, host) is not null).ToDictionary(m => m.Name, m => Check(m, host)!) }
        : host.Protection;

    private static FenceCheckDto? Check(MemberWordDto member, MemberDto host) =>
        member.Word?.Checks.FirstOrDefault(c => c.Host == host.Name);
}
