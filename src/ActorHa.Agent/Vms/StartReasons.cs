using ActorHa.Core;

namespace ActorHa.Agent.Vms;

/// <summary>Says why a VM is started, for the hypervisor's task log.</summary>
public static class StartReasons
{
    private const string Usual = "it is meant to run, and runs on no host";

    /// <summary>The newest cause since the VM last began to run.</summary>
    /// <param name="vm">The VM.</param>
    /// <param name="entries">The newest entries of the journal, oldest first.</param>
    public static string Of(VmName vm, IReadOnlyList<JournalEntry> entries)
    {
        var lastRun = entries.LastOrDefault(entry => entry.Events.Any(e => HostOfRun(vm, entry, e) is not null));
        var lastHost = lastRun?.Events.Select(e => HostOfRun(vm, lastRun, e)).First(host => host is not null);
        var causes = entries.Where(IsRecent).SelectMany(entry => entry.Events).Select(e => OfVm(vm, e) ?? OfSite(lastHost, e));
        return causes.LastOrDefault(cause => cause is not null) ?? Usual;

        bool IsRecent(JournalEntry entry) =>
            lastRun is null ? entries[^1].When - entry.When <= PastFailover.Window : entry.Index > lastRun.Index;
    }

    private static MemberName? HostOfRun(VmName vm, JournalEntry entry, Event e) => e switch
    {
        VmActive active when active.Vm == vm => entry.Who,
        VmAdopted adopted when adopted.Vm == vm => adopted.Host,
        VmHandedOver moved when moved.Vm == vm => moved.Host,
        _ => null,
    };

    private static string? OfVm(VmName vm, Event e) => e switch
    {
        VmWanted { Running: true } wanted when wanted.Vm == vm => $"{PlainText.Short(wanted.Operator)} has asked for it",
        VmMoveOrdered move when move.Vm == vm => $"a move to {move.Target}",
        GuestRestartOrdered restart when restart.Vm == vm => "restart, its guest or its storage had failed",
        VmFailed failed when failed.Vm == vm => "restart, its process had ended or had not started",
        _ => null,
    };

    private static string? OfSite(MemberName? lastHost, Event e) => e switch
    {
        HostFenced fenced when (lastHost ?? fenced.Host) == fenced.Host => $"failover, {fenced.Host} was proven off",
        HostJoined joined when (lastHost ?? joined.Host) == joined.Host => $"{joined.Host} has booted",
        ClusterRecovered recovered => $"the cluster was recovered on {recovered.Host}",
        ClusterStopEnded => "the cluster's stop has ended",
        _ => null,
    };
}
