using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>What a machine is known by. It gives the one answer to "is this the same machine?" for drills and joins.</summary>
/// <param name="Macs">Its network addresses.</param>
/// <param name="Uuid">Its firmware's UUID; empty = unknown.</param>
internal readonly record struct Machine(ImmutableArray<string> Macs, string Uuid = "")
{
    /// <summary>A host's machine as the journal has it.</summary>
    public static Machine Of(HostState host) => new(host.Macs, host.Hardware?.Uuid ?? "");

    /// <summary>This member's machine.</summary>
    public static Machine Of(View v) => new(v.Macs, v.Hardware.Uuid);

    /// <summary>Whether both have a network card in common, and their UUIDs do not differ.</summary>
    public bool IsSameAs(Machine other)
    {
        var areUuidsKnown = Uuid.Length > 0 && other.Uuid.Length > 0;
        if (areUuidsKnown && Uuid != other.Uuid) return false;
        if (Macs.IsEmpty && other.Macs.IsEmpty) return true;

        // Versions before 0.7.0 also reported taps and bridges, whose addresses can appear on another machine.
        var haveCards = Macs.Any(IsFromManufacturer) && other.Macs.Any(IsFromManufacturer);
        foreach (var mac in Macs)
            if (other.Macs.Contains(mac) && (!haveCards || IsFromManufacturer(mac))) return true;
        return false;
    }

    /// <summary>Software sets the bit "locally administered" in the addresses that it makes up.</summary>
    private static bool IsFromManufacturer(string mac) => mac is [_, '0' or '4' or '8' or 'c', ..];
}

/// <summary>The host has another machine, for which the drills of its fence levels say nothing. A disarmed level stays so.</summary>
[Since("0.7.0")]
public sealed record FenceDrillsVoided(MemberName Host) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Host, h => h with
    {
        Drilled = null,
        SmartPlugsDrilled = null,
        DrilledLevels = h.DrilledLevels.RemoveAll(level => level.HasCut),
    });
}
