using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>Proxmox VE's <c>startup</c> order, which becomes priorities and <c>after</c>.</summary>
internal sealed class ProxmoxStartup(ImportReport report)
{
    /// <summary>Every VM of a step names every VM of the step before it, so the file would grow with the square of this.</summary>
    private const int MaxAwaited = 16;

    private readonly SortedDictionary<int, List<(VmDraft Vm, Origin At)>> _steps = [];

    /// <summary>Reads one VM's <c>startup</c>.</summary>
    public void Read(string startup, Origin at, VmDraft vm)
    {
        var (first, others) = ImportedProxmoxGuest.Parts(startup);
        if (NumberParser.Whole(first.Length > 0 ? first : others.GetValueOrDefault("order")) is { } order)
        {
            if (!_steps.TryGetValue(order, out var those)) _steps[order] = those = [];
            those.Add((vm, at));
        }
        if (others.GetValueOrDefault("up") is { } up and not "0")
            report.LeftOut(at, $"up={up} of {vm.Name}: the next one waits until it runs and its probes answer, not for a fixed time");
    }

    /// <summary>Gives the VMs with the lowest order the highest priority. A VM without an order waits for no other.</summary>
    public void Apply()
    {
        const int first = 900;
        const int others = 100;
        var step = Math.Clamp((first - others) / Math.Max(1, _steps.Count), 0, 10);
        var (priority, remaining) = (first, _steps.Count);
        List<string> before = [];
        foreach (var (_, vms) in _steps)
        {
            foreach (var (vm, at) in vms)
            {
                vm.Priority = priority;
                Order(vm, at, before);
            }
            priority = Math.Max(others + 1, priority - step);
            if (--remaining > 0 && Awaited(vms) is [_, ..] awaited) before = awaited;
        }
    }

    private void Order(VmDraft vm, Origin at, List<string> before)
    {
        if (before.Count > MaxAwaited)
            report.LeftOut(at, $"{vm.Name} does not wait for the {before.Count} VMs before it: name those that it needs in after");
        else if (before.Count > 0)
        {
            vm.After.UnionWith(before);
            report.Changed(at, $"{vm.Name} starts after {string.Join(", ", before)}: on any host, and also in a failover");
        }
    }

    /// <summary>A VM that cannot fail over would delay the failover of all after it.</summary>
    private List<string> Awaited(List<(VmDraft Vm, Origin At)> vms)
    {
        foreach (var (vm, at) in vms.Where(each => !each.Vm.Placement.Failover))
            report.LeftOut(at, $"no VM waits for {vm.Name}, which is bound to one host: that would delay their failover");
        return [.. vms.Where(each => each.Vm.Placement.Failover).Select(each => each.Vm.Name)];
    }
}
