using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>Sites with a second link. On those, the cuts of <see cref="NetworkFaults"/> are cuts of the main link.</summary>
internal static class LinkFaults
{
    public static readonly ImmutableArray<FaultKind> All = [Unplugged(LinkConfig.Main), Unplugged(Network.Second), IsolationFaults.Kind];

    /// <summary>
    /// A fifth of the sites have one. Each loses a cable or two, for seconds or for minutes. On half of the larger ones the link misses
    /// the last host, and the switch restarts.
    /// </summary>
    public static Plan Add(Plan plan, Random own)
    {
        if (own.Next(5) > 0) return plan;
        var size = plan.Variant.Size;
        var faults = Enumerable.Range(0, 1 + own.Next(2)).Select(number => new Fault(
            own.NextDouble() * 60, All[own.Next(number + 1)].Name, own.Next(size.Members), own.Next(4) == 0 ? 5 : own.Next(20, 150), 0));
        var isPartial = size.Count > 2 && own.Next(2) == 0;
        if (isPartial) faults = faults.Take(own.Next(2)).Append(NetworkFaults.DrawRestart(own, 120));
        var linked = own.Next(3) == 0 ? size.Members : size.Count;
        return plan with
        {
            Variant = plan.Variant with { OnSecondLink = isPartial ? size.Count - 1 : linked },
            Faults = [.. plan.Faults.Concat(faults).OrderBy(f => f.At)],
        };
    }

    private static FaultKind Unplugged(string link) => new($"{link} link unplugged", "network", 0, Whom.Member, (w, m, _) =>
    {
        w.Network.Unplug(m, link);
        return () => w.Network.Unplug(m, link, cut: false);
    });
}
