using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.Simulation;

/// <summary>Sites that take a checkpoint every few entries, so that members miss some, and start from one amid all other faults.</summary>
internal static class CheckpointFaults
{
    private const string Class = "checkpoint";

    public static readonly ImmutableArray<FaultKind> All =
    [
        Script.Kind("a history database fails", Class, s =>
        {
            var history = s.Pick(s.World.Hosts).Copy;
            history.Fails = true;
            s.AtTheEnd(() => history.Fails = false);
            FillTheJournal(s);
        }),
        Script.Kind("a member misses checkpoints", Class, s =>
        {
            var kind = Catalogue.Of(s.Pick("isolated", "agent down"));
            if (kind.Start(s.World, s.Fault) is { } end) s.AtTheEnd(end);
            FillTheJournal(s);
        }),
    ];

    /// <summary>One site in three takes checkpoints.</summary>
    public static Plan Add(Plan plan, Random own)
    {
        if (own.Next(3) > 0) return plan;
        var faults = All.Where(_ => own.Next(2) == 0).Select(kind => new Fault(
            own.NextDouble() * 100, kind.Name, own.Next(plan.Variant.Size.Members), 40 + own.Next(30), own.Next(1 << 20)));
        return plan with
        {
            Variant = plan.Variant with { CheckpointEvery = 4 + own.Next(8) },
            Faults = [.. plan.Faults.Concat(faults).OrderBy(f => f.At)],
        };
    }

    /// <summary>Writes entries that concern no guest.</summary>
    private static void FillTheJournal(Script s)
    {
        for (var second = 1; second < 40; second++)
        {
            var user = new DashboardUser("viewer", Role: default, Hash: $"hash {second}");
            s.After(second, () => s.Pick(s.World.Hosts).Command(new SetDashboardUser(user.Name, user, Script.Operator)));
        }
    }
}
