using ActorHa.Ports.Api;

namespace ActorHa.Cli.Views;

/// <summary>The protection page: one block per host, the verdict first, then what it rests on.</summary>
internal static class ProtectionView
{
    public static void Print(Terminal terminal, IReadOnlyList<MemberDto> hosts, SiteDto? site)
    {
        if (hosts.Count == 0) terminal.Out.WriteLine("no hosts: no configuration is applied yet");
        var now = terminal.Clock.GetUtcNow();
        foreach (var host in hosts)
        {
            var p = host.Protection;
            Line(terminal, Headline(host));
            Line(terminal, $"  because       {p?.Detail ?? "fencing was never checked"}");
            if (p?.Watchdog is { } watchdog) PrintWatchdog(terminal, host.Name, watchdog);
            if (p?.Watchdog is { IsOnlyFence: true }) continue;
            Line(terminal, $"  checked       {Checked(p)}");
            var poweredOff = p?.Switched is { } at
                ? $"{ShortDuration.Of(now - at)} ago, proven"
                : "never, as far as this member knows: run a drill to test the fence device";
            Line(terminal, $"  powered off   {poweredOff}");
            Line(terminal, $"  drill         {p?.Drill ?? $"none yet: actorha fence drill {host.Name}"}");
            foreach (var (member, check) in p?.Checks ?? new Dictionary<string, FenceCheckDto>())
            {
                var found = check.Ready ? "found it ready" : "FOUND IT NOT READY";
                Line(terminal, $"  {member,-12}  {found} {Age(check.AgeMs)}: {check.Detail}");
            }
        }
        foreach (var silent in site?.Members.Where(m => m.Word is null) ?? [])
            Line(terminal, $"no response from {silent.Name}: {silent.WhyNot}");
    }

    /// <summary>Says whether the host can be fenced, in capitals if it cannot.</summary>
    public static string Headline(MemberDto host)
    {
        var fencing = MemberStatusText.FencingOf(host.Protection);
        return $"{host.Name} {(host.Protection is { Ready: true } ? fencing : fencing.ToUpperInvariant())}";
    }

    private static void PrintWatchdog(Terminal terminal, string host, WatchdogDto watchdog)
    {
        Line(terminal, $"  watchdog      {watchdog.Device}; a failover by it takes {watchdog.FailoverSeconds:0} s");
        Line(terminal, $"  its drill     {watchdog.Drill ?? $"none yet: actorha fence drill {host} --watchdog"}");
        if (watchdog is { IsOnlyFence: false, Drill: not null, WhyNot: { } why }) Line(terminal, $"  but           {why}");
    }

    private static string Checked(ProtectionDto? p)
    {
        // A host does not check its own plug. The other members' checks are printed below.
        if (p is { AgeMs: null, Checks.Count: > 0 }) return "by the others, not from here";
        var answers = p?.RoundTripMs is { } ms ? $", the device answers in {ms} ms" : "";
        return $"{Age(p?.AgeMs)}, last passed {Age(p?.ProvenAgeMs)}{answers}";
    }

    private static string Age(long? ms) => ms is { } age ? $"{ShortDuration.Of(TimeSpan.FromMilliseconds(age))} ago" : "never";

    private static void Line(Terminal terminal, string text) => terminal.Out.WriteLine(Terminal.Plain(text));
}
