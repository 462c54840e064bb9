using System.Globalization;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Views;

/// <summary>The report of observe mode, as text.</summary>
internal static class ReportView
{
    public static IEnumerable<string> Lines(ReportDto report, TimeProvider clock)
    {
        if (!report.Observing) return ["The cluster is not in observe mode: actorha history shows what it has done."];
        string At(DateTimeOffset? time) => time is { } t
            ? TimeZoneInfo.ConvertTime(t, clock.LocalTimeZone).ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture)
            : "(time unknown)";
        var mistakes = report.Outages.Where(o => o.Mistake)
            .Select(o => $"{At(o.Began)}  {o.Host} would have been powered off, and came back by itself{After(o.HostBackMs)}");
        var silences = report.Silences
            .Select(s => $"{At(s.Ended)}  {(s.OnlyAgent ? "only the agent of " : "")}{s.Host}: {Time(s.LengthMs)}, seen by {s.SeenBy}");
        var outages = report.Outages.SelectMany(o => Outage(o).Select(line => $"  {line}").Prepend($"{At(o.Began)}  {Title(o)}"));
        string[] older = report.OlderOutages > 0 ? [$"{report.OlderOutages} older ones: actorha history --kind outage"] : [];
        return
        [
            $"Observing since {At(report.Since)}. Nothing was switched, started, stopped or changed.",
            .. Section("OUTAGES (times count from the host's last heartbeat)", [.. older, .. outages]),
            .. Section("MISTAKES", [.. mistakes]),
            .. Section("LONGEST SILENCES THAT ENDED BY THEMSELVES", [.. silences]),
            .. Section("SHORTEST TIMERS THAT WOULD HAVE MADE NO MISTAKE", [.. report.Timers.Select(Advice)]),
            "  Do not shorten a timer before a week with its backups has been observed.",
        ];
    }

    private static IEnumerable<string> Section(string title, string[] lines) =>
        ["", title, .. lines.DefaultIfEmpty("none").Select(line => $"  {line}")];

    private static string Title(OutageDto o)
    {
        var how = o.Failover is { ReadsOff: true } ? "lost power" : "went silent";
        return $"{o.Host} {how}, with {(o.Vms.Count == 0 ? "no VM" : string.Join(", ", o.Vms))}";
    }

    private static IEnumerable<string> Outage(OutageDto o)
    {
        if (o.WhyNotFenced.Length > 0) yield return $"ActorHa would have waited: {o.WhyNotFenced}";
        if (o.Failover is { } f)
        {
            yield return $"ActorHa would have fenced it after {Time(f.PowerOffMs)}";
            foreach (var host in f.Targets.GroupBy(t => t.Value, t => t.Key))
                yield return $"and started {string.Join(", ", host)} on {host.Key} after about {Time(f.StartMs)}";
            if (o.Vms.Except(f.Targets.Keys).ToList() is { Count: > 0 } left) yield return $"{string.Join(", ", left)} would have waited";
            if (f.ReadsOff && o.Mistake) yield return "its fence device reported power off while it ran: no timer helps, check the plug";
        }
        yield return o.Outcome switch
        {
            "gone" => "it is still gone",
            "rebooted" => $"it was back with a reboot{After(o.HostBackMs)}",
            _ => $"it came back by itself{After(o.HostBackMs)}",
        };
        if (o.VmsBackMs is { } back) yield return $"without ActorHa, its VMs ran again after {Time(back)}";
    }

    private static string Advice(TimerAdviceDto timer)
    {
        var verdict = timer.ConfiguredMs >= timer.ShortestMs ? "long enough so far" : "too short";
        return $"{timer.Key} = {timer.ShortestMs}ms (configured: {timer.ConfiguredMs}ms, {verdict})";
    }

    private static string After(long? ms) => ms is { } time ? $" after {Time(time)}" : "";

    private static string Time(long ms) => ms < 120_000
        ? string.Create(CultureInfo.InvariantCulture, $"{ms / 1000.0:0.0} s")
        : ShortDuration.Of(TimeSpan.FromMilliseconds(ms));
}
