using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Sites for the tests of placement and order. All VMs need 64 MiB, and both hosts have room for all.</summary>
internal static class Ruled
{
    /// <summary>A third host, for <see cref="WithThirdHost"/>.</summary>
    public static readonly MemberName C = new("twilight");

    /// <summary>The site at rest with all VMs on applejack, and these changes to them.</summary>
    public static Case Site(params (VmName Vm, Func<VmConfig, VmConfig> Change)[] changes) => Case.TheSite(b =>
    {
        b.Hosts[B] = b.Hosts[A] with { Fencing = b.Hosts[B].Fencing };
        foreach (var (name, vm) in b.Vms.ToList()) b.Vms[name] = vm with { MemoryMb = 64 };
        foreach (var (vm, change) in changes) b.Vms[vm] = change(b.Vms[vm]);
    });

    /// <summary>Twilight has joined, and is the last choice of each VM that may move.</summary>
    public static Case WithThirdHost(this Case c)
    {
        c.With(s => s with
        {
            Config = s.Config with
            {
                Hosts = s.Config.Hosts.Add(C, s.Config.Hosts[A]),
                Vms = s.Config.Vms.SetItems(s.Config.Vms.Where(vm => vm.Value.Failover)
                    .Select(vm => KeyValuePair.Create(vm.Key, vm.Value with { Hosts = vm.Value.Hosts.Add(C) }))),
            },
        });
        return c.And(new AgentStarted(C, RunOf(C), "1"), Joins(C), Admits(C)).Sees(C, Verdict.Alive);
    }

    /// <summary>A host has this much memory for VMs.</summary>
    public static Case WithMemory(this Case c, MemberName host, long memory) => c.With(s =>
        s with { Config = s.Config with { Hosts = s.Config.Hosts.SetItem(host, s.Config.Hosts[host] with { MemoryMb = memory }) } });

    /// <summary>The VM has been released, and runs on this host now.</summary>
    public static Case Moved(this Case c, VmName vm, MemberName host) =>
        c.Released(vm).Runs(vm, host, c.State.LastEpoch.Number + 1).As(c.View.Self);

    /// <summary>These VMs have no host.</summary>
    public static Case Released(this Case c, params VmName[] vms) =>
        c.And([.. vms.Select(vm => new VmReleased(vm, c.State.Vm(vm).Epoch, false))]);

    /// <summary>The host is proven off.</summary>
    public static Case Lost(this Case c, MemberName host) => c.With(s => s.With(host, h => h with { Over = h.Joined }));

    /// <summary>The VM is being migrated live from its host to this one.</summary>
    public static Case Migrating(this Case c, VmName vm, MemberName target) => c.And(
        new VmOperationBegan(vm, c.State.Vm(vm).Owner!.Host, I(1), new(OperationKind.Migration, "ann", ""))
        {
            Migration = new(target, I(1)) { IsOurs = true },
        });

    /// <summary>Where placement puts the VM.</summary>
    public static Placed Place(this Case c, VmName vm) => c.Plan().Placed.Single(placed => placed.Vm == vm);

    /// <summary>The whole placement, with all eligible hosts usable.</summary>
    public static Plan Plan(this Case c) => PlanBuilder.Build(c.State, c.State.Config.Hosts.Keys.Where(h => c.State.Host(h).IsFit).ToHashSet());

    /// <summary>The VMs whose move the decision orders.</summary>
    public static string Moves(this Told told) =>
        string.Join(", ", told.Findings.Next?.Events.OfType<VmMoveOrdered>().Select(move => $"{move.Vm} to {move.Target}") ?? []);
}
