using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>
/// Sites with a member that declares the previous version, and is upgraded among the other faults. It runs today's rules, so this tests
/// what they do beside an older member, and not the older code.
/// </summary>
public static class UpgradeFaults
{
    /// <summary>The package is installed, and the agent is restarted in order.</summary>
    public static readonly FaultKind Kind = new("the older member is upgraded", "upgrade", 0, Whom.Member, (world, member, _) =>
    {
        member.InstalledVersion = Readers.Today;
        member.Machine.OnRunning(() =>
        {
            if (member.Mind is not { } older) return;
            member.Command(new AnnounceStop(TimeSpan.FromSeconds(20), Script.Operator));
            world.Time.After(TimeSpan.FromSeconds(0.5), () => member.Machine.OnRunning(() =>
            {
                if (member.Mind == older) member.CrashAgent(TimeSpan.FromSeconds(1));
            }));
        });
        return null;
    });

    /// <summary>The upgrade is over before the faults end.</summary>
    private const double Latest = 165;

    /// <summary>
    /// Seeds that end in 7 get it, within 20 s after one of their faults. Four hosts are left out, because their members come and go, and
    /// an older machine cannot come back to a journal that has become newer.
    /// </summary>
    internal static Plan Add(Plan plan, Random own)
    {
        if (plan.Seed % 10 != 7 || plan.Variant.Size == SiteSize.Four) return plan;
        var member = own.Next(plan.Variant.Size.Members);
        var at = Math.Min(Latest, plan.Faults[own.Next(plan.Faults.Length)].At + (own.NextDouble() * 20));
        return plan with
        {
            Variant = plan.Variant with { OlderMember = member },
            Faults = [.. plan.Faults.Append(new Fault(at, Kind.Name, member, 0, 0)).OrderBy(fault => fault.At)],
        };
    }
}
