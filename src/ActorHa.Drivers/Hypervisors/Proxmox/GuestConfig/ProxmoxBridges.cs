using System.Globalization;
using ActorHa.Configuration.Proxmox;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>Finds what this host's bridges lack for a guest's network card.</summary>
/// <param name="root">The root of this host's file system; empty except in tests.</param>
internal sealed class ProxmoxBridges(string root)
{
    /// <summary>The VLAN of untagged frames, unless <c>bridge-pvid</c> names another.</summary>
    private const string DefaultVlan = "1";

    /// <summary>What is missing; null if nothing is, or if that cannot be known, as on Open vSwitch.</summary>
    internal string? Missing(VmSetting card)
    {
        if (card.Value["bridge"] is not { } bridge) return null;
        if (!Path.Exists($"{root}/sys/class/net/{bridge}")) return $"bridge {bridge} ({card.Label})";

        var filtering = $"{root}/sys/class/net/{bridge}/bridge/vlan_filtering";
        var (tag, trunks) = (card.Value["tag"], card.Value["trunks"]);
        if ((tag ?? trunks) is null || !File.Exists(filtering)) return null;
        // On a bridge that is not VLAN-aware, Proxmox VE makes a bridge for the tag, but refuses trunks.
        if (File.ReadAllText(filtering).Trim() == "0") return trunks is null ? null : $"a VLAN-aware bridge {bridge} ({card.Label})";
        if (Carried(bridge) is not { } carried) return null;

        // A trunk is often written as 2-4094, and then means whatever the bridge has.
        var lacking = ProxmoxValue.List($"{tag};{trunks}").Where(vlans => RangeOf(vlans) is { } needed && !carried.Exists(needed.Overlaps));
        return lacking.ToList() is [_, ..] some ? $"VLAN {string.Join(", ", some)} in bridge-vids of {bridge} ({card.Label})" : null;
    }

    private static VlanRange? RangeOf(string text)
    {
        var ends = text.Split('-', 2);
        return int.TryParse(ends[0], CultureInfo.InvariantCulture, out var first)
            && int.TryParse(ends[^1], CultureInfo.InvariantCulture, out var last) ? new(first, last) : null;
    }

    /// <summary>The VLANs of a bridge and its ports; null if <c>/etc/network/interfaces</c> names none.</summary>
    private List<VlanRange>? Carried(string bridge)
    {
        var options = Options();
        var holders = options[(bridge, "bridge-ports")].Append(bridge).ToList();
        var vlans = holders.SelectMany(name => options[(name, "bridge-vids")]).ToList();
        if (vlans.Count == 0) return null;
        var untagged = holders.SelectMany(name => options[(name, "bridge-pvid")]).DefaultIfEmpty(DefaultVlan);
        return [.. vlans.Concat(untagged).Select(RangeOf).OfType<VlanRange>()];
    }

    /// <summary>The words of each interface's options. Older files spell these with underscores.</summary>
    private ILookup<(string Interface, string Option), string> Options()
    {
        var file = $"{root}/etc/network/interfaces";
        var found = new List<(string Interface, string Option, string Word)>();
        var current = "";
        foreach (var line in File.Exists(file) ? File.ReadLines(file) : [])
        {
            if (line.Split([' ', '\t', ','], StringSplitOptions.RemoveEmptyEntries) is not [var option, _, ..] words) continue;
            if (option == "iface") current = words[1];
            else found.AddRange(words[1..].Select(word => (current, option.Replace('_', '-'), word)));
        }
        return found.ToLookup(each => (each.Interface, each.Option), each => each.Word);
    }

    private sealed record VlanRange(int First, int Last)
    {
        public bool Overlaps(VlanRange other) => First <= other.Last && other.First <= Last;
    }
}
