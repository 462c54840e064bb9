namespace ActorHa.Core;

/// <summary>Whether something on a host may write to a VM's disks, and why.</summary>
public enum PresenceReason
{
    /// <summary>No: nothing there can.</summary>
    None,

    /// <summary>Yes: the host owns the VM.</summary>
    Owner,

    /// <summary>Yes: it is the source or the target of the VM's migration.</summary>
    Migration,

    /// <summary>Yes: a process without permission is being stopped there.</summary>
    Stray,

    /// <summary>Yes: a search has found a process there.</summary>
    Copy,

    /// <summary>Yes: the host has reported a process that operators started, in maintenance or in observe mode.</summary>
    Reported,

    /// <summary>Unknown: the VM may have gone there, or was new, and the host has not said yet.</summary>
    Unanswered,

    /// <summary>Unknown: operators are free to start the VM there, and the host has reported no process so far.</summary>
    Unguarded,
}

/// <summary>
/// The one answer to "may this host have a process of the VM, or unwritten data of it?". It follows from the journal alone.
/// </summary>
public readonly record struct Presence(PresenceReason Reason)
{
    /// <summary>True = yes, false = no, null = unknown.</summary>
    public bool? IsThere => Reason switch
    {
        PresenceReason.None => false,
        PresenceReason.Unanswered or PresenceReason.Unguarded => null,
        _ => true,
    };

    /// <summary>The presence of a VM on a host.</summary>
    public static Presence Of(ClusterState s, VmName vm, MemberName host) => new(Known(s, vm, host) ?? Unknown(s, vm, host));

    /// <summary>The hosts on which the VM is known to be.</summary>
    public static IEnumerable<MemberName> Hosts(ClusterState s, VmName vm) =>
        s.Derived.Hosts.Select(h => h.Key).Where(host => Known(s, vm, host) is not null);

    /// <summary>The VMs that are known to be on this host.</summary>
    public static List<VmName> Vms(ClusterState s, MemberName host) => [.. s.Vms.Keys.Where(vm => Known(s, vm, host) is not null)];

    /// <summary>Whether the answer is anything but "no" for some host, or for a machine outside the cluster.</summary>
    public static bool IsAnywhere(ClusterState s, VmName vm) => IsAnywhere(s, vm, s.Vm(vm));

    /// <summary>The same for a VM whose state is at hand.</summary>
    internal static bool IsAnywhere(ClusterState s, VmName vm, VmState state)
    {
        if (state.Owner is { } owner && s.Owns(owner.Host, state)) return true;
        if (state is { Outside: not null } or { Search: not null } || s.OperationOf(state) is not null) return true;
        foreach (var (host, _) in s.EachHost())
            if (Known(s, vm, host) is not null) return true;
        return ArePeopleFree(s);
    }

    /// <summary>Whether the host has reported a process of the VM that is not an owner's, and that nobody is stopping.</summary>
    public static bool IsReported(ClusterState s, VmName vm, MemberName host)
    {
        var h = s.Host(host);
        if (h.Inventory is { } inventory && inventory.Processes.Contains(vm) && !s.IsOver(host, inventory.Incarnation)) return true;
        return s.IsObserving && h.IsLiving && ObservedHost.Of(s, host).Running.Contains(vm);
    }

    /// <summary>Whether the VM is known to run on this host, and nobody is stopping it for lack of permission.</summary>
    public static bool HasProcess(ClusterState s, VmName vm, MemberName host) => IsActiveOn(s, vm, host) || IsReported(s, vm, host);

    /// <summary>Whether the VM is recorded as running on this host, as its owner.</summary>
    public static bool IsActiveOn(ClusterState s, VmName vm, MemberName host) => s.Owns(host, vm) && s.Vm(vm).Active;

    /// <summary>For messages, after the host's name: "owns mail".</summary>
    public string Describe(VmName vm) => Reason switch
    {
        PresenceReason.Owner => $"owns {vm}",
        PresenceReason.Migration => $"takes part in the migration of {vm}",
        PresenceReason.Stray or PresenceReason.Copy or PresenceReason.Reported => $"has a process of {vm}",
        PresenceReason.None => $"has no process of {vm}",
        _ => $"has not said whether it runs {vm}",
    };

    private static PresenceReason? Known(ClusterState s, VmName vm, MemberName host)
    {
        var state = s.Vm(vm);
        if (s.Owns(host, state)) return PresenceReason.Owner;
        if (s.OperationOf(state)?.Involves(s, host) == true) return PresenceReason.Migration;
        if (state.Stray?.Host == host && s.HasStray(vm)) return PresenceReason.Stray;
        if (state.Search?.HasCopyOn(s, host) == true) return PresenceReason.Copy;
        return IsReported(s, vm, host) ? PresenceReason.Reported : null;
    }

    private static PresenceReason Unknown(ClusterState s, VmName vm, MemberName host)
    {
        var (state, h) = (s.Vm(vm), s.Host(host));
        if (!h.IsLiving) return PresenceReason.None;
        if (s.IsObserving) return ObservedHost.Of(s, host).ConfigNumber == 0 ? PresenceReason.Unanswered : PresenceReason.Unguarded;
        if (state.Search is { } search && (search.Awaits(host) || search.Postponed.Contains(host))) return PresenceReason.Unanswered;
        if (s.OperationOf(vm) is { IsMigrating: true, Migration: null }) return PresenceReason.Unanswered;
        if (!s.IsOwned(vm) && HostReports.IsToLook(s, h, vm)) return PresenceReason.Unanswered;
        return ArePeopleFree(s) ? PresenceReason.Unguarded : PresenceReason.None;
    }

    private static bool ArePeopleFree(ClusterState s) => s.IsObserving || s.Maintenance is not null;
}
