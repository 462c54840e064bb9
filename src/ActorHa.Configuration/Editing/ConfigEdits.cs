using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>The edits that commands make to the text of the configuration in force. Comments are kept.</summary>
public static class ConfigEdits
{
    /// <summary>The keys of a VM that list other VMs.</summary>
    public static IReadOnlyList<string> KeysWithVms { get; } = ["after", "with", "apart-from", "prefer-with", "prefer-apart-from"];

    /// <summary>A text as a value, in quotes unless it is one word.</summary>
    public static string Scalar(string text) =>
        text is [_, ..] and not "null" && text.All(c => char.IsAsciiLetterOrDigit(c) || c == '-') ? text : HoconPrinter.Quoted(text);

    /// <summary>Texts as a list.</summary>
    public static string List(IEnumerable<string> items) => $"[ {string.Join(", ", items.Select(Scalar))} ]";

    /// <summary>Adds a witness.</summary>
    public static string AddWitness(string text, string name) => SetList(text, ["witnesses"], [.. ListAt(text, "witnesses"), name]);

    /// <summary>Adds a host.</summary>
    public static string AddHost(string text, string name, string memory, string? device, string? plug)
    {
        var fencing = plug is null ? "" : $"{{ device = {HoconPrinter.Quoted(device ?? "")}, plug = {HoconPrinter.Quoted(plug)} }}";
        var host = $"{name} {{ memory = {HoconPrinter.Quoted(memory)}, fencing = [{fencing}] }}";
        return HoconEditor.Add(ConfigVersionHeader.Without(text), ["cluster", "hosts"], host);
    }

    /// <summary>Removes a member. A VM that may run only on that host still lists it, so that validation refuses the result.</summary>
    public static string Remove(string text, string name)
    {
        text = HoconEditor.Remove(ConfigVersionHeader.Without(text), [["cluster", "hosts", name]]);
        if (ListAt(text, "witnesses") is var witnesses && witnesses.Remove(name)) text = SetList(text, ["witnesses"], witnesses);
        foreach (var (vm, hosts) in ListsOfVms(text, "hosts"))
            if (hosts.Remove(name) && hosts.Count > 0) text = SetList(text, ["vms", vm, "hosts"], hosts);
        return text;
    }

    /// <summary>Adds VMs, written as the keys of <c>cluster.vms</c>.</summary>
    public static string AddVms(string text, string vms) => HoconEditor.Add(ConfigVersionHeader.Without(text), ["cluster", "vms"], vms);

    /// <summary>Removes VMs, and their names from the rules of other VMs.</summary>
    public static string RemoveVms(string text, IReadOnlyCollection<string> names)
    {
        text = HoconEditor.Remove(ConfigVersionHeader.Without(text), [.. names.Select(name => new[] { "cluster", "vms", name })]);
        foreach (var key in KeysWithVms)
            foreach (var (vm, others) in ListsOfVms(text, key))
                if (others.RemoveAll(names.Contains) > 0) text = SetList(text, ["vms", vm, key], others);
        return text;
    }

    /// <summary>Sets a VM's key, such as <c>health.restarts</c>, to a HOCON value. Null restores the default.</summary>
    public static string SetVmKey(string text, string vm, string key, string? value) => Set(text, ["vms", vm, .. key.Split('.')], value);

    /// <summary>Sets a key below <c>cluster</c> to a HOCON value. Null restores the default.</summary>
    public static string SetKey(string text, string key, string? value) => Set(text, key.Split('.'), value);

    /// <summary>Replaces the entries of <c>cluster.ignored</c>.</summary>
    public static string SetIgnored(string text, IEnumerable<string> entries) =>
        SetList(text, ["ignored"], [.. entries.Distinct().Order(StringComparer.Ordinal)]);

    /// <summary>The first reason for which a text would be refused; null if there is none.</summary>
    /// <param name="text">The new text.</param>
    /// <param name="inForce">The text that it replaces.</param>
    public static string? WhyInvalid(string text, string? inForce = null) => WhyInvalid(ClusterConfigReader.Parse(text), inForce);

    /// <summary>The same for a text that has been read.</summary>
    public static string? WhyInvalid(ClusterConfigResult read, string? inForce)
    {
        var error = read.Errors.Concat(read.Doubts.FaultsOfChange(inForce)).FirstOrDefault();
        return error is null ? null : $"{error.Key}: found {error.Found}, expected {error.Expected}";
    }

    private static string Set(string text, string[] path, string? value) => value is null
        ? HoconEditor.Remove(ConfigVersionHeader.Without(text), [["cluster", .. path]])
        : HoconEditor.Set(ConfigVersionHeader.Without(text), ["cluster", .. path], value);

    private static string SetList(string text, string[] path, List<string> items) =>
        Set(text, path, items.Count == 0 ? null : List(items));

    private static List<string> ListAt(string text, string key) => Texts(Child(Cluster(text), key));

    private static List<(string Vm, List<string> Items)> ListsOfVms(string text, string key) =>
        [.. ((Child(Cluster(text), "vms") as HoconObject)?.Fields ?? []).Select(vm => (vm.Key, Texts(Child(vm.Value.Value, key))))];

    private static HoconValue? Cluster(string text) => Child(HoconDocument.Parse(text, "configuration").Whole(), "cluster");

    private static HoconValue? Child(HoconValue? parent, string key) => (parent as HoconObject)?.Fields.GetValueOrDefault(key)?.Value;

    private static List<string> Texts(HoconValue? list) =>
        [.. ((list as HoconList)?.Items ?? []).OfType<HoconScalar>().Select(s => s.Text)];
}
