namespace ActorHa.Core;

/// <summary>Names and numbers are reused, so the journal knows a VM by what its hypervisor gave it at its creation.</summary>
internal static class IdentityRules
{
    /// <summary>Keeps an entry well below the journal's limit.</summary>
    private const int MaxPerEntry = 100;

    /// <summary>One host records which guest each VM is, and that it was destroyed. Every member raises the alarm.</summary>
    public static Decision? RecordIdentity(ClusterState s, View v, Refusals no)
    {
        foreach (var (vm, state) in s.Derived.Vms)
        {
            if (state.Destroyed is not { } why || !s.Config.Vms.ContainsKey(vm)) continue;
            // Its new driver may never report an identity.
            if (VmIdentity.Of(s, vm) is null && DescribeRules.IsMine(s, v, vm))
                return Decision.Record("identity", $"{vm} has a new definition since it was destroyed", new VmIdentified(vm, null));
            no.Alarm(AlarmKind.VmDestroyed, vm.Value, $"{vm} is not started: {why}. Restore it, or run actorha vm release {vm}");
        }
        List<VmIdentified>? identified = null;
        foreach (var described in s.Derived.Described(v))
        {
            var vm = described.Vm;
            if (Change(described) is not { } change || !DescribeRules.IsMine(s, v, vm)) continue;
            if (change is VmDestroyed destroyed) return Decision.Record("identity", $"{vm} was destroyed: {destroyed.Reason}", destroyed);
            if ((identified ??= []).Count < MaxPerEntry) identified.Add((VmIdentified)change);
        }
        if (identified is null) return null;
        return Decision.Record(
            "identity", string.Join(", ", identified.Select(e => $"{e.Vm} is the guest {e.Identity!.Value}")), identified);
    }

    private static Event? Change(in DescribedVm described)
    {
        var ((vm, told, state, config), known) = (described, described.Identity);
        if (told is { Identity: null, IsMissing: false }) return null;
        if (state.Destroyed is null && known == told.Identity) return null;
        if (told.Identity is { } found && (known is null || known == found))
            return new VmIdentified(vm, new(found, VmIdentity.DigestOf(config)));
        if (known is null) return null;
        var reason = told.IsMissing ? "its hypervisor no longer has it" : "another guest has its name or ID now, and is left alone";
        return state.Destroyed == reason ? null : new VmDestroyed(vm, reason);
    }
}
