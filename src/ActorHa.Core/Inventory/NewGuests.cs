namespace ActorHa.Core;

/// <summary>What becomes of a guest that the configuration does not name.</summary>
public enum NewGuestPolicy
{
    /// <summary>It is named as unprotected.</summary>
    Warn,

    /// <summary>It is added to the configuration.</summary>
    Protect,

    /// <summary>It is meant to be unprotected.</summary>
    Ignore,
}

/// <summary>The guests that the cluster does not manage: which of them are meant to be so, and which are to be added.</summary>
public static class NewGuests
{
    /// <summary>A guest's entry in <c>cluster.ignored</c>. With its identity, so that the next guest under its ID is not ignored.</summary>
    public static string IgnoreEntry(HostGuest guest) => guest.Identity.Length == 0 ? guest.Key : $"{guest.Key}/{guest.Identity}";

    /// <summary>Whether an unmanaged guest is meant to be unprotected.</summary>
    public static bool IsIgnored(ClusterConfig config, HostGuest guest)
    {
        if (guest.IsTagged) return false;
        if (config.Policies.NewGuests == NewGuestPolicy.Ignore) return true;
        return config.Ignored.Contains(guest.Key) || config.Ignored.Contains(IgnoreEntry(guest));
    }

    /// <summary>A host's guests that are neither managed nor ignored.</summary>
    public static IEnumerable<HostGuest> Unprotected(ClusterState s, MemberName host) =>
        HostInventory.Unmanaged(s, host).Where(guest => !IsIgnored(s.Config, guest));

    /// <summary>Whether an unmanaged guest is to be added without a command. Nobody knows how to start a bare QEMU process again.</summary>
    public static bool IsToAdd(ClusterConfig config, HostGuest guest)
    {
        if (!DriverCapabilities.Of(guest.Driver).HasOtherStarters || IsIgnored(config, guest)) return false;
        // A copy would be started again and again, with the addresses of its original.
        if (guest.CopyOf is not null) return false;
        return guest.IsTagged || config.Policies.NewGuests == NewGuestPolicy.Protect;
    }

    /// <summary>What in a guest's state keeps it from being added; null = nothing.</summary>
    public static string? WhyNotAdd(HostGuest guest) =>
        guest.HasSavedMemory ? "it is hibernated, and would lose its saved memory: start it first" : null;

    /// <summary>
    /// The same for a guest of a host's inventory. Adding it keeps that host's definition and removes the others, and nothing shows which
    /// of two is the newer: a migration leaves one behind, and a snapshot then changes only the other.
    /// </summary>
    public static string? WhyNotAdd(ClusterState s, MemberName host, HostGuest guest)
    {
        var differences =
            from other in s.Config.Hosts.Keys
            where other != host && DriverCapabilities.Of(guest.Driver).DefinesOnOneHost
            from there in HostInventory.Unmanaged(s, other)
            where AreOneGuest(guest, there) && !there.Disks.Equals(guest.Disks)
            select $"its definition on {host} has {DisksOf(guest)}, but that on {other} has {DisksOf(there)}: "
                + "remove the outdated one with virsh undefine";
        return WhyNotAdd(guest) ?? differences.FirstOrDefault();

        static string DisksOf(HostGuest one) => one.Disks.IsEmpty ? "no disk" : $"{one.Disks}";
    }

    /// <summary>
    /// What keeps added VMs stopped. One may have been started since it was last seen, so all hosts search for it, and a copy that they
    /// find is adopted and wanted. In observe mode, <c>protect</c> does the same.
    /// </summary>
    internal static Event[] KeepStopped(VmName vm, string person) =>
        [new VmWanted(vm, false, person), new VmSearchBegan(vm, AfterMaintenance: true)];

    /// <summary>The VMs that a configuration adds, and whose guests are stopped. One may be an old copy that must stay off.</summary>
    internal static List<VmName> StoppedAmong(ClusterState s, View v, ApplyConfig c)
    {
        if (s.IsObserving) return [];
        var guests = s.Config.Hosts.Keys.SelectMany(host => HostInventory.Unmanaged(s, host)).ToList();
        return [.. c.Config.Vms.Keys.Where(vm => !s.Vms.ContainsKey(vm) && (c.KeepStopped.Contains(vm) || IsStopped(vm)))];

        bool IsStopped(VmName vm)
        {
            var config = c.Config.Vms[vm];
            if (!config.HasOtherStarters) return false;
            var (id, disks) = (config.Capabilities.IsDefinedInJournal ? vm.Value : config.Definition, v.DisksOf(vm, config));
            var own = guests.FindAll(guest => guest.Driver == config.Driver && (guest.Id == id || guest.Disks.Names.Any(disks.Has)));
            return own.Count > 0 && !own.Exists(guest => guest.IsRunning);
        }
    }

    /// <summary>A guest may have been renamed on one host, and two guests may have the same name.</summary>
    private static bool AreOneGuest(HostGuest a, HostGuest b) =>
        a.Identity.Length > 0 && b.Identity.Length > 0 ? (a.Driver, a.Identity) == (b.Driver, b.Identity) : a.Key == b.Key;
}
