using ActorHa.Core;

namespace ActorHa.World;

/// <summary>The hosts that a VM has left because its guest failed there, or because it could not be started there.</summary>
internal sealed class FailedHosts(WorldModel world) : AuditPart(world)
{
    private readonly Dictionary<(VmName Vm, MemberName Host), BootId> _failedOn = [];

    /// <summary>Whether the VM has failed on the present boot of that host.</summary>
    public bool Contains(ClusterState s, VmName vm, MemberName host) =>
        _failedOn.TryGetValue((vm, host), out var boot) && s.Host(host).Boot == boot;

    internal override void OnEvent(ClusterState s, SimMember by, JournalEntry entry, Event e)
    {
        switch (e)
        {
            case VmReleased { GaveUp: true } left: _failedOn[(left.Vm, entry.Who)] = s.Host(entry.Who).Boot; break;
            case VmStopping stop when IsMoveOfFailedGuest(s, stop): _failedOn[(stop.Vm, entry.Who)] = s.Host(entry.Who).Boot; break;
            case VmAssigned taken: _failedOn.Remove((taken.Vm, taken.Host)); break;
            case VmAdopted adopted: _failedOn.Remove((adopted.Vm, adopted.Host)); break;
            case VmHandedOver handed: _failedOn.Remove((handed.Vm, handed.Host)); break;
            case VmWanted wanted when entry.Command is "vm start" or "use copy": Forget(wanted.Vm); break;
            case VmMoveOrdered move when entry.Command == "vm move": Forget(move.Vm); break;
            case JournalRestored or ConfigurationApplied or ClusterStopBegan or ProtectionBegan: _failedOn.Clear(); break;
        }
    }

    private static bool IsMoveOfFailedGuest(ClusterState s, VmStopping stop) =>
        s.Vm(stop.Vm).Health?.Restart is { IsMove: true, Cause: not FailureCause.Storage } restart && stop.Reason == restart.Reason;

    private void Forget(VmName vm)
    {
        foreach (var host in World.Hosts) _failedOn.Remove((vm, host.Name));
    }
}
