using System.Collections.Immutable;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>Reads one entry of <c>cluster.vms</c>.</summary>
internal static class VmReader
{
    private const long Mebibyte = 1L << 20;
    private static readonly string[] Drivers = ["qemu", "libvirt", .. ProxmoxGuestKind.All.Select(kind => kind.Driver)];
    private static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static VmConfig Read(Section section, ImmutableSortedDictionary<MemberName, HostConfig> hosts, ConfigWarnings doubts)
    {
        var driver = section.Word("driver", Drivers) ?? "";
        var definition = ReadDefinition(section, driver, out var definedMemoryMb);
        var vm = new VmConfig(
            Priority: section.Integer("priority", 0, 1000),
            MemoryMb: ReadMemory(section, driver, definedMemoryMb),
            Failover: section.Boolean("failover"),
            Hosts: ReadHosts(section, hosts),
            MaxRestarts: section.Integer("max-restarts", 0, 1000),
            SteadyAfter: section.Duration("steady-after", TimeSpan.FromSeconds(1), TimeSpan.FromDays(30)),
            StopGrace: section.OptionalDuration("stop-grace", TimeSpan.Zero, VmConfig.MaxStopGrace) ?? default,
            Driver: driver,
            Definition: definition)
        {
            MemoryIsTold = ProxmoxGuestKind.Of(driver) is not null && section.Value("memory") is null,
            Health = VmHealthConfigReader.Read(section, isContainer: driver == ProxmoxGuestKind.Container.Driver, doubts),
            Preemptible = section.Boolean("preemptible"),
            SharedDevices = [.. section.Texts("shared-devices").Select(disk => disk.Text).Distinct()],
            OnGuestShutdown =
                section.OneOf("on-guest-shutdown", ("restart", GuestShutdownPolicy.Restart), ("stay-off", GuestShutdownPolicy.StayOff)),
            OnHypervisorStop =
                section.OneOf("on-hypervisor-stop", ("stay-off", HypervisorStopPolicy.StayOff), ("restart", HypervisorStopPolicy.Restart)),
        };
        vm = ReplicationKeys.Read(section, PlacementKeys.Read(section, vm));
        CheckHome(section, vm);
        CheckMemory(section, vm, hosts);
        return vm;
    }

    private static ImmutableArray<MemberName> ReadHosts(Section section, ImmutableSortedDictionary<MemberName, HostConfig> hosts)
    {
        var names = ImmutableArray.CreateBuilder<MemberName>();
        var texts = section.Texts("hosts");
        foreach (var item in texts)
        {
            var name = new MemberName(item.Text);
            if (!hosts.ContainsKey(name)) section.Refuse("hosts", item.Origin, item.Describe(), Meant(item.Text, texts, hosts.Keys));
            else if (names.Contains(name)) section.Refuse("hosts", item.Origin, $"{name} twice", "each host once");
            else names.Add(name);
        }
        return names.ToImmutable();
    }

    /// <summary>Suggests a replacement for an unknown host: the most similar name that is not already in the list.</summary>
    private static string Meant(string name, IEnumerable<HoconScalar> beside, IEnumerable<MemberName> hosts)
    {
        var known = hosts.Select(h => h.Value).ToList();
        if (known.Count == 0) return "a name from cluster.hosts";
        return NearestName.Of(name, known.Except(beside.Select(b => b.Text))) is { } near
            ? $"\"{near}\""
            : $"one of {string.Join(", ", known)}";
    }

    private static long ReadMemory(Section section, string driver, long definedMemoryMb)
    {
        // libvirt and Proxmox VE know the VM's memory, but an explicit value takes precedence.
        if ((driver == "libvirt" || ProxmoxGuestKind.Of(driver) is not null) && section.Value("memory") is null)
        {
            if (driver == "libvirt" && definedMemoryMb == 0 && !section.IsBad("definition"))
                section.Refuse("memory", "nothing, and no <memory> in the definition", "the memory that it takes");
            return definedMemoryMb;
        }

        return (section.Size("memory", Mebibyte, 1L << 46) + Mebibyte - 1) / Mebibyte;
    }

    private static string ReadDefinition(Section section, string driver, out long definedMemoryMb)
    {
        definedMemoryMb = 0;
        return driver switch
        {
            "libvirt" => ReadDomain(section, out definedMemoryMb),
            _ when ProxmoxGuestKind.Of(driver) is not null =>
                section.Parsed("definition", "the VM's number, 100 to 999999999", AsVmid) ?? "",
            _ => ReadArguments(section),
        };
    }

    private static string? AsVmid(string text)
    {
        if (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)) return null;
        return number is >= 100 and <= 999_999_999 ? $"{number}" : null;
    }

    private static string ReadDomain(Section section, out long memory)
    {
        memory = 0;
        var text = section.Text("definition");
        if (text.Length == 0) return "";
        if (LibvirtDomain.Read(text, out var why) is { } domain) memory = domain.MemoryMb;
        else section.Refuse("definition", why, "a libvirt domain, as \"virsh dumpxml --inactive\" prints it");
        return text;
    }

    // QEMU's arguments one by one, never one text that somebody would have to split at blanks.
    private static string ReadArguments(Section section)
    {
        var arguments = section.Texts("definition");
        if (arguments.IsEmpty && !section.IsBad("definition"))
            section.Refuse("definition", "an empty list", "the arguments of the program, one string each");
        foreach (var own in arguments.Where(a => QemuArguments.IsReservedForDriver(a.Text)))
            section.Refuse("definition", own.Origin, own.Describe(), "no -name, -pidfile or -daemonize: the driver sets them itself");
        return JsonSerializer.Serialize(arguments.Select(a => a.Text), Readable);
    }

    private static void CheckHome(Section section, VmConfig vm)
    {
        if (!vm.Failover && vm.Hosts.IsEmpty && !section.IsBad("hosts") && !section.IsBad("failover"))
            section.Violate("failover", "failover = no and no hosts", "at least one host in hosts",
                "without failover it runs only on the first entry of hosts");
    }

    private static void CheckMemory(Section section, VmConfig vm, ImmutableSortedDictionary<MemberName, HostConfig> hosts)
    {
        if (section.IsBad("memory") || section.IsBad("hosts") || hosts.IsEmpty) return;
        var most = (vm.Hosts.IsEmpty ? hosts.Keys : vm.Hosts).Max(h => hosts[h].MemoryMb);
        // A host whose own memory could not be read counts 0 and was reported.
        if (most > 0 && vm.MemoryMb > most)
            section.Violate("memory", Units.PrintMebibytes(vm.MemoryMb), $"at most {Units.PrintMebibytes(most)}",
                "no host that it may run on has more, so it could never start");
    }
}
