using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>
/// Finds console ports, sockets and devices that two VMs use. The conflict stays hidden while they run on different hosts, but after a
/// failover the second VM does not start.
/// </summary>
internal static class PortConflictCheck
{
    /// <summary>Warns of the second VM with a port of another, where one host may run both.</summary>
    public static void Look(IEnumerable<(string Name, Section Section)> vms, ConfigWarnings doubts)
    {
        var owners = new Dictionary<string, (string Name, HashSet<string> Hosts)>(StringComparer.Ordinal);
        foreach (var (name, section) in vms)
        {
            var hosts = section.Texts("hosts").Select(h => h.Text).ToHashSet();
            foreach (var (thing, at) in OfArguments(name, section).Concat(OfDomain(section)))
            {
                if (owners.TryAdd(thing, (name, hosts)) || owners[thing].Name == name) continue;
                var (other, others) = owners[thing];
                // No list of hosts means all of them.
                if (hosts.Count > 0 && others.Count > 0 && !hosts.Overlaps(others)) continue;
                doubts.Warn(at, section.PathOf("definition"), $"{thing}, which {other} has too", "one of its own",
                    "on one host, as after a failover, the second does not start");
            }
        }
    }

    private static IEnumerable<(string Thing, Origin At)> OfArguments(string name, Section section)
    {
        var arguments = QemuArgumentParser.ArgumentsOf(section);
        for (var i = 0; i < arguments.Length; i++)
        {
            var option = i > 0 ? QemuArgumentParser.Option(arguments[i - 1].Text) : "";
            foreach (var thing in Things(option, QemuArgumentParser.Filled(arguments[i].Text, name)))
                yield return (thing, arguments[i].Origin);
        }
    }

    private static IEnumerable<(string Thing, Origin At)> OfDomain(Section section)
    {
        if (section.Value("definition") is not HoconScalar text || !text.Text.Contains("<graphics", StringComparison.Ordinal)) return [];
        var ports = LibvirtDomain.Read(text.Text, out _)?.ConsolePorts() ?? [];
        return ports.Select(console => ($"the console port {console.Port}", text.Origin));
    }

    private static IEnumerable<string> Things(string before, string argument)
    {
        var options = QemuArgumentParser.Options(argument);
        var first = argument.Split(',')[0];
        switch (before)
        {
            case "-vnc" when first != "none" && !options.Exists(o => o.Key == "to"):
                yield return $"-vnc {first}";
                break;
            case "-spice":
                foreach (var (key, port) in options.Where(o => o.Key is "port" or "tls-port" && o.Value != "0"))
                    yield return $"-spice {key}={port}";
                break;
            case "-device" when first == "vfio-pci":
                foreach (var (_, device) in options.Where(o => o.Key is "host" or "sysfsdev")) yield return $"the device {device}";
                break;
            case "-qmp" or "-monitor" or "-serial" or "-gdb" when QemuArgumentParser.Says(argument, "server"):
                yield return first;
                break;
            case "-chardev" when QemuArgumentParser.Says(argument, "server"):
                foreach (var (key, at) in options.Where(o => o.Key is "path" or "port")) yield return $"the socket {key}={at}";
                break;
        }
        foreach (var (_, forward) in options.Where(o => o.Key == "hostfwd")) yield return $"hostfwd={forward.Split('-')[0]}";
    }
}
