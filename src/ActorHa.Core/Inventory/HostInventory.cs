using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>What a host has besides the VMs that it owns. A host that has recorded no inventory has nothing else.</summary>
/// <param name="Incarnation">The boot that it is about. Nothing of it runs once that boot is over.</param>
public sealed record HostInventory(Incarnation Incarnation)
{
    /// <summary>The guests that the cluster does not manage, by <see cref="HostGuest.Key"/>.</summary>
    public ImmutableSortedDictionary<string, HostGuest> Guests { get; init; } =
        ImmutableSortedDictionary.Create<string, HostGuest>(StringComparer.Ordinal);

    /// <summary>Managed VMs of which operators have started a process there during maintenance.</summary>
    public ImmutableSortedSet<VmName> Processes { get; init; } = [];

    /// <summary>For messages: "web (105), build", the unmanaged guests that run on a host; empty if none does.</summary>
    public static string RunningUnmanaged(ClusterState s, MemberName host) =>
        PlainText.Short(string.Join(", ", Unmanaged(s, host).Where(guest => guest.IsRunning)));

    /// <summary>The same as a suffix for an entry's explanation.</summary>
    internal static string Note(ClusterState s, MemberName host) =>
        RunningUnmanaged(s, host) is [_, ..] guests ? $"; {host} runs guests that ActorHa does not manage or move: {guests}" : "";

    /// <summary>The unmanaged guests of a host, as it last reported them.</summary>
    public static IEnumerable<HostGuest> Unmanaged(ClusterState s, MemberName host)
    {
        if (s.Host(host).Inventory is not { } inventory) return [];
        var guests = inventory.Guests.Values;
        return s.IsOver(host, inventory.Incarnation) ? guests.Select(guest => guest with { IsRunning = false }) : guests;
    }
}

/// <summary>A host's inventory has changed. The first change of a boot replaces what earlier boots reported.</summary>
/// <param name="Host">The host.</param>
/// <param name="Incarnation">Its boot.</param>
/// <param name="Changed">Unmanaged guests that are new or different.</param>
/// <param name="Removed">Keys of those that are gone, or managed now.</param>
[Since("0.4.0")]
public sealed record InventoryChanged(
    MemberName Host, Incarnation Incarnation, ImmutableArray<HostGuest> Changed, ImmutableArray<string> Removed) : Event
{
    /// <summary>See <see cref="HostInventory.Processes"/>: all of them.</summary>
    public ImmutableSortedSet<VmName> Processes { get; init; } = [];

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        if (s.Host(Host).Joined != Incarnation) return s;
        var known = s.Host(Host).Inventory is { } last && last.Incarnation == Incarnation ? last : new(Incarnation);
        var guests = known.Guests.RemoveRange(Removed).SetItems(Changed.Select(guest => KeyValuePair.Create(guest.Key, guest)));
        var next = s.With(Host, h => h with { Inventory = known with { Guests = guests, Processes = Processes } });
        // Memory that was saved before is older than what such a process writes.
        foreach (var vm in Processes.Except(known.Processes)
            .Where(s.Vms.ContainsKey)) next = next.With(vm, v => v with { SavedOn = null, RanByHand = true });
        return next;
    }
}
