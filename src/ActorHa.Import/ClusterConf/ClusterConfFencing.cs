using System.Xml.Linq;
using ActorHa.Configuration;

namespace ActorHa.Import;

/// <summary>
/// Imports the fence devices of a <c>cluster.conf</c>. Each fence method of a host becomes a level, whose devices must all be off.
/// </summary>
internal sealed class ClusterConfFencing
{
    /// <summary>The attributes that name a plug. They are not passed to the fence agent as options.</summary>
    private static readonly string[] Plugs = ["port", "plug", "nodename", "module_name", "modulename", "blade", "fm"];

    /// <summary>Obsolete fence agents that do not cut the power, each with the reason for the report.</summary>
    private static readonly Dictionary<string, string> Powerless = new(StringComparer.Ordinal)
    {
        ["fence_manual"] = "it is a manual confirmation; use actorha fence confirm HOST",
        ["fence_gnbd"] = "it only cuts off storage access; the host keeps running",
        ["fence_vixel"] = "it only cuts off storage access; the host keeps running",
        ["fence_mcdata"] = "it only cuts off storage access; the host keeps running",
    };

    private readonly ImportFile _file;
    private readonly ImportReport _report;
    private readonly ClusterDraft _draft;
    private readonly FenceDeviceImport _drivers;
    private readonly Dictionary<string, XElement> _devices = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _made = new(StringComparer.Ordinal);
    private readonly UniqueNameGenerator _names = new("device");

    /// <summary>Devices that more than one host names.</summary>
    private readonly HashSet<string> _shared;

    public ClusterConfFencing(ImportFile file, XElement cluster, ImportReport report, ImportedSecretFiles secrets, ClusterDraft draft)
    {
        (_file, _report, _draft) = (file, report, draft);
        _drivers = new FenceDeviceImport(report, secrets);
        foreach (var device in cluster.One("fencedevices").All("fencedevice"))
            if (device.AttributeText("name") is not { } name)
                report.LeftOut(device.At(file), "a fence device without a name: no host can refer to it");
            else if (!_devices.TryAdd(name, device))
                report.LeftOut(device.At(file), $"a second fence device {name}: the first one was used");
        _shared = cluster.One("clusternodes").All("clusternode")
            .SelectMany(n => n.One("fence").All("method").SelectMany(m => m.All("device")).Select(d => d.AttributeText("name")).Distinct())
            .CountBy(n => n ?? "").Where(n => n.Value > 1).Select(n => n.Key).ToHashSet(StringComparer.Ordinal);
    }

    /// <summary>Reads the methods of one host.</summary>
    public void Read(XElement node, HostDraft host)
    {
        foreach (var method in node.One("fence").All("method"))
        {
            // With two power supplies, a method lists each device twice, for off and for on. Only the off action is imported.
            var level = method.All("device").Select(d => Plug(d, host)).OfType<PlugDraft>().Distinct().ToList();
            if (level.Count > 0) host.Fencing.Add(level);
        }
        if (host.Fencing.Count == 0)
            _report.Unsafe(node.At(_file),
                $"{host.Name} has no power fence device: if it fails, its VMs wait for a manual confirmation");
    }

    private PlugDraft? Plug(XElement device, HostDraft host)
    {
        var at = device.At(_file);
        if ((device.AttributeText("action") ?? device.AttributeText("option")) == "on") return null;
        if (device.AttributeText("name") is not { } name || !_devices.TryGetValue(name, out var declared))
        {
            // The missing device may feed a second power supply. If it were left out, a running host could be taken to be off.
            var called = device.AttributeText("name") ?? "a device without a name";
            _report.Unsafe(at, $"{host.Name} is fenced by {called}, which <fencedevices> does not have: name it, or take that level out");
            return new(null, PlugOf(device));
        }
        var agent = Path.GetFileName(declared.AttributeText("agent") ?? "");
        if ((Powerless.GetValueOrDefault(agent) ?? NonPowerFenceAgents.WhyNot(agent)) is { } why)
        {
            _report.Unsafe(at, $"{name} ({agent}) is left out of the fencing of {host.Name}: {why}");
            return null;
        }
        var options = OptionsOf(declared);
        var own = OptionsOf(device).Where(o => o.Value.Length > 0 && options.GetValueOrDefault(o.Key) != o.Value).ToList();
        foreach (var (key, value) in own) options[key] = value;
        // ActorHa stores options per device, so a device with other options for this host becomes a separate device.
        var identity = own.Count == 0 ? name : $"{name}\n{string.Join('\n', own.Select(o => $"{o.Key}={o.Value}"))}";
        if (!_made.TryGetValue(identity, out var known))
        {
            known = _names.For(own.Count == 0 || !_shared.Contains(name) ? name : $"{name}-{host.Name}");
            if (known != name) _report.Changed(at, $"the fence device {name} of {host.Name} is called {known}");
            _made[identity] = known;
            _draft.Devices.Add(_drivers.Read(known, agent, options, declared.At(_file)));
        }
        return new(known, PlugOf(device) ?? PlugOf(declared) ?? FenceDeviceImport.OnlyPlug(agent));
    }

    private static string? PlugOf(XElement device) => Plugs.Select(device.AttributeText).FirstOrDefault(p => p is not null);

    /// <summary>The fence agent's options, under the names that current fence agents use.</summary>
    private static Dictionary<string, string> OptionsOf(XElement device) => device.Attributes()
        .Where(a => !a.IsNamespaceDeclaration && a.Name.LocalName is not ("name" or "agent"))
        .Where(a => !Plugs.Contains(a.Name.LocalName) && a.Name.LocalName is not ("action" or "option"))
        .GroupBy(a => FenceDeviceImport.TodaysName(a.Name.LocalName))
        .ToDictionary(g => g.Key, g => g.First().Value.Trim(), StringComparer.Ordinal);
}
