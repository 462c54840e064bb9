using ActorHa.World;

namespace ActorHa.Simulation.Everyday;

/// <summary>What an event has done to a site, as seen from outside. Times are seconds.</summary>
public sealed class Outcome
{
    /// <summary>In the order of <see cref="EverydaySite.Guests"/>.</summary>
    public IReadOnlyList<GuestOutcome> Guests { get; } = [.. EverydaySite.Guests.Select(guest => new GuestOutcome(guest.Name.Value))];

    /// <summary>By the hosts' numbers.</summary>
    public IReadOnlyList<HostOutcome> Hosts { get; } = [.. SiteSize.Two.Hosts.Select(host => new HostOutcome(host.Value))];

    /// <summary>How long the site was watched.</summary>
    public double Seconds { get; set; }

    /// <summary>The time in which the QDevice, a fence device, or a running host's agent or storage did not work.</summary>
    public double WithoutAPart { get; set; }

    /// <summary>The QDevice is dead in the end.</summary>
    public bool EndsWithoutQDevice { get; set; }

    /// <summary>No host reaches a majority of the voters in the end.</summary>
    public bool EndsWithoutMajority { get; set; }

    /// <summary>The guarantee that was broken; null = none.</summary>
    public string? Breach { get; set; }

    /// <summary>The number of messages that people have got.</summary>
    public int Messages { get; set; }

    /// <summary>The first message that was false or missing; null = none.</summary>
    public string? WrongMessage { get; set; }

    /// <summary>The first advice that was wrong; null = none.</summary>
    public string? WrongAdvice { get; set; }
}

/// <summary>What has become of one guest.</summary>
public sealed class GuestOutcome(string name)
{
    /// <summary>The guest's name.</summary>
    public string Name => name;

    /// <summary>The time in which it did not run, was booting, could not write, or could not be reached.</summary>
    public double Down { get; set; }

    /// <summary>How often it has booted again.</summary>
    public int Restarts { get; set; }

    /// <summary>How often it has ended without a shutdown.</summary>
    public int UncleanRestarts { get; set; }

    /// <summary>The time whose completed writes its disks lack in the end.</summary>
    public int LostWrites { get; set; }

    /// <summary>It is still down in the end.</summary>
    public bool NeedsPerson { get; set; }

    /// <summary>Both hosts are up in the end, but its job is disabled, or has to send its disks whole.</summary>
    public bool IsLeftUnreplicated { get; set; }

    /// <summary>Whether it has run on the other host.</summary>
    public bool HasMoved { get; set; }

    /// <summary>How long it had been down when a member first found that it needs a person; null = none did.</summary>
    public double? CalledAfter { get; set; }

    /// <summary>When that was, counted from the event's beginning.</summary>
    public double? CalledAt { get; set; }
}

/// <summary>What has become of one host.</summary>
public sealed record HostOutcome(string Name)
{
    /// <summary>It is off in the end.</summary>
    public bool IsOff { get; set; }

    /// <summary>How often a fence device has cut its power.</summary>
    public int Cuts { get; set; }

    /// <summary>How often its watchdog has reset it.</summary>
    public int Resets { get; set; }

    /// <summary>How often it has lost its power, or was silent or isolated for as long as the price "fence" says.</summary>
    public int Silences { get; set; }

    /// <summary>How often it has booted.</summary>
    public int Boots { get; set; }

    /// <summary>The time that it needs to boot.</summary>
    public double Boot { get; set; }

    /// <summary>The time in which it was up, but reached no majority of the voters, or stood still.</summary>
    public double WithoutMajority { get; set; }
}
