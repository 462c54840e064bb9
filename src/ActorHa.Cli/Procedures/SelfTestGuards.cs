using ActorHa.Ports.Api;

namespace ActorHa.Cli.Procedures;

/// <summary>Keeps the self-test from harming another guest. It is asked before the test, and again before each power-off.</summary>
internal static class SelfTestGuards
{
    /// <summary>Why the power of this host must not be cut; null if it may.</summary>
    /// <param name="status">The cluster.</param>
    /// <param name="site">The members' checks of the fence devices.</param>
    /// <param name="target">The host.</param>
    /// <param name="leaving">Guests that will have moved away by then.</param>
    public static string? WhyNotCut(StatusDto status, SiteDto site, string target, IEnumerable<string> leaving)
    {
        var host = ClusterOperator.Member(status, target);
        var all = status.Members.SelectMany(member => GuestsOn(status, member)).ToList();
        if (!IsPlugKnown(host, site) && all.Count > 0)
            return $"the fence device does not identify {target}, and no drill has shown that its plug is right. A swapped plug would "
                + $"cut another host, so first stop all guests: {UnprotectedGuests.List(all)}";
        if (GuestsOn(status, host).Except(leaving).ToList() is [_, ..] guests)
            return $"{target} runs {UnprotectedGuests.List(guests)}: move or stop them first, or choose an empty host with --host. "
                + "--move-guests moves the managed guests that can move live";
        return host.Standby is null ? null : $"{target} is in standby, and would not keep the test guest: actorha standby off {target}";
    }

    /// <summary>
    /// Names a host that has not checked the target's fence device yet; null if all have. Such a host would refuse the drill. After a boot
    /// the check of a slow device takes a minute.
    /// </summary>
    public static string? WhyUnchecked(SiteDto site, IEnumerable<string> hosts, string target)
    {
        bool HasChecked(string host) =>
            site.Members.FirstOrDefault(member => member.Name == host)?.Word?.Checks.Any(check => check.Host == target) == true;
        var late = hosts.FirstOrDefault(host => host != target && !HasChecked(host));
        return late is null ? null : $"{late} has not checked the fence device of {target} yet";
    }

    private static bool IsPlugKnown(MemberDto host, SiteDto site)
    {
        if (host.Protection is { IsDrilled: true } or { Watchdog.IsOnlyFence: true }) return true;
        var checks = site.Members.SelectMany(member => member.Word?.Checks ?? []).Where(check => check.Host == host.Name);
        return checks.Any(check => check is { Ready: true, IdentifiesHost: true });
    }

    /// <summary>All guests but the test guest that run on a host, or are on their way to it.</summary>
    public static IEnumerable<string> GuestsOn(StatusDto status, MemberDto host) => status.Vms
        .Where(vm => vm.Host == host.Name || vm.Move?.Target == host.Name)
        .Select(vm => vm.Name)
        .Where(name => name != TestGuest.Name)
        .Concat(host.RunningUnmanaged());
}
