using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>Levels and plugs of one host.</summary>
internal static class FencingReader
{
    private const string Form = "a list of levels, each { device, plug } or a list of those";

    /// <param name="host">The host's object.</param>
    /// <param name="name">The host's name.</param>
    /// <param name="devices">The devices that exist.</param>
    /// <param name="owners">
    /// The host of each plug read so far. Devices are compared by their settings, so two names for one device count as one.
    /// </param>
    /// <param name="doubts">Gets the plugs that can prove nothing.</param>
    public static ImmutableArray<FenceLevel> Read(
        Section host, string name, ImmutableSortedDictionary<string, DeviceConfig> devices,
        Dictionary<(DeviceConfig, string), string> owners, ConfigWarnings doubts)
    {
        var plugs = 0;
        var levels = ImmutableArray.CreateBuilder<FenceLevel>();
        foreach (var item in host.List("fencing", Form))
        {
            IReadOnlyList<HoconValue> level = item is HoconList several ? several.Items : [item];
            if (level.Count == 0)
                host.Refuse("fencing", item.Origin, "an empty level", "at least one plug", "a level without plugs would prove nothing");
            var here = new HashSet<(DeviceConfig, string)>();
            levels.Add(new([.. level.Select(p => ReadPlug(p, here)).OfType<FencePlug>()]));
        }
        if (levels.Count(level => level.Plugs.Any(plug => devices.GetValueOrDefault(plug.Device)?.IsSmartPlug() == true)) > 1)
            host.Violate("fencing", "smart plugs in several levels", "all of them in one level", "a drill tests only one level");
        return levels.ToImmutable();

        FencePlug? ReadPlug(HoconValue value, HashSet<(DeviceConfig, string)> here)
        {
            if (value is not HoconObject plain)
            {
                host.Refuse("fencing", value.Origin, value.Describe(), Form);
                return null;
            }
            var section = host.Item("fencing", ++plugs, plain, ReferenceConfig.Template("plug"));
            var plug = new FencePlug(section.Text("device"), section.Text("plug"));
            if (section.IsBad("device") || section.IsBad("plug")) return null;
            if (!devices.TryGetValue(plug.Device, out var config))
            {
                section.Refuse("device", plug.Device,
                    devices.IsEmpty ? "a device, but cluster.devices names none" : $"one of {string.Join(", ", devices.Keys)}");
                return plug;
            }
            if (config.Driver == "modular-server" && plug.Plug is not ("1" or "2" or "3" or "4" or "5" or "6"))
                section.Refuse("plug", plug.Plug, "a slot of the chassis, 1 to 6");
            else if (config.Driver == "ipmi" && !FenceDeviceReader.IsAddress(plug.Plug))
                section.Refuse("plug", plug.Plug, "the IP address of this host's BMC");
            else if (HttpDeviceReader.WhyNoPlug(config, plug.Plug) is { } relay) section.Refuse("plug", plug.Plug, relay);
            else if (!here.Add((config, plug.Plug)))
                section.Refuse("plug", $"plug {plug.Plug} of {plug.Device}, which this level holds already", "each plug once",
                    "the other power supply would be left on, while the host is reported as off");
            else if (owners.TryGetValue((config, plug.Plug), out var owner) && owner != name)
                section.Refuse("plug", $"plug {plug.Plug} of {plug.Device}, which is {owner}'s", "a plug of its own",
                    "switching off one host would switch off the other");
            // A level is proven only if all its plugs are, so one untrusted plug makes the whole level useless.
            // An agent can lose its trust with a release, so a configuration in force stays valid.
            else if (FenceAgentReader.WhyNoProof(config) is { } why)
                doubts.Fault(section.OriginOf("device"), section.PathOf("device"),
                    $"{plug.Device}, whose report of power off is not trusted: {why}",
                    "a trusted device, or trust-off = yes on this one",
                    "a fencing level without proof would leave the VMs waiting for a manual confirmation");
            owners.TryAdd((config, plug.Plug), name);
            return plug;
        }
    }
}
