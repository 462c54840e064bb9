using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>
/// The steps of directed stories. On their site, vm0 and vm2 run on applejack (A), and vm1 and vm3 on rainbowdash (B). vm3 does not
/// fail over.
/// </summary>
internal static class StorySteps
{
    public const string Person = "operator";

    public static readonly VmName Vm0 = new("vm0"), Vm1 = new("vm1"), Vm2 = new("vm2"), Vm3 = new("vm3"), Vm4 = new("vm4");

    public static readonly Variant Libvirt = Variant.Plain with { Operations = "libvirt" };

    /// <summary>vm0 is replicated.</summary>
    public static readonly Variant Zfs = Variant.Plain with { Operations = "proxmox", Storage = StorageKind.Zfs };

    public static SimMember A(WorldModel w) => w.Members[0];

    public static SimMember B(WorldModel w) => w.Members[1];

    public static void In(WorldModel w, double seconds, Action action) => w.Time.After(TimeSpan.FromSeconds(seconds), action);

    /// <summary>Does something as soon as a condition holds, if it does within a minute.</summary>
    public static void When(WorldModel w, Func<bool> condition, Action action, int tries = 6000) => In(w, 0.01, () =>
    {
        if (condition()) action();
        else if (tries > 0) When(w, condition, action, tries - 1);
    });

    /// <summary>The site, with other settings of one VM.</summary>
    public static Variant With(this Variant site, VmName vm, Func<VmConfig, VmConfig> change) =>
        site with { Change = site.Change + (config => config.Vms[vm] = change(config.Vms[vm])) };

    /// <summary>An operator adds a VM or changes it; null removes it.</summary>
    public static void Configure(WorldModel w, VmName vm, VmConfig? to)
    {
        var s = w.Journal.State;
        var vms = to is null ? s.Config.Vms.Remove(vm) : s.Config.Vms.SetItem(vm, to);
        w.Admin.Command(new ApplyConfig("text", $"after {s.Index}", s.Config with { Vms = vms }, null, Person));
    }

    public static VmConfig ConfigOf(WorldModel w, VmName vm) => w.Journal.State.Config.Vms[vm];

    /// <summary>An operator adds vm4, which is like vm0 but for its disk.</summary>
    public static void AddVm4(WorldModel w) => Configure(w, Vm4, ConfigOf(w, Vm0) with { Definition = "@disk4" });

    public static void Stop(WorldModel w, VmName vm) => w.Admin.Command(new WantVm(vm, false, Person));

    public static void Start(WorldModel w, VmName vm) => w.Admin.Command(new WantVm(vm, true, Person));

    /// <summary>The VM's process on that host is killed, if it has one.</summary>
    public static void Kill(SimMember host, VmName vm)
    {
        if (host.Hypervisor.ProcessOf(vm) is { } process) WorldModel.EndVm(host, process, byGuest: false);
    }

    public static void HoldAgentDown(SimMember member)
    {
        member.AgentHeldDown = true;
        member.KillAgent();
    }

    public static void StartAgent(SimMember member)
    {
        member.AgentHeldDown = false;
        member.StartAgent();
    }

    public static void BeginTask(WorldModel w, SimMember host, VmName vm, TaskScript task, double seconds) =>
        HypervisorTasks.Begin(w, host, vm, task, TimeSpan.FromSeconds(seconds));
}
