using System.Collections.Immutable;
using System.Xml;
using System.Xml.Linq;

namespace ActorHa.Drivers.Fencing.FenceAgent;

/// <summary>
/// A fence agent's options and actions (<c>action=metadata</c>; ClusterLabs' FenceAgentAPI and metadata.rng). The XML is untrusted input:
/// its size is limited, and DTDs, entities and external references are refused.
/// </summary>
internal sealed class FenceAgentMetadata
{
    /// <summary>The size limit. The longest metadata of Debian's agents is less than a tenth of it.</summary>
    public const int MaxBytes = 256 * 1024;

    private static readonly string[] Flags = ["1", "yes", "on", "true", "0", "no", "off", "false"];

    private static readonly string[] Needed = ["off", "on", "status"];

    private readonly ImmutableArray<Parameter> _parameters;

    private FenceAgentMetadata(ImmutableArray<Parameter> parameters, ImmutableHashSet<string> actions)
    {
        _parameters = parameters;
        Actions = actions;
    }

    /// <summary>Names of the actions that the agent offers.</summary>
    public ImmutableHashSet<string> Actions { get; }

    /// <summary>Reads the XML.</summary>
    /// <exception cref="FormatException">The text is not XML, is too long, has a DTD, or describes no agent.</exception>
    public static FenceAgentMetadata Parse(string xml)
    {
        var settings = new XmlReaderSettings
        {
            DtdProcessing = DtdProcessing.Prohibit,
            XmlResolver = null,
            MaxCharactersInDocument = MaxBytes,
            CloseInput = true,
        };
        try
        {
            using var reader = XmlReader.Create(new StringReader(xml), settings);
            var root = XDocument.Load(reader).Root!;
            if (root.Name.LocalName != "resource-agent")
                throw new FormatException($"its metadata is a <{root.Name.LocalName}>, not a <resource-agent>");
            return new(
                [.. root.Elements("parameters").Elements("parameter").Select(Read).Where(p => p.Name.Length > 0)],
                [.. root.Elements("actions").Elements("action").Select(a => (string?)a.Attribute("name") ?? "").Where(a => a.Length > 0)]);
        }
        catch (XmlException e)
        {
            throw new FormatException($"its metadata cannot be read: {e.Message}", e);
        }
    }

    /// <summary>All that is wrong with options, secrets and plug, a sentence each.</summary>
    public IEnumerable<string> Problems(FenceAgentOptions options, string plug)
    {
        foreach (var action in Needed.Where(a => !Actions.Contains(a)))
            yield return $"it does not offer the action {action}";
        foreach (var (name, value) in options.Options)
        {
            if (Find(name) is not { } parameter) yield return $"it has no option {name}";
            else if (parameter.WhyNot(value) is { } why) yield return $"option {name}: found {value}, expected {why}";
        }
        foreach (var name in options.Secrets.Where(n => Find(n) is null))
            yield return $"it has no option {name}, which is named under secrets";
        var given = options.Options.Keys.Concat(options.Secrets).Select(Find).OfType<Parameter>()
            .Select(p => p.Form).ToHashSet(StringComparer.Ordinal);
        var required = _parameters.Where(p => p is { Required: true, Deprecated: false } && !IsOurs(p.Name));
        foreach (var missing in required.Where(p => !given.Contains(p.Form)))
            yield return $"it needs the option {missing.Name}";
        if (PlugProblem(options, plug) is { } problem) yield return problem;
    }

    /// <summary>
    /// Checks that a plug is named exactly if the agent has plugs. On a device with a single plug, two hosts' different plug names would
    /// otherwise switch the same machine.
    /// </summary>
    private string? PlugProblem(FenceAgentOptions options, string plug)
    {
        var named = plug != FenceAgentRunner.OnlyPlug;
        var parameter = Find("plug");
        if (parameter is null)
            return named ? $"its device has one plug only: plug = \"{FenceAgentRunner.OnlyPlug}\", not {plug}" : null;
        if (parameter.Required || Find("port_as_ip") is null)
            return named ? null : "the plug must be named";
        var addressed = options.Options.Any(o => IsSame(o.Key, "port_as_ip")
            && Flags.Take(4).Contains(o.Value, StringComparer.OrdinalIgnoreCase));
        if (addressed == named) return null;
        return named
            ? $"its device has one plug only: plug = \"{FenceAgentRunner.OnlyPlug}\", not {plug} "
                + "(or the device's address, with port_as_ip = 1)"
            : "with port_as_ip the plug is the device's address";
    }

    private static bool IsOurs(string name) => name is "action" or "plug" or "port";

    private Parameter? Find(string name) => _parameters.FirstOrDefault(p => IsSame(p.Name, name));

    // Compares option names as the agents' library does, which treats - and _ alike.
    private static bool IsSame(string one, string other) => one.Replace('-', '_') == other.Replace('-', '_');

    private static Parameter Read(XElement e)
    {
        string Text(string name) => (string?)e.Attribute(name) ?? "";
        var content = e.Element("content");
        return new(
            Text("name"),
            Text("required") == "1",
            Text("deprecated") == "1",
            // An option and its older name have the same form on the command line.
            (string?)e.Element("getopt")?.Attribute("mixed") ?? Text("name"),
            (string?)content?.Attribute("type") ?? "string",
            [.. content?.Elements("option").Select(o => (string?)o.Attribute("value") ?? "") ?? []]);
    }

    private sealed record Parameter(string Name, bool Required, bool Deprecated, string Form, string Type, ImmutableArray<string> Words)
    {
        public string? WhyNot(string value) => Type switch
        {
            "boolean" when !Flags.Contains(value, StringComparer.OrdinalIgnoreCase) => "1 or 0",
            "integer" or "second" when value.Length == 0 || !value.All(char.IsAsciiDigit) => "a whole number",
            "select" when !Words.Contains(value) => string.Join(" or ", Words),
            _ => null,
        };
    }
}
