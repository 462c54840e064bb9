using ActorHa.Core;
using ActorHa.Ports.Api;
using ActorHa.Setup.Checks;

namespace ActorHa.Agent.Observing;

/// <summary>Says what <c>actorha protect</c> would find.</summary>
public static class ProtectReadinessMapper
{
    /// <param name="s">The state.</param>
    /// <param name="v">This member's local observations.</param>
    /// <param name="voters">How many voters etcd has; null = not known.</param>
    /// <param name="site">The members' status reports.</param>
    public static ReadinessDto Of(ClusterState s, View v, int? voters, SiteDto site)
    {
        if (!s.IsObserving) return new(false, [], [], []);
        var hosts = s.Config.Hosts.Keys;
        var missing = hosts.Select(host => WhyUnfenced(s, v, host))
            .Concat(UnusableWatchdogs(site))
            .Concat(hosts.Select(host => Guests.GuestListMapper.WhyUnprotected(s, host)))
            .Concat(hosts.Select(host => WhyNoRoom(s, v, host)))
            .Concat(hosts.SelectMany(host => Unhooked(s, site, host)))
            .Append(SilenceRules.Warning(s));
        return new(true, [.. ModeCommands.Obstacles(s, v, voters)], [.. missing.OfType<string>()], [.. s.Config.Vms.Keys.Select(Change)])
        {
            AwaitsHooks = site.Members.Any(m => m.Word?.Hooks is { } hooks && hooks.Hypervisors.Any(hook => hook.Due))
                || s.Config.Vms.Values.Any(vm => vm.HasOtherStarters) && hosts.Any(host => IsSilent(site, host)),
            IsReportDue = ModeCommands.IsReportDue(s, v),
        };

        string Change(VmName vm)
        {
            if (Trial.HostOf(s, vm) is { } host) return $"{vm} runs on {host}, and is adopted without a restart";
            return ModeCommands.IsToRun(s, vm) ? $"{vm} is started" : $"{vm} is not running, and stays stopped until actorha vm start {vm}";
        }
    }

    private static string? WhyNoRoom(ClusterState s, View v, MemberName host)
    {
        List<string> names = [.. Foresight.WithoutRoom(Trial.Of(s), v, host).Select(vm => vm.Value)];
        if (names.Count == 0) return null;
        return $"if {host} failed, no other host would have memory for {UnprotectedGuests.List(names)}: "
            + "see actorha forecast, and docs/guests.md for how memory is counted";
    }

    private static bool IsSilent(SiteDto site, MemberName host) => !site.Members.Any(m => m.Name == host.Value && m.Word is not null);

    private static string? WhyUnfenced(ClusterState s, View v, MemberName host)
    {
        if (WatchdogProtection.IsAllOf(s.Config.Hosts[host]))
            return WatchdogProtection.WhyNoProof(s, host) is { } unproven ? $"{host} could not be fenced reliably: {unproven}" : null;
        var why = v.Protections.GetValueOrDefault(host) is { Ready: false } check ? check.Detail : Arming.WhyNot(s, host);
        if (why.Length == 0) return null;
        var then = WatchdogProtection.WhyNoProof(s, host) is null ? "its watchdog" : "an operator";
        return $"{host} could not be fenced, so its VMs would wait for {then}: {why} (see actorha protection)";
    }

    private static IEnumerable<string> UnusableWatchdogs(SiteDto site) =>
        from member in site.Members
        from finding in member.Word?.Findings ?? []
        where finding is { Check: WatchdogChecks.Name, IsSerious: true }
        select $"{member.Name} could not arm its watchdog, because {finding.Problem}: {finding.Fix}";

    private static IEnumerable<string> Unhooked(ClusterState s, SiteDto site, MemberName host)
    {
        var hooks = site.Members.FirstOrDefault(m => m.Name == host.Value)?.Word?.Hooks;
        var drivers = s.Config.Vms.Values.Where(vm => vm.HasOtherStarters && vm.MayRunOn(host))
            .Select(vm => DriverCapabilities.Of(vm.Driver).Hook).Distinct();
        var has = hooks is null ? "may have no" : "has no";
        foreach (var driver in drivers.Where(driver => hooks?.IsInstalled(driver) != true))
        {
            var hook = hooks?.Of(driver);
            var obstacle = hook?.Obstacle;
            if (hook?.Due == true || (hooks?.Planned == driver && obstacle is null)) continue;
            var fix = hooks?.Planned == driver ? obstacle : $"run actorha hook on (on {host})";
            yield return $"{host} {has} {driver} hook, so a VM could be started there by hand while it runs elsewhere: {fix}";
        }
    }
}
