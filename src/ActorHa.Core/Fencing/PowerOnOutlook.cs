namespace ActorHa.Core;

/// <summary>Whether a host that is proven off will be powered on without a person, and otherwise why not. Every view shows it.</summary>
/// <param name="Sentence">What happens, or why the host stays off. It ends with a colon if a command follows.</param>
/// <param name="Command">The command with which a person brings it back; null if none is needed.</param>
public sealed record PowerOnOutlook(string Sentence, string? Command = null)
{
    /// <summary>The outlook of this host.</summary>
    public static PowerOnOutlook Of(ClusterState s, View v, MemberName host)
    {
        var answer = AutomaticPowerOn.Of(s, v, host);
        var hasPower = DownGuests.IsBooting(s, v, host) || PowerCommands.WasSwitchedOn(s, v, host);
        if (s.Host(host).PowerOn is not null || (hasPower && !answer.IsWantedNow)) return new($"{host} rejoins when it has booted.");

        var powerOn = $"actorha power on {host}";
        var when = answer.IsSwitchedOff ? "after its failover" : "when its fence device answers";
        return answer switch
        {
            PowerReturn.Unwanted(var why) => new($"{host} stays off, because {why}. When it is ready, run:", powerOn),
            PowerReturn.Quarantined(var fences) =>
                new($"{host} stays off, because it was fenced {fences} times. To end that, run:", $"actorha host release {host}"),
            PowerReturn.AwaitsRestartOfSite => new(
                $"{host} was shut down, and ActorHa has switched its outlet off. That is switched on again when all other hosts have "
                + $"rebooted, as after a power failure; actorha power off {host} prevents it. To start it now, run:",
                powerOn),
            PowerReturn.AwaitsEndOfMaintenance => new($"ActorHa powers {host} on again when maintenance ends."),
            PowerReturn.AwaitsVote { Why.Alarm: true } =>
                new($"{host} stays off while the QDevice does not vote. Repair that, or check the network and run:", powerOn),
            PowerReturn.AwaitsVote or PowerReturn.AwaitsDevice or PowerReturn.Due => new($"ActorHa powers {host} on again {when}."),
        };
    }
}
