using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>People who share a hypervisor with the cluster, and VMs that come and go between the two.</summary>
internal static class PeopleFaults
{
    private const string Name = "people";
    private const string BroughtBack = "taken out and brought back";
    private const string Released = "released and added again";

    /// <summary>Drawn from dice of its own: other seeds stay what they were.</summary>
    public static readonly ImmutableArray<FaultKind> All =
        [new(BroughtBack, "operator", 0, Whom.Member, TakeOut), new(Released, "operator", 0, Whom.Member, Release)];

    /// <summary>One in two plans of sites where people start VMs, too.</summary>
    public static IEnumerable<Fault> Draw(Random own, double within)
    {
        if (own.Next(2) == 0)
            yield return new Fault(own.NextDouble() * within, BroughtBack, own.Next(3), own.NextDouble() * 20, own.Next(1 << 20));
        if (own.Next(2) == 0)
            yield return new Fault(own.NextDouble() * within, Released, own.Next(3), own.NextDouble() * 40, own.Next(1 << 20));
    }

    /// <summary>People run some of the VMs before the cluster has them.</summary>
    public static void StartSome(WorldModel w, Random own, int vms)
    {
        for (var i = 0; i < vms; i++)
            if (own.Next(2) == 0) People.Start(w, w.Hosts[own.Next(w.Hosts.Length)], new VmName($"vm{i}"));
    }

    /// <summary>A VM is given back as it runs, and is added again with the definition that it had.</summary>
    private static Action? Release(WorldModel w, SimMember m, Fault f)
    {
        var vm = VmFaults.Vm(w, f);
        if (vm.Value is null) return null;
        var s = w.Journal.State;
        var without = s.Config with { Vms = s.Config.Vms.Remove(vm) };
        m.Command(new ApplyConfig("text", $"released{f.Salt}", without, s.ConfigNumber, Name) { Release = [vm] });
        return () =>
        {
            var now = w.Journal.State;
            if (now.Config.Vms.ContainsKey(vm)) return;
            var with = now.Config with { Vms = now.Config.Vms.Add(vm, s.Config.Vms[vm]) };
            m.Command(new ApplyConfig("text", $"added{f.Salt}", with, now.ConfigNumber, Name));
        };
    }

    /// <summary>A configuration comes without a VM, people start that as soon as it is theirs, and another one brings it back.</summary>
    private static Action? TakeOut(WorldModel w, SimMember m, Fault f)
    {
        var vm = VmFaults.Vm(w, f);
        if (vm.Value is null) return null;
        var config = w.Journal.State.Config;
        // People start it through a hypervisor that they share. A replicated guest has one already.
        var its = SimReplication.Of(w, vm) is null ? config.Vms[vm] with { Driver = "libvirt" } : config.Vms[vm];
        m.Command(new ApplyConfig("text", $"without{f.Salt}", config with { Vms = config.Vms.Remove(vm) }, null, Name));
        var host = w.Hosts[f.Salt / 2 % w.Hosts.Length];
        for (var s = 1; s <= f.For; s++) w.Time.After(TimeSpan.FromSeconds(s), () => People.Start(w, host, vm));
        return () =>
        {
            var now = w.Journal.State.Config;
            m.Command(new ApplyConfig("text", $"with{f.Salt}", now with { Vms = now.Vms.SetItem(vm, its) }, null, Name));
        };
    }
}
