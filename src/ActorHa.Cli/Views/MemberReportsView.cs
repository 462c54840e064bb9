using ActorHa.Ports.Api;
using Spectre.Console;

namespace ActorHa.Cli.Views;

/// <summary>Prints each member's own status report on one line, or the reason why there is none.</summary>
internal static class MemberReportsView
{
    private static readonly TimeSpan Soon = TimeSpan.FromDays(30);
    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(100);

    /// <param name="canvas">The output.</param>
    /// <param name="site">The members' reports.</param>
    /// <param name="seen">The answering member's view, which has etcd's metrics even for a member whose agent is silent.</param>
    /// <param name="now">The wall-clock time.</param>
    public static void Print(IAnsiConsole canvas, SiteDto site, IReadOnlyList<MemberDto> seen, DateTimeOffset now)
    {
        var table = StatusView.NewTable("MEMBER", "AGENT", "UPTIME", "HEARS FROM", "DISK LATENCY", "RUNNING VMS");
        foreach (var member in site.Members)
        {
            var row = member.Word is { } word ? Row(site, member, word) : Silent(member, seen);
            table.AddRow([StatusView.Cell(member.Name), .. row]);
        }
        canvas.WriteLine();
        canvas.Write(table);
        foreach (var member in site.Members)
            if (member.Word?.CertificateEnds - now is { } left && left < Soon)
                StatusView.Line(canvas, $"the certificate of {member.Name} {Expiry(left)}", StatusView.Bad);
    }

    private static IEnumerable<Text> Row(SiteDto site, MemberWordDto member, OwnWordDto word)
    {
        var unheard = site.Members.Select(m => m.Name).Except(word.Hears).Where(m => m != member.Name).ToList();
        yield return StatusView.Cell(word.Version);
        yield return StatusView.Cell(ShortDuration.Of(TimeSpan.FromMilliseconds(word.RunsMs)));
        yield return unheard.Count == 0 ? StatusView.Cell("all") : StatusView.Cell($"not {string.Join(", ", unheard)}", StatusView.Bad);
        yield return Etcd(word.Etcd);
        yield return StatusView.Wrapping(word.Vms.Count > 0 ? string.Join(", ", word.Vms) : "-");
    }

    private static string Expiry(TimeSpan left) => left > TimeSpan.Zero ? $"expires in {ShortDuration.Of(left)}" : "has expired";

    private static Text Etcd(StoreDto? etcd) => etcd is null ? StatusView.Cell("etcd silent", StatusView.Bad) : Sync(etcd.SyncMs);

    private static Text Sync(double ms) =>
        StatusView.Cell($"{ms:0.#}ms", TimeSpan.FromMilliseconds(ms) > Slow ? StatusView.Odd : null);

    private static IEnumerable<Text> Silent(MemberWordDto member, IReadOnlyList<MemberDto> seen)
    {
        yield return StatusView.Cell(member.Version);
        yield return StatusView.Cell("-");
        yield return StatusView.Cell("-");
        yield return seen.FirstOrDefault(m => m.Name == member.Name)?.SyncMs is { } ms ? Sync(ms) : StatusView.Cell("-");
        yield return StatusView.Wrapping($"no response: {member.WhyNot}");
    }
}
