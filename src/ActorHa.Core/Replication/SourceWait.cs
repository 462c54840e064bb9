namespace ActorHa.Core;

/// <summary><c>wait-for-host</c>: a replicated VM gives its lost source time to come back with all writes.</summary>
internal static class SourceWait
{
    /// <summary>Whether the VM still waits.</summary>
    public static bool Lasts(ClusterState s, View v, VmName vm) =>
        s.Vm(vm) is { Replication: { } r, Wanted: true }
        && r.EndIn(s) is { At: not null, IsOrderly: false } end
        && r.ChosenIn(s) is null
        && r.CompleteIn(s) is null
        && v.SinceLearned(end.Index) < s.Config.Vms[vm].WaitForHost
        && MayBoot(s, v, r.Source);

    /// <summary>Whether the meter of a fenced host's plug could end a VM's wait for that host.</summary>
    public static bool NeedsReadingsOf(ClusterState s, MemberName host) =>
        HardwareRules.SmartPlugLevel(s.Config, host) is not null
        && s.Config.Vms.Any(vm => vm.Value.WaitForHost > TimeSpan.Zero && s.Vm(vm.Key).Replication?.Source == host && s.IsOwned(vm.Key));

    private static bool MayBoot(ClusterState s, View v, MemberName host)
    {
        var h = s.Host(host);
        var staysOff = h.SwitchedOff is not null && s.IsQuarantined(h);
        return !staysOff && !v.Peer(host).DrawsNoPower;
    }
}
