using System.Net;
using System.Text.RegularExpressions;
using System.Xml;
using System.Xml.Linq;
using ActorHa.Configuration;

namespace ActorHa.Import;

/// <summary>Removes the secrets from a libvirt domain's XML, because the cluster's configuration is not secret.</summary>
internal sealed partial class DomainSecretRemover(ImportFile file, string vm, ImportReport report, ImportedSecretFiles secrets)
{
    /// <summary>Removes the secrets from the element, and returns its XML.</summary>
    public string Of(XElement domain)
    {
        domain.SetAttributeValue("id", null); // The ID changes with every start.
        foreach (var screen in domain.One("devices").All("graphics").ToList()) Close(screen);
        foreach (var cookie in domain.Descendants().Where(e => e.Name.LocalName == "cookie" && e.Text() is not null).ToList())
        {
            Take(cookie, $"cookie-{cookie.AttributeText("name")}", cookie.Value, "its disk cannot be opened without it");
            cookie.Value = "";
        }
        foreach (var argument in domain.Elements().Where(e => e.Name.LocalName == "commandline").Elements())
            if (argument.Attribute("value") is { } value && HasSecret($"{argument.AttributeText("name")}={value.Value}"))
                value.Value = Replace(argument, value.Value);
        foreach (var entry in domain.All("sysinfo").Descendants().Where(e => !e.HasElements && HasSecret(e.Value)).ToList())
            entry.Value = Replace(entry, entry.Value);
        return Write(domain);
    }

    /// <summary>Formats the XML as libvirt does, so that a diff with the original shows only the real changes.</summary>
    private static string Write(XElement domain)
    {
        using var text = new StringWriter { NewLine = "\n" };
        using var writer = new XmlTextWriter(text) { QuoteChar = '\'' };
        // XML that came on a single line is indented to make it readable.
        var hasLines = domain.Nodes().Any(n => n is XText between && between.Value.Contains('\n'));
        writer.Formatting = hasLines ? Formatting.None : Formatting.Indented;
        domain.WriteTo(writer);
        // The writer escapes ">" in text and attributes, so the replacement touches only tags. CDATA is not escaped.
        var hasBlocks = domain.DescendantNodes().OfType<XCData>().Any();
        return hasBlocks ? text.ToString() : text.ToString().Replace(" />", "/>", StringComparison.Ordinal);
    }

    /// <summary>
    /// Replaces a console's password with an empty one, which locks the console. Removing the attribute would open it to everybody.
    /// </summary>
    private void Close(XElement screen)
    {
        var kind = screen.AttributeText("type") ?? "";
        if (screen.Attribute("passwd") is not { } password)
        {
            // virsh leaves a password out where it was not asked for it.
            const string hidden = "virsh dumpxml shows passwords only with --security-info";
            if (kind is "vnc" or "spice" && ListensTo(screen) is { } address)
                report.Unsafe(screen.At(file), $"{vm}: no password for its {kind} console, open to {address} ({hidden})");
            return;
        }
        if (password.Value.Length == 0) return;
        if (password.Value.All(c => c == '*'))
            report.Changed(password.At(file),
                $"{vm}: the password of its {kind} console was already masked in the input: the console stays closed");
        else
            Take(password, $"{kind}-password", password.Value,
                $"the console stays closed; {kind}_password in each host's qemu.conf opens it, if you remove passwd from the definition");
        password.Value = "";
    }

    /// <summary>The address or network on which other machines reach a console; null if it is local, which is libvirt's default.</summary>
    private static string? ListensTo(XElement screen)
    {
        var listen = screen.One("listen");
        if (listen.AttributeText("type") == "network") return $"the network {listen.AttributeText("network")}";
        var address = listen.AttributeText("address") ?? screen.AttributeText("listen");
        if (address is null or "localhost") return null;
        return IPAddress.TryParse(address, out var ip) && IPAddress.IsLoopback(ip) ? null : address;
    }

    /// <summary>
    /// Replaces a secret argument with a placeholder. The guest or QEMU needs a value there, which the operator must choose.
    /// </summary>
    private string Replace(XElement element, string value)
    {
        Take(element, "argument", value, $"{ClusterDraftPrinter.FillIn} replaces it in the definition");
        report.Unsafe(
            element.At(file), $"{vm}: it will not start correctly until you replace {ClusterDraftPrinter.FillIn} in its definition");
        return ClusterDraftPrinter.FillIn;
    }

    private void Take(XObject element, string what, string value, string then)
    {
        var name = $"{vm}-{NoFileName().Replace(what.ToLowerInvariant(), "-")}";
        report.Changed(element.At(file), $"{vm}: a secret, {secrets.Keep(name, value)}; {then}");
    }

    private static bool HasSecret(string text) => SecretOptions.In(text).Any();

    [GeneratedRegex("[^a-z0-9-]+")]
    private static partial Regex NoFileName();
}
