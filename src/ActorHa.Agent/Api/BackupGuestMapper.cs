using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Api;

/// <summary>Converts between the cluster's state and the guests in a backup.</summary>
public static class BackupGuestMapper
{
    /// <summary>The guest states that a backup keeps.</summary>
    public static List<SavedGuestDto> Of(ClusterState s) =>
    [
        .. s.Config.Vms.Keys.Select(vm => new SavedGuestDto
        {
            Name = vm.Value,
            Running = s.IsObserving ? ModeCommands.IsToRun(s, vm) : s.Vm(vm).Wanted,
            Host = $"{GiveBackRules.HomeOf(s, vm)}",
            SharedDisks = s.Config.Hosts.Keys.All(host => NewestData.HoldsWithoutJournal(s, vm, host)),
            Autostart = s.Vm(vm).Origin?.Autostart == true,
            Domain = s.Vm(vm).Origin?.Name,
        }),
    ];

    /// <summary>The event that a rebuilt cluster records. A guest that is found running is adopted in any case.</summary>
    public static VmRestoredFromBackup Restore(SavedGuestDto guest) => new(
        new VmName(guest.Name),
        Starts: guest.Running && guest.SharedDisks,
        guest.Domain is { } domain ? new VmOrigin(new MemberName(guest.Host), domain, guest.Autostart) : null);
}
