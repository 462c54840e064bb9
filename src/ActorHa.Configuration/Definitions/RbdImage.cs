using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace ActorHa.Configuration;

/// <summary>A Ceph image that a VM writes to, and how its hypervisor logs in.</summary>
/// <param name="Spec"><c>pool/image</c> or <c>pool/namespace/image</c>.</param>
/// <param name="Options">Ceph's options, such as <c>id</c>, <c>conf</c> and <c>mon_host</c>. They may hold a key.</param>
public sealed partial record RbdImage(string Spec, IReadOnlyDictionary<string, string> Options)
{
    /// <summary>The <c>secret</c> element of a libvirt disk, if libvirt has the key.</summary>
    public XElement? Secret { get; init; }

    /// <summary>The images in QEMU's arguments.</summary>
    public static IEnumerable<RbdImage> InArguments(IReadOnlyList<string> arguments)
    {
        foreach (var disk in QemuDisks.Of(arguments)
            .Where(disk => !disk.MayShare && disk.File.StartsWith("rbd:", StringComparison.Ordinal)))
        {
            var keys = QemuArgumentParser.Options(arguments[disk.Argument]);
            var prefix = keys.Find(k => k.Value == "rbd" && k.Key.EndsWith("driver", StringComparison.Ordinal)).Key?[..^"driver".Length];
            var own = keys.Where(k => k.Key.StartsWith(prefix ?? "file.", StringComparison.Ordinal))
                .ToLookup(k => k.Key[(prefix ?? "file.").Length..], k => k.Value).ToDictionary(k => k.Key, k => k.Last());
            var (spec, options) = prefix is null ? OfFileName(disk.File) : OfKeys(own);
            if ((own.GetValueOrDefault("key-secret") ?? own.GetValueOrDefault("password-secret")) is { } secret)
                AddKey(options, arguments, secret);
            yield return new(spec, options);
        }
    }

    /// <summary>The images of a libvirt domain.</summary>
    public static IEnumerable<RbdImage> InDomain(XElement domain)
    {
        foreach (var disk in domain.Elements("devices").Elements("disk").Where(disk => !LibvirtDomain.MayShare(disk)))
        {
            if (disk.Element("source") is not { } source || (string?)source.Attribute("protocol") != "rbd") continue;
            var login = disk.Element("auth") ?? source.Element("auth");
            var options = Given(
                ("id", (string?)login?.Attribute("username")),
                ("conf", (string?)source.Element("config")?.Attribute("file")),
                ("mon_host", Monitors(source.Elements("host").Select(h => ((string?)h.Attribute("name"), (string?)h.Attribute("port"))))));
            yield return new((string?)source.Attribute("name") ?? "", options) { Secret = login?.Element("secret") };
        }
    }

    /// <summary>The options that have a value.</summary>
    public static Dictionary<string, string> Given(params (string Key, string? Value)[] options) =>
        options.Where(option => !string.IsNullOrEmpty(option.Value)).ToDictionary(option => option.Key, option => option.Value!);

    /// <summary>Returns only the image's name, so that no key reaches a log.</summary>
    public override string ToString() => Spec;

    /// <summary><c>rbd:pool/image:id=vm:mon_host=a\:6789\;b</c>, where a backslash takes the next character as it is.</summary>
    private static (string, Dictionary<string, string>) OfFileName(string name)
    {
        var parts = Part().Matches(name).Skip(1).Select(part => Escaped().Replace(part.Value, "$1")).ToList();
        Dictionary<string, string> options = [];
        foreach (var option in parts.Skip(1))
            if (option.Split('=', 2) is [var key, var value]) options[key] = value.Replace(';', ',');
        return (parts.FirstOrDefault() ?? "", options);
    }

    private static (string, Dictionary<string, string>) OfKeys(Dictionary<string, string> keys)
    {
        var servers = keys.Where(k => k.Key.Split('.') is ["server", _, "host"])
            .Select(k => ((string?)k.Value, keys.GetValueOrDefault($"{k.Key[..^"host".Length]}port")));
        string?[] spec = [keys.GetValueOrDefault("pool"), keys.GetValueOrDefault("namespace"), keys.GetValueOrDefault("image")];
        return (
            string.Join('/', spec.Where(part => !string.IsNullOrEmpty(part))),
            Given(("id", keys.GetValueOrDefault("user")), ("conf", keys.GetValueOrDefault("conf")), ("mon_host", Monitors(servers))));
    }

    private static string Monitors(IEnumerable<(string? Host, string? Port)> servers) => string.Join(
        ',', servers.Select(s => (s.Host?.Contains(':') == true ? $"[{s.Host}]" : s.Host) + (s.Port is null ? "" : $":{s.Port}")));

    private static void AddKey(Dictionary<string, string> options, IEnumerable<string> arguments, string id)
    {
        foreach (var keys in arguments.Select(QemuArgumentParser.Options).Where(keys => keys.Contains(("id", id))))
            foreach (var (key, value) in keys.Where(k => k.Key is "data" or "file"))
                options[key == "data" ? "key" : "keyfile"] = value;
    }

    [GeneratedRegex(@"(?:\\.|[^:\\])+")]
    private static partial Regex Part();

    [GeneratedRegex(@"\\(.)")]
    private static partial Regex Escaped();
}
