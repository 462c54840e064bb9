using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace ActorHa.Configuration;

/// <summary>Reduces a guest's definition to the names of its options, and the values of its machine, disks and networks.</summary>
internal sealed partial class DefinitionMask(ConfigMask mask)
{
    private static readonly HashSet<string> SafeOptions =
    [
        "-m", "-smp", "-cpu", "-machine", "-M", "-accel", "-boot", "-bios", "-uuid", "-device", "-drive", "-blockdev", "-hda", "-hdb",
        "-hdc", "-hdd", "-cdrom", "-netdev", "-nic", "-net", "-vnc", "-spice", "-display", "-vga",
    ];

    /// <summary>The properties of those options, and the attributes of a domain's elements.</summary>
    private static readonly HashSet<string> SafeProperties =
    [
        "id", "type", "driver", "model", "machine", "arch", "accel", "mode", "size", "unit", "file", "filename", "dev", "dir", "path",
        "device", "drive", "node-name", "if", "bus", "index", "format", "cache", "io", "aio", "discard", "locking", "readonly", "media",
        "protocol", "pool", "volume", "netdev", "mac", "address", "br", "bridge", "network", "ifname", "port",
    ];

    /// <summary>The elements whose text or <c>name</c> is safe.</summary>
    private static readonly HashSet<string> SafeElements =
        ["name", "uuid", "memory", "currentMemory", "vcpu", "type", "emulator", "loader", "nvram", "driver", "source", "host"];

    /// <summary>QEMU's arguments.</summary>
    public IEnumerable<string> OfArguments(string[] arguments)
    {
        var option = "";
        foreach (var argument in arguments)
        {
            var isOption = OptionName().IsMatch(argument);
            yield return isOption ? argument : OfValue(option, argument);
            option = isOption ? QemuArgumentParser.Option(argument) : "";
        }
    }

    /// <summary>A libvirt domain, which is changed in place.</summary>
    public string OfDomain(XElement domain)
    {
        // Other programs keep their own elements in the metadata, under any names.
        domain.Elements("metadata").Remove();
        domain.DescendantNodes().Where(node => node is not (XElement or XText)).Remove();
        foreach (var element in domain.DescendantsAndSelf()) Filter(element);
        return domain.ToString(SaveOptions.DisableFormatting);
    }

    private void Filter(XElement element)
    {
        var isSafe = SafeElements.Contains($"{element.Name}");
        foreach (var text in element.Nodes().OfType<XText>().Where(text => !string.IsNullOrWhiteSpace(text.Value)))
            text.Value = mask.ShowIf(isSafe, text.Value);
        foreach (var attribute in element.Attributes())
        {
            var isListed = SafeProperties.Contains($"{attribute.Name}") || (isSafe && attribute.Name == "name");
            if (!attribute.IsNamespaceDeclaration) attribute.Value = mask.ShowIf(isListed, attribute.Value);
        }
    }

    private string OfValue(string option, string value)
    {
        if (!SafeOptions.Contains(option)) return mask.Hide(value);
        var first = value.Split(',')[0];
        var isNamed = first.Contains('=') || first.StartsWith('{');
        var properties = QemuArgumentParser.Options(value).Select(property => OfProperty(property.Key, property.Value));
        return string.Join(',', isNamed ? properties : properties.Prepend(mask.ShowIf(true, first)));
    }

    private string OfProperty(string key, string value) =>
        $"{mask.ShowIf(true, key)}={mask.ShowIf(SafeProperties.Contains(key.Split('.')[^1]), value)}";

    [GeneratedRegex(@"^--?[A-Za-z][\w-]*\z")]
    private static partial Regex OptionName();
}
