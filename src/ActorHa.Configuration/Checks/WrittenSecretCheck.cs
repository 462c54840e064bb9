using System.Xml.Linq;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>Finds the secrets that are written out in fence options, commands, probes and definitions.</summary>
internal static class WrittenSecretCheck
{
    private const string Probes = "cluster.vms.*.health.probes.*";
    private const string OwnFile = "a program that reads it from a file";

    /// <summary>The keys that take a command or a URL, each with the place where its secret belongs.</summary>
    private static readonly (string Keys, string Instead)[] Commands =
    [
        ($"{Probes}.http", "the probe's secrets = [url] instead (docs/guests.md#secrets-of-probes)"),
        ($"{Probes}.command", "a variable in the probe's secrets instead (docs/guests.md#secrets-of-probes)"),
        ($"{Probes}.exec", OwnFile),
        ("cluster.notify.*.command", OwnFile),
        ("cluster.policies.nfs-command", OwnFile),
    ];

    /// <summary>The elements of a domain whose content is passed to QEMU, the guest or a server.</summary>
    private static readonly string[] PassedOn = ["commandline", "sysinfo", "cmdline", "source"];

    public static void Look(HoconObject root, ConfigWarnings doubts)
    {
        foreach (var (key, value) in KeyPattern.Find(root, "cluster.devices.*.options.*")) LookAtOption(key, value, doubts);
        foreach (var (keys, instead) in Commands)
            foreach (var (key, value) in KeyPattern.Find(root, keys))
                foreach (var secret in SecretOptions.InCommand(Words(value))) doubts.Secret(value.Origin, key, secret, instead);
        foreach (var (key, value) in KeyPattern.Find(root, "cluster.vms.*.definition"))
            foreach (var secret in InDefinition(value)) doubts.Secret(value.Origin, key, secret, InsteadOf(secret));
    }

    private static void LookAtOption(string key, HoconValue value, ConfigWarnings doubts)
    {
        if (key.Split('.') is not [_, _, var device, _, var option] || value is not HoconScalar { Text: var text }) return;
        if (SecretOptions.IsAboutPassword(option)) return; // The device's reader has refused it.

        var instead = $"{option} in the device's secrets instead, "
            + $"with member.secrets.{MemberSettings.SecretName(device, option)}-file on each member";
        var secrets = SecretOptions.IsSecret(option) ? [new(option, text)] : SecretOptions.In(text);
        foreach (var secret in secrets) doubts.Secret(value.Origin, key, secret, instead);
    }

    private static string InsteadOf(WrittenSecret secret) => secret.Name == "passwd"
        ? "no passwd: set vnc_password or spice_password in each host's qemu.conf"
        : "a file on each host, or a secret of libvirt";

    private static IEnumerable<string> Words(HoconValue value) => value switch
    {
        HoconScalar scalar => [scalar.Text],
        HoconList list => list.Items.SelectMany(Words),
        _ => [],
    };

    private static IEnumerable<WrittenSecret> InDefinition(HoconValue definition) =>
        definition is HoconScalar { Text: var xml } && LibvirtDomain.Read(xml, out _) is { } domain
            ? domain.Element.Descendants().SelectMany(InElement)
            : Words(definition).SelectMany(SecretOptions.In);

    private static IEnumerable<WrittenSecret> InElement(XElement element)
    {
        if (element.Attribute("passwd") is { Value: [_, ..] password }) return [new("passwd", password)];
        if (element is { Name.LocalName: "cookie", Value: [_, ..] cookie }) return [new("cookie", cookie)];
        if (!element.AncestorsAndSelf().Any(outer => PassedOn.Contains(outer.Name.LocalName))) return [];

        var text = element.HasElements ? "" : element.Value;
        var variable = $"{element.Attribute("name")?.Value}={element.Attribute("value")?.Value}";
        string[] texts = [text, variable, element.Attribute("query")?.Value ?? ""];
        return texts.SelectMany(SecretOptions.In);
    }
}
