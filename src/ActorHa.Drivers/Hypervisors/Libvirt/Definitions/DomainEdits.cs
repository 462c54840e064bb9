using System.Globalization;
using System.Xml;
using System.Xml.Linq;
using ActorHa.Configuration;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>Turns a definition that a person has edited in libvirt into one for the cluster's configuration.</summary>
internal static class DomainEdits
{
    private static readonly string[] SecretWords = ["passw", "secret", "token", "key=", "cookie"];

    /// <summary>Removes ActorHa's additions and formats the XML as libvirt does, so that a diff shows only the edited lines.</summary>
    internal static string ForConfiguration(XElement edited, VmName vm, MemberName host)
    {
        var domain = XElement.Parse(DomainXmlBuilder.ForKeeping(edited.ToString(), vm, host, edited.Element("name")?.Value));
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        using (var writer = new XmlTextWriter(text) { Formatting = Formatting.Indented, QuoteChar = '\'' }) domain.WriteTo(writer);
        return text.ToString().Replace(" />", "/>", StringComparison.Ordinal);
    }

    /// <summary>Why the configuration must not follow an edit, after "it was edited"; null = it may.</summary>
    internal static string? WhyNotFollow(string definition, string edited)
    {
        if (definition.Contains("{host}", StringComparison.Ordinal) || definition.Contains("{epoch}", StringComparison.Ordinal))
            return "while the cluster's definition has {host} or {epoch}, which the edit has lost";
        var isNew = SecretsIn(edited).Except(SecretsIn(definition)).Any();
        return isNew ? "with a password or the like, which every member's journal would keep" : null;
    }

    /// <summary>
    /// The values that may be secrets. A <c>secret</c> element is only a reference; free text counts if it has a word such as "token".
    /// </summary>
    private static IEnumerable<string> SecretsIn(string xml)
    {
        foreach (var element in LibvirtDomain.Read(xml, out _)?.Element.Descendants() ?? [])
        {
            if ((string?)(element.Attribute("passwd") ?? element.Attribute("query")) is { } password) yield return password;
            if (element.Name.LocalName == "cookie") yield return element.Value;
            if (element.Name.LocalName is not ("arg" or "env" or "property" or "entry" or "cmdline")) continue;
            var words = string.Join('=', element.Attributes().Select(attribute => attribute.Value).Append(element.Value));
            if (SecretWords.Any(word => words.Contains(word, StringComparison.OrdinalIgnoreCase))) yield return words;
        }
    }
}
