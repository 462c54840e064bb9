using ActorHa.Ports.Api;
using Spectre.Console;

namespace ActorHa.Cli.Views;

/// <summary>Prints what is unusual in the members' own status reports, under the table of members.</summary>
internal static class MemberReportsView
{
    private static readonly TimeSpan Soon = TimeSpan.FromDays(30);
    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(100);

    public static void Print(IAnsiConsole canvas, SiteDto site, StatusDto status, DateTimeOffset now)
    {
        var online = status.Members.Where(member => member.Verdict is "alive" or "degraded").Select(member => member.Name).ToList();
        var versions = site.Members.Where(member => member.Version.Length > 0).ToList();
        if (versions.DistinctBy(member => member.Version).Count() > 1)
            StatusView.Line(canvas, $"versions: {string.Join(", ", versions.Select(m => $"{m.Name} {m.Version}"))}", StatusView.Odd);
        foreach (var member in site.Members)
        {
            // The table says which members are silent.
            if (member.Word is null && online.Contains(member.Name))
                StatusView.Line(canvas, $"no response from {member.Name}: {member.WhyNot}", StatusView.Odd);
            if (member.Word is not { } report) continue;
            foreach (var trouble in Troubles(member.Name, report, online, now)) StatusView.Line(canvas, trouble, StatusView.Bad);
            if (OtherVms(member.Name, report, status) is [_, ..] vms)
                StatusView.Line(canvas, $"{member.Name} reports a process of {string.Join(", ", vms)}", StatusView.Odd);
        }
    }

    private static IEnumerable<string> Troubles(string member, OwnWordDto report, List<string> online, DateTimeOffset now)
    {
        if (online.Except(report.Hears).Where(other => other != member).ToList() is [_, ..] unheard)
            yield return $"{member} does not hear {string.Join(", ", unheard)}";
        if (report.Etcd is not { } etcd) yield return $"the etcd of {member} is silent";
        else if (TimeSpan.FromMilliseconds(etcd.SyncMs) > Slow) yield return $"the disk of {member} needs {etcd.SyncMs:0} ms for a sync";
        if (report.CertificateEnds - now is { } left && left < Soon)
            yield return $"the certificate of {member} {(left > TimeSpan.Zero ? $"expires in {ShortDuration.Of(left)}" : "has expired")}";
    }

    /// <summary>The VMs that run on a host, although the table of VMs does not show them there.</summary>
    private static List<string> OtherVms(string host, OwnWordDto report, StatusDto status) =>
        [.. report.Vms.Except(status.Vms.Where(vm => vm.Host == host).Select(vm => vm.Name))];
}
