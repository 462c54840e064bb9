using System.Xml.Linq;
using ActorHa.Configuration;

namespace ActorHa.Import;

/// <summary>
/// Fence devices of a <c>cluster.conf</c>, and what each host's methods say of them. A method is a level; devices in one method must all be
/// off.
/// </summary>
internal sealed class ClusterConfFencing
{
    /// <summary>Attributes of a device in a method that are not told to the agent as options.</summary>
    private static readonly string[] Plugs = ["port", "plug", "nodename", "module_name", "modulename", "blade", "fm"];

    /// <summary>Agents that are gone today, and cut no power.</summary>
    private static readonly Dictionary<string, string> Powerless = new(StringComparer.Ordinal)
    {
        ["fence_manual"] = "it is a manual confirmation; use actorha fence confirm HOST",
        ["fence_gnbd"] = "it only cuts off storage access; the host keeps running",
        ["fence_vixel"] = "it only cuts off storage access; the host keeps running",
        ["fence_mcdata"] = "it only cuts off storage access; the host keeps running",
    };

    private readonly SourceFile file;
    private readonly ImportReport report;
    private readonly Draft draft;
    private readonly FenceDeviceImport drivers;
    private readonly Dictionary<string, XElement> devices = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> made = new(StringComparer.Ordinal);
    private readonly NewNames names = new("device");

    /// <summary>Devices that more than one host names.</summary>
    private readonly HashSet<string> shared;

    public ClusterConfFencing(SourceFile file, XElement cluster, ImportReport report, SecretFiles secrets, Draft draft)
    {
        (this.file, this.report, this.draft) = (file, report, draft);
        drivers = new FenceDeviceImport(report, secrets);
        foreach (var device in cluster.One("fencedevices").All("fencedevice"))
            if (device.Said("name") is not { } name)
                report.LeftOut(device.At(file), "a fence device without a name: no host can refer to it");
            else if (!devices.TryAdd(name, device))
                report.LeftOut(device.At(file), $"a second fence device {name}: the first one was used");
        shared = cluster.One("clusternodes").All("clusternode")
            .SelectMany(n => n.One("fence").All("method").SelectMany(m => m.All("device")).Select(d => d.Said("name")).Distinct())
            .CountBy(n => n ?? "").Where(n => n.Value > 1).Select(n => n.Key).ToHashSet(StringComparer.Ordinal);
    }

    /// <summary>Reads the methods of one host.</summary>
    public void Read(XElement node, HostDraft host)
    {
        foreach (var method in node.One("fence").All("method"))
        {
            // Two power supplies are switched off one after the other, and on again: off is what counts, once for each.
            var level = method.All("device").Select(d => Plug(d, host)).OfType<PlugDraft>().Distinct().ToList();
            if (level.Count > 0) host.Fencing.Add(level);
        }
        if (host.Fencing.Count == 0)
            report.Unsafe(node.At(file),
                $"{host.Name} has no power fence device: if it fails, its VMs wait for a manual confirmation");
    }

    private PlugDraft? Plug(XElement device, HostDraft host)
    {
        var at = device.At(file);
        if ((device.Said("action") ?? device.Said("option")) == "on") return null;
        if (device.Said("name") is not { } name || !devices.TryGetValue(name, out var declared))
        {
            // It may be the other power supply: without it the host would be called off while it runs.
            var called = device.Said("name") ?? "a device without a name";
            report.Unsafe(at, $"{host.Name} is fenced by {called}, which <fencedevices> does not have: name it, or take that level out");
            return new(null, PlugOf(device));
        }
        var agent = Path.GetFileName(declared.Said("agent") ?? "");
        if ((Powerless.GetValueOrDefault(agent) ?? PowerlessAgents.WhyNot(agent)) is { } why)
        {
            report.Unsafe(at, $"{name} ({agent}) is left out of the fencing of {host.Name}: {why}");
            return null;
        }
        var told = OptionsOf(declared);
        var own = OptionsOf(device).Where(o => o.Value.Length > 0 && told.GetValueOrDefault(o.Key) != o.Value).ToList();
        foreach (var (key, value) in own) told[key] = value;
        // Options stand with the device here: one that is told something else for this host is another device.
        var identity = own.Count == 0 ? name : $"{name}\n{string.Join('\n', own.Select(o => $"{o.Key}={o.Value}"))}";
        if (!made.TryGetValue(identity, out var known))
        {
            known = names.For(own.Count == 0 || !shared.Contains(name) ? name : $"{name}-{host.Name}");
            if (known != name) report.Changed(at, $"the fence device {name} of {host.Name} is called {known}");
            made[identity] = known;
            draft.Devices.Add(drivers.Read(known, agent, told, declared.At(file)));
        }
        return new(known, PlugOf(device) ?? PlugOf(declared) ?? FenceDeviceImport.OnlyPlug(agent));
    }

    private static string? PlugOf(XElement device) => Plugs.Select(device.Said).FirstOrDefault(p => p is not null);

    /// <summary>All that the agent is told, by today's names.</summary>
    private static Dictionary<string, string> OptionsOf(XElement device) => device.Attributes()
        .Where(a => !a.IsNamespaceDeclaration && a.Name.LocalName is not ("name" or "agent"))
        .Where(a => !Plugs.Contains(a.Name.LocalName) && a.Name.LocalName is not ("action" or "option"))
        .GroupBy(a => FenceDeviceImport.TodaysName(a.Name.LocalName))
        .ToDictionary(g => g.Key, g => g.First().Value.Trim(), StringComparer.Ordinal);
}
