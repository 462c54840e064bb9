using ActorHa.Configuration;
using ActorHa.Hocon;

namespace ActorHa.Cli.Setup;

/// <summary>Adds a member to the text of the cluster's configuration, or takes one out. Comments are lost.</summary>
internal static class ConfigEdits
{
    /// <summary>With one more witness.</summary>
    public static string AddWitness(string text, string name) => Edit(text, cluster =>
    {
        var witnesses = cluster.Fields.GetValueOrDefault("witnesses")?.Value as HoconList ?? new HoconList(cluster.Origin, []);
        Set(cluster, "witnesses", witnesses with { Items = witnesses.Items.Add(new HoconScalar(cluster.Origin, name, Quoted: true)) });
    });

    /// <summary>With one more host.</summary>
    public static string AddHost(string text, string name, string memory, string? device, string? plug)
    {
        var fencing = plug is null ? "" : $"{{ device = {HoconPrinter.Quoted(device ?? "")}, plug = {HoconPrinter.Quoted(plug)} }}";
        return Edit($"{text}\ncluster.hosts.{name} {{ memory = {HoconPrinter.Quoted(memory)}, fencing = [{fencing}] }}\n", _ => { });
    }

    /// <summary>Without a member. A VM that may run only there keeps its name, so that the result is refused.</summary>
    public static string Remove(string text, string name) => Edit(text, cluster =>
    {
        Child(cluster, "hosts")?.Fields.Remove(name);
        if (cluster.Fields.GetValueOrDefault("witnesses")?.Value is HoconList witnesses)
            Set(cluster, "witnesses", Without(witnesses, name));
        foreach (var vm in (Child(cluster, "vms")?.Fields.Values.Select(field => field.Value) ?? []).OfType<HoconObject>())
            if (vm.Fields.GetValueOrDefault("hosts")?.Value is HoconList hosts && Without(hosts, name) is { Items.Length: > 0 } left)
                Set(vm, "hosts", left);
    });

    /// <summary>The first reason for which a text would be refused; null if there is none.</summary>
    public static string? WhyInvalid(string text) =>
        ClusterConfigReader.Parse(text) is var read && read.Errors.Concat(read.Doubts.Faults).FirstOrDefault() is { } error
            ? $"{error.Key}: found {error.Found}, expected {error.Expected}"
            : null;

    private static string Edit(string text, Action<HoconObject> change)
    {
        var root = HoconDocument.Parse(text, "configuration", HoconSources.None).Whole();
        change(Child(root, "cluster")!);
        return HoconPrinter.Print(root, "cluster");
    }

    private static HoconObject? Child(HoconObject parent, string key) => parent.Fields.GetValueOrDefault(key)?.Value as HoconObject;

    private static void Set(HoconObject parent, string key, HoconValue value) => parent.Fields[key] = new HoconField(value.Origin, value);

    private static HoconList Without(HoconList list, string name) =>
        list with { Items = list.Items.RemoveAll(item => item is HoconScalar scalar && scalar.Text == name) };
}
