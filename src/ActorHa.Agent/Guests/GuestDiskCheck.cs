using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Guests;

/// <summary>Looks at the disks of a guest before it is added, so that <c>actorha vm add</c> can say what would stop its failover.</summary>
/// <param name="self">This host.</param>
/// <param name="storage">The host's driver.</param>
/// <param name="timeout">After this time the guest is added without warnings, and the alarm says the same later.</param>
public sealed class GuestDiskCheck(MemberName self, IUsesStorage storage, TimeSpan timeout)
{
    /// <summary>This host's answer to a request for a guest's files, with its warnings. It may block.</summary>
    public GuestFilesDto AddWarnings(ClusterState s, string key, GuestFilesDto files)
    {
        if (DefinitionOf(s, key, files) is not var (guest, definition)) return files;
        try
        {
            // No VM can have this name, so this check blocks no check of a managed VM.
            var look = storage.LookAtDisksAsync(new(guest.Key), new(guest.Driver, definition), CancellationToken.None);
            var facts = look.WaitAsync(timeout).GetAwaiter().GetResult();
            List<string> warnings = [.. DiskWarnings.Of($"{guest}", self, facts, []).Select(found => $"{found.Problem}; {found.Fix}")];
            return warnings.Count == 0 ? files : files with { Warnings = warnings };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TimeoutException)
        {
            return files;
        }
    }

    /// <summary>A definition is taken from this host's files alone. Proxmox VE has those of the other nodes' guests here too.</summary>
    private static (HostGuest Guest, string Definition)? DefinitionOf(ClusterState s, string key, GuestFilesDto files)
    {
        var all = s.Config.Hosts.Keys.SelectMany(host => HostInventory.Unmanaged(s, host));
        if (all.FirstOrDefault(guest => NewGuests.IgnoreEntry(guest) == key) is not { } guest) return null;
        if (!DriverCapabilities.Of(guest.Driver).DefinesOnOneHost) return (guest, guest.Id);
        return files.Files.Values.FirstOrDefault() is { } definition ? (guest, definition) : null;
    }
}
