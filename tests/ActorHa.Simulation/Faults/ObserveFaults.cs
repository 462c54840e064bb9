using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>An operator gives all VMs back, so that the other faults meet a cluster in observe mode, and protects it again.</summary>
internal static class ObserveFaults
{
    public const string Name = "unprotect";

    /// <summary>Drawn from dice of its own: other seeds stay what they were.</summary>
    public static readonly ImmutableArray<FaultKind> All = [new(Name, "operator", 0, Whom.Member, Observe)];

    /// <summary>Half of them come before all other faults.</summary>
    public static Fault Draw(Random own, double within) =>
        new(own.Next(2) * own.NextDouble() * within, Name, own.Next(3), own.NextDouble() * within * 2, own.Next(1 << 20));

    /// <summary>Protects the cluster again. Of a VM that runs twice, people stop their copy first, as the refusal asks.</summary>
    public static void Protect(WorldModel w, SimMember at, string who)
    {
        foreach (var vm in w.Journal.State.Config.Vms.Keys.Where(vm => w.RunsOn(vm.Value).Length > 1))
        {
            var copies = w.Members.SelectMany(m => m.Machine.Processes.Where(p => p.Vm == vm).Select(p => (Host: m, Process: p)));
            var (host, copy) = copies.OrderBy(c => c.Process.Guest.IsExecuting).ThenBy(c => !c.Process.ByHand).First();
            WorldModel.EndVm(host, copy, byGuest: false);
        }
        at.Command(new Protect(w.Voters, who));
    }

    private static Action? Observe(WorldModel w, SimMember m, Fault f)
    {
        m.Command(new Unprotect("operator"));
        return () => m.Command(new Protect(w.Voters, "operator"));
    }
}
