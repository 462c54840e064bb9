using System.Text;
using System.Text.RegularExpressions;
using System.Xml;
using System.Xml.Linq;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>
/// Parses imported XML, without DTDs, custom entities or external resources, and ignores namespaces. A file may have several root elements,
/// as <c>virsh dumpxml</c> in a loop writes them.
/// </summary>
internal static partial class ImportXml
{
    /// <summary>The nesting limit. It is high because each backing file of a disk is nested in the previous one.</summary>
    private const int MaxDepth = 256;

    /// <summary>The limit for one element.</summary>
    private const int MaxAttributes = 1000;

    private static readonly XmlReaderSettings Settings = new()
    {
        ConformanceLevel = ConformanceLevel.Fragment,
        DtdProcessing = DtdProcessing.Prohibit,
        XmlResolver = null,
    };

    // A declaration may name a code page such as windows-1252.
    static ImportXml() => Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);

    /// <summary>The outermost elements.</summary>
    /// <exception cref="HoconException">The text is not XML, has a DTD, or exceeds a limit.</exception>
    public static IReadOnlyList<XElement> Elements(ImportFile file)
    {
        try
        {
            CheckLimits(file);
            var elements = new List<XElement>();
            using var reader = Open(file);
            while (reader.Read())
            {
                if (reader.NodeType is XmlNodeType.Text or XmlNodeType.CDATA)
                    throw ImportError.Of(Here(file, reader), "text", "XML, which begins with <");
                if (reader.NodeType != XmlNodeType.Element) continue;
                using var inner = reader.ReadSubtree();
                elements.Add(XElement.Load(inner, LoadOptions.SetLineInfo | LoadOptions.PreserveWhitespace));
            }
            return elements;
        }
        catch (XmlException e)
        {
            throw Wrong(file, e);
        }
    }

    /// <summary>The only element of a file, by its name.</summary>
    /// <exception cref="HoconException">The root has another name, or there are several roots.</exception>
    public static XElement Root(ImportFile file, string name, string what)
    {
        var elements = Elements(file);
        if (elements.Count == 0) throw ImportError.Of(file.Start, "text that is not XML", what);
        if (elements[0].Name.LocalName != name) throw Unexpected(file, elements[0], what);
        if (elements.Count > 1) throw ImportError.Of(elements[1].At(file), "content after the root element", what);
        return elements[0];
    }

    /// <summary>The refusal of a root element that is not the expected one.</summary>
    public static HoconException Unexpected(ImportFile file, XElement root, string expected)
    {
        if (root.Name.LocalName != "cib") return ImportError.Of(root.At(file), $"<{root.Name.LocalName}>", expected);
        return ImportError.Of(root.At(file), "a configuration of Pacemaker (<cib>)", expected,
            "give actorha import libvirt the files that its VirtualDomain resources name as config; hosts and fencing are written by hand");
    }

    /// <summary>A node's position in its file.</summary>
    public static Origin At(this XObject node, ImportFile file) =>
        node is IXmlLineInfo at && at.HasLineInfo() ? new(file.Name, at.LineNumber, at.LinePosition) : file.Start;

    /// <summary>The child elements with this name.</summary>
    public static IEnumerable<XElement> All(this XElement? element, string name) =>
        element?.Elements().Where(e => e.Name.LocalName == name) ?? [];

    /// <summary>The first child element with this name.</summary>
    public static XElement? One(this XElement? element, string name) => element.All(name).FirstOrDefault();

    /// <summary>The text of an attribute without the blanks around it; null where it is missing or empty.</summary>
    public static string? AttributeText(this XElement? element, string attribute) =>
        element?.Attribute(attribute)?.Value.Trim() is { Length: > 0 } text ? text : null;

    /// <summary>The text in an element without the blanks around it; null where it is missing or empty.</summary>
    public static string? Text(this XElement? element) => element?.Value.Trim() is { Length: > 0 } text ? text : null;

    private static XmlReader Open(ImportFile file) => XmlReader.Create(new MemoryStream(file.Bytes), Settings);

    /// <summary>Refuses extreme nesting and attribute counts, for which loading would take more than linear time.</summary>
    private static void CheckLimits(ImportFile file)
    {
        using var reader = Open(file);
        while (reader.Read())
        {
            if (reader.Depth > MaxDepth)
                throw ImportError.Of(Here(file, reader), "an element too deep", $"at most {MaxDepth} elements inside each other");
            if (reader.AttributeCount > MaxAttributes)
                throw ImportError.Of(Here(file, reader), $"{reader.AttributeCount} attributes", $"at most {MaxAttributes} for one element");
        }
    }

    private static Origin Here(ImportFile file, XmlReader reader) =>
        new(file.Name, ((IXmlLineInfo)reader).LineNumber, ((IXmlLineInfo)reader).LinePosition);

    private static HoconException Wrong(ImportFile file, XmlException e)
    {
        var at = new Origin(file.Name, Math.Max(1, e.LineNumber), Math.Max(1, e.LinePosition));
        if (e.Message.Contains("DTD", StringComparison.Ordinal))
            return ImportError.Of(at, "a document type (<!DOCTYPE)", "none",
                "it can expand without limit and read other files; cluster software does not write one");
        return ImportError.Of(at, $"XML that cannot be read: {SafeMessage(e)}", "well-formed XML");
    }

    /// <summary>The parser's message without its position and without quoted content, which could be a password.</summary>
    private static string SafeMessage(XmlException e)
    {
        var reason = Place().Replace(e.Message, "").TrimEnd('.', ' ');
        return reason.Contains("start tag", StringComparison.Ordinal) ? reason : Quotation().Replace(reason, "'…'");
    }

    [GeneratedRegex(@" Line \d+, position \d+\.?$")]
    private static partial Regex Place();

    [GeneratedRegex("'[^']{2,}'")]
    private static partial Regex Quotation();
}
