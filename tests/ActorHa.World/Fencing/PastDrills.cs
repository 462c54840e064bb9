using ActorHa.Core;

namespace ActorHa.World;

/// <summary>Records the drills with which the manual's set-up ends, so that a run need not begin by playing them.</summary>
internal static class PastDrills
{
    /// <summary>Records them for the hosts that have joined.</summary>
    public static void Record(WorldModel world)
    {
        var s = world.Journal.State;
        Event[] drills = [.. s.Config.Hosts.Keys.Where(host => s.Host(host).IsFit).SelectMany(host => Of(world, s, host))];
        if (drills.Length > 0) world.Journal.Plant(world.Hosts[0], "the hosts have passed their drills", isSigned: true, drills);
    }

    private static IEnumerable<Event> Of(WorldModel world, ClusterState s, MemberName host)
    {
        foreach (var drill in OfOutlets(world, s, host)) yield return drill;
        if (s.Config.Hosts[host].Watchdog is not { Device: var device, Timeout: var timeout }) yield break;
        if (world.Member(host).Watchdog is not { IsDrilled: true } chip) yield break;
        yield return new WatchdogDrillBegan(host, s.Host(host).Joined, world.Admin.Name, world.Admin.Run, s.Agents[host], "operator");
        yield return new WatchdogLeftUnfed(host, new(device, chip.Identity, timeout / chip.Expiries, timeout, s.Host(host).Macs));
        yield return new WatchdogDrillTimed(host, timeout);
        yield return new WatchdogDrillEnded(host, WatchdogDrillOutcome.Passed);
    }

    private static IEnumerable<Event> OfOutlets(WorldModel world, ClusterState s, MemberName host)
    {
        if (!world.AreOutletsDrilled) yield break;
        for (var level = 0; level < s.Config.Hosts[host].Fencing.Length; level++)
        {
            var kind = world.FenceLevels[level].Kind;
            if (kind == DeviceKind.Plug) yield return new SmartPlugsDrilled(host, Arming.Fingerprint(s, host));
            if (kind == DeviceKind.Pdu) yield return FenceLevels.Result(s, host, level, hasCut: true);
        }
    }
}
