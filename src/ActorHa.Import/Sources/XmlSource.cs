using System.Text.RegularExpressions;
using System.Xml;
using System.Xml.Linq;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>
/// XML of others. No document type, no entities of its own, nothing is fetched; several elements may stand one after the other, as <c>virsh
/// dumpxml</c> in a loop writes them. Names count without their namespaces.
/// </summary>
internal static partial class XmlSource
{
    /// <summary>Elements inside each other: a disk names each of its backing files inside the one before.</summary>
    private const int MostDepth = 256;

    /// <summary>Attributes of one element.</summary>
    private const int MostAttributes = 1000;

    private static readonly XmlReaderSettings Settings = new()
    {
        ConformanceLevel = ConformanceLevel.Fragment,
        DtdProcessing = DtdProcessing.Prohibit,
        XmlResolver = null,
    };

    /// <summary>The outermost elements.</summary>
    /// <exception cref="HoconException">It is no XML, or says what is not read here.</exception>
    public static IReadOnlyList<XElement> Elements(SourceFile file)
    {
        // The text is decoded already: what its declaration says of bytes and versions means nothing any more, also below an empty line.
        var text = Declaration().Replace(file.Text, m => new string([.. m.Value.Select(c => c == '\n' ? c : ' ')]), 1);
        try
        {
            RefuseTheStrange(file, text);
            var elements = new List<XElement>();
            using var reader = XmlReader.Create(new StringReader(text), Settings);
            while (reader.Read())
            {
                if (reader.NodeType is XmlNodeType.Text or XmlNodeType.CDATA)
                    throw Refusal.Of(Here(file, reader), "text", "XML, which begins with <");
                if (reader.NodeType != XmlNodeType.Element) continue;
                using var inner = reader.ReadSubtree();
                elements.Add(XElement.Load(inner, LoadOptions.SetLineInfo | LoadOptions.PreserveWhitespace));
            }
            return elements;
        }
        catch (XmlException e)
        {
            throw Wrong(file, text, e);
        }
    }

    /// <summary>The only element of a file, by its name.</summary>
    /// <exception cref="HoconException">It is another one, or one of several.</exception>
    public static XElement Root(SourceFile file, string name, string what)
    {
        var elements = Elements(file);
        if (elements.Count == 0) throw Refusal.Of(file.Start, "text that is not XML", what);
        if (elements[0].Name.LocalName != name) throw Unexpected(file, elements[0], what);
        if (elements.Count > 1) throw Refusal.Of(elements[1].At(file), "content after the root element", what);
        return elements[0];
    }

    /// <summary>The refusal of a root element that is not the expected one.</summary>
    public static HoconException Unexpected(SourceFile file, XElement root, string expected)
    {
        if (root.Name.LocalName != "cib") return Refusal.Of(root.At(file), $"<{root.Name.LocalName}>", expected);
        return Refusal.Of(root.At(file), "a configuration of Pacemaker (<cib>)", expected,
            "give actorha import libvirt the files that its VirtualDomain resources name as config; hosts and fencing are written by hand");
    }

    /// <summary>Where something stands.</summary>
    public static Origin At(this XObject node, SourceFile file) =>
        node is IXmlLineInfo at && at.HasLineInfo() ? new(file.Name, at.LineNumber, at.LinePosition) : file.Start;

    /// <summary>The elements in this one that have a name.</summary>
    public static IEnumerable<XElement> All(this XElement? element, string name) =>
        element?.Elements().Where(e => e.Name.LocalName == name) ?? [];

    /// <summary>The first of them.</summary>
    public static XElement? One(this XElement? element, string name) => element.All(name).FirstOrDefault();

    /// <summary>The text of an attribute without the blanks around it; null where it is missing or empty.</summary>
    public static string? Said(this XElement? element, string attribute) =>
        element?.Attribute(attribute)?.Value.Trim() is { Length: > 0 } text ? text : null;

    /// <summary>The text in an element without the blanks around it; null where it is missing or empty.</summary>
    public static string? Text(this XElement? element) => element?.Value.Trim() is { Length: > 0 } text ? text : null;

    /// <summary>What no program writes, and what would take longer than the file is long.</summary>
    private static void RefuseTheStrange(SourceFile file, string text)
    {
        using var reader = XmlReader.Create(new StringReader(text), Settings);
        while (reader.Read())
        {
            if (reader.Depth > MostDepth)
                throw Refusal.Of(Here(file, reader), "an element too deep", $"at most {MostDepth} elements inside each other");
            if (reader.AttributeCount > MostAttributes)
                throw Refusal.Of(Here(file, reader), $"{reader.AttributeCount} attributes", $"at most {MostAttributes} for one element");
        }
    }

    private static Origin Here(SourceFile file, XmlReader reader) =>
        new(file.Name, ((IXmlLineInfo)reader).LineNumber, ((IXmlLineInfo)reader).LinePosition);

    private static HoconException Wrong(SourceFile file, string text, XmlException e)
    {
        var at = new Origin(file.Name, Math.Max(1, e.LineNumber), Math.Max(1, e.LinePosition));
        var line = text.Split('\n', at.Line + 1).ElementAtOrDefault(at.Line - 1) ?? "";
        if (line.Contains("<!DOCTYPE", StringComparison.OrdinalIgnoreCase))
            return Refusal.Of(at, "a document type (<!DOCTYPE)", "none",
                "it can expand without limit and read other files; cluster software does not write one");
        return Refusal.Of(at, $"XML that cannot be read: {Plainly(e)}", "well-formed XML");
    }

    /// <summary>
    /// The reason without its place, and without what stands in the file: next to a missing quotation mark that may be a password.
    /// </summary>
    private static string Plainly(XmlException e)
    {
        var reason = Place().Replace(e.Message, "").TrimEnd('.', ' ');
        return reason.Contains("start tag", StringComparison.Ordinal) ? reason : Quotation().Replace(reason, "'…'");
    }

    [GeneratedRegex(@"^\s*<\?xml\s[^>]*\?>")]
    private static partial Regex Declaration();

    [GeneratedRegex(@" Line \d+, position \d+\.?$")]
    private static partial Regex Place();

    [GeneratedRegex("'[^']{2,}'")]
    private static partial Regex Quotation();
}
