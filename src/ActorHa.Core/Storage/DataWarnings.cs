namespace ActorHa.Core;

/// <summary>Every member names the VMs whose data is at risk, or keeps them from failing over.</summary>
internal static class DataWarnings
{
    /// <summary>Raises the alarms.</summary>
    public static Decision? Warn(ClusterState real, View v, Refusals no)
    {
        var s = Trial.Of(real);
        foreach (var vm in s.Derived.WithCopies)
        {
            if (s.PhaseOf(vm) != VmPhase.Active) continue;
            var host = s.Vm(vm).Owner!.Host;
            if (NewestData.OfCopies(s, vm, host) is { IsYes: false } own && IsLasting(own))
                no.Alarm(AlarmKind.VmDisks, vm.Value, $"{vm} runs on {host}, but could not be started there again: {own.Reason}");
            else if (WhyNoFailover(s, vm, host) is { } why)
                no.Alarm(AlarmKind.FailoverWouldFail, vm.Value, $"{vm} could not fail over from {host}: {why}");

            // Any other "unknown" of the host that runs the guest ends with its next look.
            bool IsLasting(NewestData data) => data.IsThere == false || DrbdCopies.HasDiverged(s, vm, host);
        }
        foreach (var vm in Suspended(v))
            no.Alarm(
                AlarmKind.VmDisks,
                vm.Value,
                $"DRBD has suspended the writes of {vm} on {v.Self} until the link is back, or ActorHa's handler may go on");
        return null;
    }

    /// <summary>The VMs on this host whose writes DRBD holds back.</summary>
    public static IEnumerable<VmName> Suspended(View v)
    {
        foreach (var (vm, facts) in v.Storage)
        {
            if (!facts.Replicas.Any(copy => copy.IsSuspended)) continue;
            if (v.Vms.GetValueOrDefault(vm)?.Condition == VmCondition.Running) yield return vm;
        }
    }

    /// <summary>That no other host is left has an alarm of its own.</summary>
    private static string? WhyNoFailover(ClusterState s, VmName vm, MemberName host)
    {
        if (!s.MayMove(vm)) return null;
        string? why = null;
        foreach (var (other, state) in s.Derived.Others(host))
        {
            if (!state.IsLiving || !s.Config.Vms[vm].MayRunOn(other)) continue;
            var data = NewestData.OfCopies(s, vm, other, isAlone: true);
            if (data.IsYes) return null;
            why ??= data.Reason;
        }
        return why;
    }
}
