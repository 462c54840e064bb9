using ActorHa.Core;

namespace ActorHa.World;

/// <summary>Records the drills with which the manual's set-up ends, so that a run need not begin by playing them.</summary>
internal static class PastDrills
{
    /// <summary>Records them for the hosts that have joined.</summary>
    public static void Record(WorldModel world)
    {
        var s = world.Journal.State;
        Event[] drills =
        [
            .. from host in s.Config.Hosts.Keys
               where HardwareRules.SmartPlugLevel(s.Config, host) is not null
               select new SmartPlugsDrilled(host, Arming.Fingerprint(s, host)),
        ];
        if (drills.Length > 0) world.Journal.Plant(world.Hosts[0], "the hosts have passed their drills", isSigned: true, drills);
    }
}
