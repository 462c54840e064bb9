using ActorHa.Cli.Views;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Doctor;

/// <summary>Names the copies that were kept after failovers, which Proxmox VE does not list. They are no finding.</summary>
internal static class KeptCopyNotes
{
    public static IEnumerable<string> Of(StatusDto status, DateTimeOffset now) =>
        from vm in status.Vms
        from copy in vm.Replication?.Kept ?? []
        let age = now - KeptCopy.TimeOf(copy.Name)
        let failover = age > TimeSpan.Zero ? $"a failover {ShortDuration.Of(age.Value)} ago" : "a failover"
        select $"Note: {copy.Host} keeps {Commands.ReplicaCommands.SizeOf(copy)} with the unsent writes of {vm.Name} from {failover}. "
            + $"To free that room: actorha replica discard {vm.Name} {copy.Name}";
}
