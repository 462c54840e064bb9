using System.Globalization;

namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary>The option <c>next-id</c> of <c>datacenter.cfg</c> (pve-guest-common 6.0.16, <c>register_used_id</c>).</summary>
internal static class UsedIds
{
    /// <summary>Records a new guest's ID, unless an enforced option forbids it. Adjacent IDs are not joined to ranges.</summary>
    internal static void Register(StandInNode node, string id)
    {
        var line = Lines(node, "datacenter.cfg").LastOrDefault(each => each.StartsWith("next-id: ", StringComparison.Ordinal));
        var options = (line?["next-id: ".Length..].Split(',') ?? []).Select(part => part.Split('=')).ToDictionary(p => p[0], p => p[^1]);
        int Option(string name, int usual) => options.TryGetValue(name, out var value) ? Number(value) : usual;
        var (number, lower, upper) = (Number(id), Option("lower", 100), Option("upper", 1_000_000));
        var isEnforced = Option("enforce", 0) == 1;
        if (isEnforced && (number < lower || number >= upper)) throw new PveException($"guest ID {id} is outside the next-id range");

        const string Used = "virtual-guest/used-guest-ids";
        var ranges = Lines(node, Used).Select(range => range.Split('-'));
        var wasUsed = ranges.Any(ends => Number(ends[0]) <= number && number <= Number(ends[^1]));
        if (wasUsed && isEnforced && Option("unique", 0) == 1) throw new PveException($"guest ID {id} was used before");
        if (wasUsed) return;
        Directory.CreateDirectory(Path.Combine(node.Tree, "virtual-guest"));
        File.AppendAllLines(Path.Combine(node.Tree, Used), [id]);
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private static string[] Lines(StandInNode node, string name) =>
        Path.Combine(node.Tree, name) is var file && File.Exists(file) ? File.ReadAllLines(file) : [];
}
