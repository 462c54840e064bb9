using System.Net;
using System.Net.NetworkInformation;
using ActorHa.Import;

namespace ActorHa.Cli.Setup;

/// <summary>The fence devices that <c>init</c> sets up by itself. Any other goes into the configuration by hand.</summary>
internal static class InitFenceQuestions
{
    public static readonly string[] Kinds = ["redfish", "ipmi", "shelly", "tasmota", "modular-server", InitWatchdogQuestion.Alone, "none"];

    /// <summary>Adds the device, a plug for each host, and their watchdogs.</summary>
    /// <exception cref="BadRequestException">A value is missing or wrong.</exception>
    public static void Add(ClusterDraft draft, InitOptions options, InitAnswers answers)
    {
        var choices = string.Join(", ", Kinds);
        string? WhyNoKind(string text) => Kinds.Contains(text, StringComparer.OrdinalIgnoreCase) ? null : choices;
        var kind = answers.Get(options.Fence, "--fence", $"Fence device ({choices})", null, WhyNoKind).ToLowerInvariant();
        if (options.Plugs.FirstOrDefault(plug => !draft.Hosts.Exists(h => IsOf(plug, h))) is { } stray)
            throw new BadRequestException(Terminal.Plain($"--plug: found {stray}, expected HOST=PLUG with the name of a host"));
        if (kind is not ("none" or InitWatchdogQuestion.Alone)) AddDevices(draft, kind, options, answers);
        var hasWatchdog = InitWatchdogQuestion.IsWanted(kind, options, answers);
        foreach (var host in draft.Hosts) host.Watchdog = hasWatchdog ? InitWatchdogQuestion.Usual : null;
    }

    private static void AddDevices(ClusterDraft draft, string kind, InitOptions options, InitAnswers answers)
    {
        if (kind is "ipmi" or "modular-server")
        {
            AddShared(draft, kind, options, answers);
            return;
        }

        var user = kind == "redfish"
            ? answers.Get(options.FenceUser, "--fence-user", "Redfish user that may switch the power", null, InitAnswers.WhyEmpty)
            : null;
        foreach (var (host, plug) in Plugs(draft, kind, options, answers))
        {
            var given = plug?.Split(',', 2) ?? [];
            var device = user is null ? SmartPlug(kind, host.Name, given, answers) : Redfish(user, host.Name, given, answers);
            draft.Devices.Add(device);
            host.Fencing.Add([new PlugDraft(device.Name, kind switch { "shelly" => "0", "tasmota" => "1", _ => "-" })]);
        }
    }

    /// <summary>Adds a device that has a plug for each host.</summary>
    private static void AddShared(ClusterDraft draft, string kind, InitOptions options, InitAnswers answers)
    {
        var device = kind == "ipmi" ? Ipmi(options, answers) : Chassis(options, answers);
        draft.Devices.Add(device);
        foreach (var (host, given) in Plugs(draft, kind, options, answers))
        {
            var option = $"--plug {host.Name}=PLUG";
            var plug = kind == "ipmi"
                ? Address(given, option, $"IP address of the BMC of {host.Name}", answers)
                : answers.Get(given, option, $"Slot of {host.Name} in the chassis", null, WhyNoSlot);
            host.Fencing.Add([new PlugDraft(device.Name, plug)]);
        }
    }

    /// <summary>Each host's plug as <c>--plug</c> takes it. One question asks for all; what its answer leaves out is null.</summary>
    private static IEnumerable<(HostDraft Host, string? Plug)> Plugs(
        ClusterDraft draft, string kind, InitOptions options, InitAnswers answers)
    {
        if (options.Plugs.Count > 0 || !answers.Asks) return draft.Hosts.Select(host => (host, Given(options, host)));
        var what = kind switch
        {
            "modular-server" => "slots",
            "ipmi" => "BMC addresses",
            "redfish" => "BMCs (each as ADDRESS,FINGERPRINT)",
            _ => "plugs (each as ADDRESS,MAC)",
        };
        var question = $"The {what} of {string.Join(" and ", draft.Hosts.Select(host => host.Name))}, separated by a space";
        var words = Words(answers.Get(null, "--plug", question, null, WhyNot));
        return draft.Hosts.Select((host, index) => (host, words.ElementAtOrDefault(index)));

        string[] Words(string text)
        {
            var isSingle = kind is "ipmi" or "modular-server";
            return [.. text.Split(isSingle ? [' ', ','] : [' '], StringSplitOptions.RemoveEmptyEntries).Select(word => word.TrimEnd(','))];
        }

        string? WhyNot(string text) => Words(text).Length > draft.Hosts.Count
            ? "one for each host"
            : Words(text).Select(word => WhyNoPlug(kind, word, answers.Network)).FirstOrDefault(why => why is not null);
    }

    private static string? WhyNoPlug(string kind, string text, LocalNetwork network)
    {
        if (kind == "modular-server") return WhyNoSlot(text);
        var parts = text.Split(',', 2);
        return network.WhyNoAddress(parts[0]) ?? (kind != "redfish" && parts is [_, var mac] ? WhyNoMac(mac) : null);
    }

    /// <summary>A host name is resolved now: the name server may fail together with a host.</summary>
    private static string Address(string? given, string option, string question, InitAnswers answers) =>
        $"{answers.Network.AddressOf(answers.Get(given, option, question, null, answers.Network.WhyNoAddress))}";

    private static DeviceDraft Redfish(string user, string host, string[] given, InitAnswers answers)
    {
        var option = $"--plug {host}=ADDRESS,FINGERPRINT";
        var address = Address(given.ElementAtOrDefault(0), option, $"IP address of the BMC of {host}", answers);
        var question = $"SHA-256 fingerprint of the certificate of {address}, as a browser shows it (empty if this machine trusts its CA)";
        var fingerprint = answers.Get(given.ElementAtOrDefault(1), option, question, "", _ => null);
        var device = new DeviceDraft($"bmc-{host}") { Keys = { ("driver", "redfish"), ("address", address), ("user", user) } };
        if (fingerprint.Length > 0) device.Keys.Add(("fingerprint", fingerprint));
        return device;
    }

    private static DeviceDraft SmartPlug(string driver, string host, string[] given, InitAnswers answers)
    {
        var option = $"--plug {host}=ADDRESS,MAC";
        var address = Address(given.ElementAtOrDefault(0), option, $"IP address of the plug of {host}", answers);
        var mac = answers.Get(given.ElementAtOrDefault(1), option, $"MAC address of {address}", null, WhyNoMac);
        var device = new DeviceDraft($"plug-{host}")
        {
            Notes = { $"It can fence {host} only after actorha fence drill {host}." },
            Keys = { ("driver", driver), ("address", address), ("mac", mac) },
        };
        if (driver != "shelly" || answers.Network.CertificateOf(IPAddress.Parse(address)) is not { } fingerprint) return device;
        device.Keys.Add(("https", "yes"));
        device.Keys.Add(("fingerprint", fingerprint));
        return device;
    }

    private static string? Given(InitOptions options, HostDraft host) =>
        options.Plugs.LastOrDefault(plug => IsOf(plug, host))?[(host.Name.Length + 1)..];

    private static string? WhyNoMac(string text) =>
        PhysicalAddress.TryParse(text, out var mac) && mac.GetAddressBytes().Length == 6
            ? null
            : "a MAC address, such as a8:03:2a:b1:23:45";

    private static bool IsOf(string plug, HostDraft host) => plug.StartsWith($"{host.Name}=", StringComparison.OrdinalIgnoreCase);

    private static string? WhyNoSlot(string text) => NumberParser.Whole(text, 1, 6) is null ? "a number from 1 to 6" : null;

    private static DeviceDraft Ipmi(InitOptions options, InitAnswers answers)
    {
        var user = answers.Get(options.FenceUser, "--fence-user", "IPMI user that may switch the power", null, InitAnswers.WhyEmpty);
        return new DeviceDraft("ipmi")
        {
            Notes = { "The hosts' BMCs; a host's plug is the address of its BMC. The password is in ipmi.password on each member." },
            Keys = { ("driver", "ipmi"), ("user", user) },
        };
    }

    private static DeviceDraft Chassis(InitOptions options, InitAnswers answers)
    {
        var address = Address(options.FenceAddress, "--fence-address", "IP address of the chassis", answers);
        var user =
            answers.Get(options.FenceUser, "--fence-user", "SNMPv3 user that may switch the power", "snmpv3user", InitAnswers.WhyEmpty);
        return new DeviceDraft("ims")
        {
            Notes = { "The chassis' management module; a host's plug is its slot. The password is in ims.password on each member." },
            Keys = { ("driver", "modular-server"), ("address", address), ("user", user), ("auth", "SHA"), ("level", "authNoPriv") },
        };
    }
}
