namespace ActorHa.Core;

/// <summary>Arms fencing when the mapping from host to plugs is verified, and disarms it when the mapping is wrong.</summary>
internal static class ArmingRules
{
    public static Decision? Arm(ClusterState s, View v, Refusals no)
    {
        foreach (var configured in s.Derived.Configured)
        {
            var (host, h) = configured;
            if (WatchdogProtection.IsAllOf(s.Config.Hosts[host]))
            {
                if (WatchdogProtection.WhyNoProof(s, host) is { } unproven)
                    no.Alarm(AlarmKind.NotProtected, host.Value, $"{host} cannot be fenced reliably: {unproven}");
                continue;
            }

            // No drill is possible in observe mode, or before the host has joined.
            var couldBeDrilled = s.Config.Hosts[host].Watchdog is not null && !s.IsObserving && h.Joined > Incarnation.None;
            if (couldBeDrilled && WatchdogProtection.WhyNoProof(s, host) is { } noProof)
                no.Alarm(AlarmKind.Watchdog, host.Value, $"{host} cannot be fenced by its watchdog: {noProof}");

            var check = CheckOfCurrentMapping(v, configured);
            if (check is not null && Change(s, v, configured, check) is { } change) return change;
            if (WhyUnprotected(s, v, configured, check) is { } why)
                no.Alarm(AlarmKind.NotProtected, host.Value, CannotBeFenced(s, host, why));
        }
        return null;
    }

    private static Protection? CheckOfCurrentMapping(View v, in ConfiguredHost configured) =>
        v.Protections.GetValueOrDefault(configured.Host) is { } check && check.Fingerprint == configured.Fingerprint ? check : null;

    private static Decision? Change(ClusterState s, View v, in ConfiguredHost configured, Protection check)
    {
        var (host, h) = configured;

        // A check older than the last recorded one is ignored, or two members would overrule each other forever.
        var isNewer = h.ArmingChanged == 0 || check.At > v.Learned.Of(h.ArmingChanged, v.Now);
        if (!isNewer) return null;

        Event[] guids = [.. ForeignGuids.News(s, host, check)];
        var hasNewGuid = ForeignGuids.HasUnrecorded(s, host, check);
        var isToArm = check.Ready && (h.Armed != check.Fingerprint || guids.Length > 0);
        var mayArm = v.IsHost || !OnlyHostsArm(s);
        if (isToArm && mayArm)
            return Decision.Record(
                "arm",
                $"fencing of {host} {(hasNewGuid ? "awaits a drill" : "is armed")}: {check.Detail}",
                [new FencingArmed(host, check.Fingerprint, check.Detail), .. guids]);

        if ((check.Wrong || hasNewGuid) && h.Armed.Length > 0)
            return Decision.Record("disarm", $"fencing of {host} is off: {check.Detail}", new FencingDisarmed(host, check.Detail));
        return null;
    }

    private static string? WhyUnprotected(ClusterState s, View v, in ConfiguredHost configured, Protection? check)
    {
        var awaitsHost = OnlyHostsArm(s) && configured.State.Armed != configured.Fingerprint;
        if (check is { Wrong: false } && awaitsHost) return WhyNoHostArms(v, check);
        if (check is { Ready: false }) return check.Detail;

        // Even if the device works, the host could sleep, or its plug may not be verified (CASES.md, 54).
        return configured.Unarmed.Length > 0 ? configured.Unarmed : null;
    }

    /// <summary>In a cluster whose hosts sign their entries, a witness may disarm fencing, but not arm it.</summary>
    private static bool OnlyHostsArm(ClusterState s) => s.Trust?.Key is not null;

    private static string WhyNoHostArms(View v, Protection check)
    {
        const string Rule = "a host must reach the fence device to arm fencing";
        return check.Ready ? $"{Rule}, and so far only {v.Self} has" : $"{check.Detail}; {Rule}";
    }

    /// <summary>Says that no fence device will power the host off. If it has a watchdog, that may still fence it.</summary>
    public static string CannotBeFenced(ClusterState s, MemberName host, string why)
    {
        var hasWatchdog = s.Config.Hosts.GetValueOrDefault(host)?.Watchdog is not null;
        var mayBeReset = hasWatchdog && WatchdogProtection.WhyNoProof(s, host) is null;
        return mayBeReset ? $"{host} cannot be fenced by a device: {why}" : $"{host} cannot be fenced: {why}";
    }
}
