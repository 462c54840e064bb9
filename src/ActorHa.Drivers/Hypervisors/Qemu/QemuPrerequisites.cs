using System.Text.Json;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Storage.Folders;

namespace ActorHa.Drivers.Hypervisors.Qemu;

/// <summary>Checks that this host has what a VM's QEMU arguments need.</summary>
/// <param name="needs">Collects what is missing.</param>
/// <param name="ownDirectory">The VM's runtime directory, which each start creates.</param>
internal sealed class QemuPrerequisites(HostPrerequisiteCheck needs, string ownDirectory)
{
    /// <summary>The host's folders that the guest mounts.</summary>
    internal static IEnumerable<HostFolder> Folders(IReadOnlyList<string> arguments) =>
        from pair in arguments.Zip(arguments.Skip(1))
        where pair.First is "-fsdev" or "-virtfs" or "--fsdev" or "--virtfs"
        let path = Keys(pair.Second).GetValueOrDefault("path")
        where path is ['/', ..]
        select new HostFolder(path);

    /// <summary>Checks everything that the arguments need.</summary>
    internal void Check(IReadOnlyList<string> arguments)
    {
        for (var i = 0; i < arguments.Count; i++)
        {
            var option = arguments[i].StartsWith("--", StringComparison.Ordinal) ? arguments[i][1..] : arguments[i];
            if (option == "-enable-kvm") needs.Path("/dev/kvm");
            if (option.StartsWith('-') && i + 1 < arguments.Count) Check(option, arguments[i + 1]);
        }

        // QEMU takes the first accelerator that works.
        if (Accelerators(arguments) is ["kvm"]) needs.Path("/dev/kvm");
    }

    /// <summary>The machine type and the CPU that the arguments name; null if every QEMU has them.</summary>
    internal static VirtualHardware? HardwareOf(IReadOnlyList<string> arguments)
    {
        var machine = ValuesOf(arguments, "machine", "M").Select(Keys)
            .Select(keys => keys.GetValueOrDefault("") ?? keys.GetValueOrDefault("type"))
            .LastOrDefault(type => type is not null);
        var cpu = ValuesOf(arguments, "cpu").LastOrDefault();
        if (machine is null or "pc" or "q35" && cpu is null) return null;
        var mayUseKvm = Accelerators(arguments) is ["kvm", ..] || arguments.Any(argument => argument.TrimStart('-') == "enable-kvm");
        return new(machine, mayUseKvm && File.Exists("/dev/kvm") ? "kvm" : "tcg", cpu);
    }

    private static List<string> Accelerators(IReadOnlyList<string> arguments) =>
    [
        .. ValuesOf(arguments, "accel").Select(value => value.Split(',')[0]),
        .. ValuesOf(arguments, "machine", "M").SelectMany(value => Keys(value).GetValueOrDefault("accel")?.Split(':') ?? []),
    ];

    /// <summary>The values of these options, with one dash or two.</summary>
    private static IEnumerable<string> ValuesOf(IReadOnlyList<string> arguments, params string[] options) =>
        from pair in arguments.Zip(arguments.Skip(1))
        where pair.First.StartsWith('-') && options.Contains(pair.First.TrimStart('-'))
        select pair.Second;

    private void Check(string option, string value)
    {
        switch (option)
        {
            case "-hda" or "-hdb" or "-hdc" or "-hdd" or "-sd" or "-fda" or "-fdb" or "-mtdblock":
                needs.Image(value, mayHaveBacking: true);
                break;
            case "-cdrom" or "-pflash" or "-bios" or "-kernel" or "-dtb" or "-mem-path":
                needs.Path(value);
                break;
            case "-initrd":
                needs.Path(value.Split(',')[0]);
                break;
            case "-drive" or "-blockdev":
                Disk(Keys(value));
                break;
            case "-netdev" or "-nic" or "-net":
                Network(Keys(value));
                break;
            case "-device":
                Device(Keys(value));
                break;
            case "-chardev":
                CharacterDevice(Keys(value));
                break;
            case "-object":
                Backend(Keys(value));
                break;
            case "-fw_cfg" or "-smbios" or "-acpitable":
                needs.Path(Keys(value).GetValueOrDefault("file"));
                break;
            case "-fsdev" or "-virtfs" or "-tpmdev":
                needs.Path(Keys(value).GetValueOrDefault("path"));
                break;
            case "-spice":
                needs.ListenAddress(Keys(value).GetValueOrDefault("addr"));
                break;
            case "-vnc" when !IsOn(Keys(value), "reverse"):
                needs.ListenAddress(HostOf(value.Split(',')[0]));
                break;
            case "-serial" or "-monitor" or "-qmp" or "-parallel":
                ShortCharacterDevice(value);
                break;
        }
    }

    private void Disk(Dictionary<string, string> keys)
    {
        var isRaw = (keys.GetValueOrDefault("format") ?? keys.GetValueOrDefault("driver")) is not (null or "qcow2");
        var spellsChain = keys.Keys.Any(key => key.Split('.')[0] == "backing");
        foreach (var (key, value) in keys)
        {
            if (key != "file" && key.Split('.')[^1] != "filename") continue;
            var path = value.StartsWith("file:", StringComparison.Ordinal) ? value["file:".Length..] : value;
            needs.Image(path, mayHaveBacking: !isRaw && !spellsChain);
        }
    }

    private void Network(Dictionary<string, string> keys)
    {
        var type = keys.GetValueOrDefault("") ?? keys.GetValueOrDefault("type");
        needs.Interface(keys.GetValueOrDefault("br") ?? (type == "bridge" ? "br0" : null), "bridge");
        needs.Path(keys.GetValueOrDefault("script"));
        needs.Path(keys.GetValueOrDefault("helper")?.Split(' ')[0]);
        needs.ListenAddress(HostOf(keys.GetValueOrDefault("listen")));
    }

    private void Device(Dictionary<string, string> keys)
    {
        var driver = keys.GetValueOrDefault("") ?? keys.GetValueOrDefault("driver");
        foreach (var key in (string[])["romfile", "sysfsdev", "hostdevice", "file"]) needs.Path(keys.GetValueOrDefault(key));
        if (driver == "vfio-pci" && keys.GetValueOrDefault("host")?.ToLowerInvariant() is { } address)
            needs.PciDevice(address.Count(c => c == ':') == 1 ? $"0000:{address}" : address);
        if (driver != "usb-host") return;
        if (Number("vendorid") is { } vendor && Number("productid") is { } product) needs.UsbProduct(vendor, product);
        else if (Number("hostbus") is { } bus && Number("hostaddr") is { } device) needs.UsbAddress(bus, device);

        long? Number(string key) => HostPrerequisiteCheck.Number(keys.GetValueOrDefault(key));
    }

    /// <summary>A socket that QEMU connects to is not judged: its server may come with the start.</summary>
    private void CharacterDevice(Dictionary<string, string> keys)
    {
        var (type, path) = (keys.GetValueOrDefault("") ?? keys.GetValueOrDefault("backend"), keys.GetValueOrDefault("path"));
        if (type is "serial" or "tty" or "parallel") needs.Path(path);
        if (type == "file" || IsOn(keys, "server")) Created(path);
        if (IsOn(keys, "server")) needs.ListenAddress(keys.GetValueOrDefault("host"));
    }

    /// <summary><c>/dev/ttyS0</c>, <c>file:PATH</c>, <c>unix:PATH,server</c>, <c>tcp:HOST:PORT,server</c>.</summary>
    private void ShortCharacterDevice(string value)
    {
        var (parts, listens) = (value.Split(',')[0].Split(':', 2), IsOn(Keys(value), "server"));
        if (parts is [var device]) needs.Path(device);
        else if (parts[0] == "file" || (parts[0] == "unix" && listens)) Created(parts[1]);
        else if (listens) needs.ListenAddress(HostOf(parts[1]));
    }

    private void Backend(Dictionary<string, string> keys)
    {
        var type = keys.GetValueOrDefault("") ?? keys.GetValueOrDefault("qom-type") ?? "";
        if (type == "secret" && keys.GetValueOrDefault("file") is { } file) needs.Path(file, $"the secret {file}");
        else if (type == "rng-random") needs.Path(keys.GetValueOrDefault("filename"));
        else if (type.StartsWith("tls-creds", StringComparison.Ordinal)) needs.Path(keys.GetValueOrDefault("dir"));
        else if (type == "memory-backend-file") Created(keys.GetValueOrDefault("mem-path"));
    }

    private void Created(string? path)
    {
        if (Path.GetDirectoryName(path) != ownDirectory) needs.DirectoryOf(path);
    }

    private static string? HostOf(string? address) => address?.LastIndexOf(':') is > 0 and var end ? address[..end] : null;

    private static bool IsOn(Dictionary<string, string> keys, string key) => keys.GetValueOrDefault(key) is "on" or "yes" or "true";

    /// <summary>An option list or a JSON object, with dotted keys for what is nested. The first bare word has the empty key.</summary>
    private static Dictionary<string, string> Keys(string value)
    {
        var keys = new Dictionary<string, string>();
        if (!value.StartsWith('{'))
        {
            foreach (var (index, (key, text)) in QemuProcessArguments.Options(value).Index())
                if (key.Length == 0 && index > 0) keys[text] = "on";
                else keys[key] = text;
            return keys;
        }

        try
        {
            using var json = JsonDocument.Parse(value);
            Flatten(json.RootElement, "");
        }
        catch (JsonException)
        {
            // Not JSON after all; QEMU will say so itself.
        }

        return keys;

        void Flatten(JsonElement element, string prefix)
        {
            foreach (var property in element.EnumerateObject())
                if (property.Value.ValueKind == JsonValueKind.Object) Flatten(property.Value, $"{prefix}{property.Name}.");
                else keys[prefix + property.Name] = property.Value.ToString();
        }
    }
}
