using ActorHa.Core;

namespace ActorHa.Simulation;

/// <summary>Planned work on a guest that outlasts its <c>stop-grace</c>.</summary>
internal static class SlowGuestFaults
{
    /// <summary>The guest may shut down later, and the operator may force it.</summary>
    public static readonly FaultKind Kind = Script.Kind("a guest ignores its power button in planned work", "operator", s =>
    {
        foreach (var host in s.World.Hosts) s.Meanwhile(host.Machine.IgnoresButton, s.Vm);
        var stop = new WantVm(s.Vm, false, Script.Operator);
        var move = new MoveVm(s.Vm, null, Script.Operator);
        s.Pick<Action>(() => s.Command(stop), () => s.Command(move), () => s.Standby(s.Host))();
        if (s.OneIn(2)) s.After(s.UpTo(15), () => s.EndGuest());
        if (s.OneIn(3)) s.After(s.UpTo(15), () => s.Command(s.Pick<Command>(stop with { Force = true }, move with { Force = true })));
    });

    /// <summary>The fault is over before the others end.</summary>
    private const double Latest = 130;

    /// <summary>Seeds that end in 3 get it, up to 10 s before one of their faults.</summary>
    public static Plan Add(Plan plan, Random own)
    {
        if (plan.Seed % 10 != 3) return plan;
        var other = plan.Faults[own.Next(plan.Faults.Length)];
        var at = Math.Clamp(other.At - (own.NextDouble() * 10), 0, Latest);
        var slow = new Fault(at, Kind.Name, own.Next(plan.Variant.Size.Members), 5 + (own.NextDouble() * 30), own.Next(1 << 20));
        return plan with { Faults = [.. plan.Faults.Append(slow).OrderBy(fault => fault.At)] };
    }
}
