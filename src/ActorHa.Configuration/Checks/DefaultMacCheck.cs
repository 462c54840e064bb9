using System.Collections.Immutable;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>
/// QEMU gives every VM's first card without <c>mac=</c> the same address, so two such VMs on one bridge collide. It is a warning: the
/// guests may set addresses of their own. An address that is written twice is refused elsewhere.
/// </summary>
internal static class DefaultMacCheck
{
    /// <summary>QEMU counts the last byte up from here for each card without an address.</summary>
    private const int FirstDefault = 0x56;

    /// <summary>Warns of the second VM with an address. Hosts do not matter: a bridge's network spans them.</summary>
    public static void Look(IEnumerable<(string Name, Section Section)> vms, ConfigWarnings doubts)
    {
        var owners = new Dictionary<(string Bridge, string Mac), string>();
        foreach (var (name, section) in vms)
        {
            var defaults = 0;
            foreach (var (at, bridge, _) in Cards(QemuArgumentParser.ArgumentsOf(section), name).Where(card => card.Mac is null))
            {
                var mac = $"52:54:00:12:34:{FirstDefault + defaults++:x2}";
                if (bridge is null || owners.TryAdd((bridge, mac), name) || owners[(bridge, mac)] == name) continue;
                var found = $"QEMU's default MAC address {mac} on {bridge}, which {owners[(bridge, mac)]} has too";
                doubts.Warn(at, section.PathOf("definition"), found, "a mac= of its own", "each VM would get some of the other's packets");
            }
        }
    }

    /// <summary>Each card, with its bridge where the arguments name one.</summary>
    private static IEnumerable<(Origin At, string? Bridge, string? Mac)> Cards(ImmutableArray<HoconScalar> arguments, string vm)
    {
        var pairs = arguments.Zip(arguments.Skip(1), (option, value) =>
            (Option: QemuArgumentParser.Option(option.Text), Text: QemuArgumentParser.Filled(value.Text, vm), value.Origin)).ToList();
        var backends = pairs.Where(p => p.Option == "-netdev").ToLookup(p => Value(p.Text, "id"), p => BridgeOf(p.Text));
        var hub = pairs.Where(p => p.Option == "-net").Select(p => BridgeOf(p.Text)).FirstOrDefault(bridge => bridge is not null);
        foreach (var (option, text, at) in pairs)
        {
            var backend = Value(text, "netdev");
            var bridge = backend is null ? hub : backends[backend].FirstOrDefault();
            if (option == "-nic" && text != "none") yield return (at, BridgeOf(text), Value(text, "mac"));
            if (option == "-device" && backend is not null) yield return (at, bridge, Value(text, "mac"));
            if (option == "-net" && TypeOf(text) == "nic") yield return (at, bridge, Value(text, "macaddr"));
        }
    }

    /// <summary>QEMU's bridge helper takes <c>br0</c> by default. Where a tap device's script plugs it in cannot be seen.</summary>
    private static string? BridgeOf(string backend) => Value(backend, "br") ?? (TypeOf(backend) == "bridge" ? "br0" : null);

    private static string TypeOf(string argument) => Value(argument, "type") ?? argument.Split(',')[0];

    private static string? Value(string argument, string key) => QemuArgumentParser.Options(argument).FindLast(o => o.Key == key).Value;
}
