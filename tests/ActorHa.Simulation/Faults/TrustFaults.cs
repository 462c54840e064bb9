using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>Sites whose hosts sign, or begin to: forged entries, and rotations amid all other faults.</summary>
internal static class TrustFaults
{
    private const string Class = "trust";

    public static readonly ImmutableArray<FaultKind> All =
    [
        Script.Kind("an entry is forged", Class, s => Forgeries.Write(s.World, s.Pick(Forgeries.Kinds), s.Pick(s.World.Hosts).Name, s.Vm)),
        Script.Kind("the secrets are rotated", Class, s =>
        {
            if (!s.World.Rotates) return;
            s.Pick(s.World.Hosts).Command(new RotateSecrets(null, Script.Operator));
            if (s.OneIn(2)) s.After(s.UpTo(10), () => s.PowerOff(s.Pick(s.World.Hosts)));
        }),
    ];

    /// <summary>Half of the sites get some of these faults.</summary>
    public static Plan Add(Plan plan, Random own)
    {
        if (own.Next(2) > 0) return plan;
        var faults = Enumerable.Range(0, own.Next(4)).Select(_ => new Fault(
            own.NextDouble() * 120, All[own.Next(All.Length)].Name, own.Next(2), 10 + (own.NextDouble() * 30), own.Next(1 << 20)));
        return plan with
        {
            Variant = plan.Variant with
            {
                HostsSign = own.Next(4) > 0,
                Rotates = plan.Variant.Size == SiteSize.Two,
                WitnessFences = own.Next(4) > 0,
            },
            Faults = [.. plan.Faults.Concat(faults).OrderBy(f => f.At)],
        };
    }
}
