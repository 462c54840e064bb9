namespace ActorHa.Core;

/// <summary>Whether a host that is proven off will be powered on without a person, and otherwise why not. Every view shows it.</summary>
/// <param name="Sentence">What happens, or why the host stays off. It ends with a colon if a command follows.</param>
/// <param name="Command">The command with which a person brings it back; null if none is needed.</param>
public sealed record PowerOnOutlook(string Sentence, string? Command = null)
{
    /// <summary>The outlook of this host.</summary>
    public static PowerOnOutlook Of(ClusterState s, View v, MemberName host)
    {
        var h = s.Host(host);
        var powerOn = $"actorha power on {host}";
        var isDue = AutomaticPowerOn.IsDue(s, v, host);
        var hasPower = DownGuests.IsBooting(s, v, host) || PowerCommands.WasSwitchedOn(s, v, host);
        if (h.PowerOn is not null || (hasPower && !isDue)) return new($"{host} rejoins when it has booted.");

        if (!isDue && !AutomaticPowerOn.IsOwed(s, host))
            return new($"{host} stays off, because {WhyUnwanted(s, h)}. When it is ready, run:", powerOn);
        if (s.IsQuarantined(h))
            return new($"{host} stays off, because it was fenced {h.Fences} times. To end that, run:", $"actorha host release {host}");
        if (!isDue && AutomaticPowerOn.AwaitsRestartOfSite(s, v, h))
            return new(
                $"{host} was shut down, and ActorHa has switched its outlet off. That is switched on again when all other hosts have "
                + $"rebooted, as after a power failure; actorha power off {host} prevents it. To start it now, run:",
                powerOn);
        if (s.Maintenance is not null) return new($"ActorHa powers {host} on again when maintenance ends.");
        if (HypervisorQuorum.WhyNoAutomaticPowerOn(s, v, host) is { Alarm: true })
            return new($"{host} stays off while the QDevice does not vote. Repair that, or check the network and run:", powerOn);

        var when = h.SwitchedOff is null ? "when its fence device answers" : "after its failover";
        return new($"ActorHa powers {host} on again {when}.");
    }

    private static string WhyUnwanted(ClusterState s, HostState h) => h switch
    {
        { Cut.BootsAtShutdown: not null } => "it was shut down",
        { SwitchedOff.ByOperator: true } => "an operator has powered it off or shut it down",
        _ when s.Config.Policies.PowerOnAfterFence == PowerOnPolicy.StayOff => "power-on-after-fence is stay-off",
        { Cut.Found: Power.Off } => "it was off before ActorHa fenced it",
        { SwitchedOff: not null } => "it is not known to have had power before its fence",
        _ => "an operator has confirmed it as off, or no fence device has cut its power",
    };
}
