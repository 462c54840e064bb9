using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>How VMs go back to their hypervisors: all with <c>actorha unprotect</c>, or some with a new configuration.</summary>
public static class GiveBackRules
{
    /// <summary>Keeps an entry well below the journal's limit.</summary>
    private const int MaxPerEntry = 100;

    /// <summary>The host that has a managed VM's definition: where it runs, last ran or was found, or else the first allowed one.</summary>
    public static MemberName? HomeOf(ClusterState s, VmName vm)
    {
        var state = s.Vm(vm);
        if (s.IsOwned(vm)) return state.Owner!.Host;
        var known = state.SavedOn ?? state.LastHost ?? state.Origin?.Host;
        return known is { } host && s.Config.Hosts.ContainsKey(host) ? host : Allowed(s, vm).FirstOrDefault();
    }

    /// <summary>Whether it is the cluster's no longer, so that its entry in <see cref="ClusterState.GivenBack"/> is in force.</summary>
    public static bool HasLeft(ClusterState s, VmName vm) => s.IsObserving || !s.Config.Vms.ContainsKey(vm);

    /// <summary>A host records how its hypervisor had the VMs, and which definitions it has written back.</summary>
    internal static Decision? RecordDefinitions(ClusterState s, View v, Refusals no)
    {
        if (!s.IsPresentBoot(v)) return null;
        List<VmOriginFound>? found = null;
        foreach (var (vm, told) in v.Described)
        {
            if (told.IsDefinedAgain && IsDue(s, vm, v.Self))
                return Decision.Record("give-back", $"{vm} is defined in the hypervisor of {v.Self} again", new VmDefinedAgain(vm, v.Self));
            if (told.Origin is not { } own || !s.Config.Vms.ContainsKey(vm)) continue;
            if (TwiceDefinedVms.NextOrigin(s, vm, own) is not { } origin) continue;
            if ((found ??= []).Count < MaxPerEntry) found.Add(new(vm, origin));
        }
        if (found is null) return null;
        var names = found.Select(e => e.Origin.Autostart ? $"{e.Vm} (with autostart)" : $"{e.Vm}");
        return Decision.Record("origin", $"{v.Self} had the definition of {string.Join(", ", names)}", found);
    }

    /// <summary>Why a configuration cannot release these VMs; null = it can.</summary>
    internal static string? WhyNotRelease(ClusterState s, View v, ApplyConfig c)
    {
        foreach (var vm in c.Release)
        {
            if (!s.Config.Vms.ContainsKey(vm)) return $"there is no VM {vm} to release";
            if (c.Config.Vms.ContainsKey(vm)) return $"{vm} is to be released, but the file still has it";
            if (s.IsObserving) continue;
            if (s.IsStopped) return $"{ClusterStop.Reason}: first run actorha cluster start";
            if (s.Maintenance is { } maintenance) return maintenance.Refusal;
            if ((WhyBusy(s, vm) ?? WhyUnsure(s, v, vm)) is { } why) return why;
        }
        return null;
    }

    /// <summary>What is recorded before a configuration that removes VMs, or a host that is still to define one.</summary>
    internal static IEnumerable<Event> Before(ClusterState s, View v, ApplyConfig c)
    {
        foreach (var vm in s.Config.Vms.Keys.Union(s.GivenBack.Keys))
        {
            var isDropped = s.Config.Vms.ContainsKey(vm) && !c.Config.Vms.ContainsKey(vm);
            // Observe mode stops nothing, so a process that ActorHa has started earlier goes on.
            var isReleased = c.Release.Contains(vm) || (isDropped && s.IsObserving && s.Vm(vm).Epoch != Epoch.None);
            var isRemoved = isDropped && !s.IsObserving && NeedsAHost(s, vm);
            var given = HasLeft(s, vm) ? s.GivenBack.GetValueOrDefault(vm) : null;
            var losesHost = given is { Definition: not null } && !c.Config.Hosts.ContainsKey(given.Host);
            if (!isReleased && !isRemoved && !losesHost) continue;
            if ((losesHost ? null : given?.Host) is not { } host) host = Keeper(s, v, vm, c.Config);
            yield return new VmGivenBack(vm, host) { IsReleased = isReleased, RestoresAutostart = isReleased };
        }
        foreach (var released in c.Release.Distinct().GroupBy(vm => RunsOn(s, vm)))
            if (released.Key is { } host && Unmanaged(s, v, host, released) is { Changed.IsEmpty: false } listed) yield return listed;
    }

    /// <summary>What is recorded before protection ends.</summary>
    internal static IEnumerable<Event> All(ClusterState s, View v) => s.Config.Vms.Keys.Where(vm => NeedsAHost(s, vm))
        .Select(vm => new VmGivenBack(vm, Keeper(s, v, vm, s.Config)) { RestoresAutostart = true });

    /// <summary>For an entry's explanation.</summary>
    internal static string Note(ClusterState s, VmName vm) =>
        RunsOn(s, vm) is { } host ? $"; {vm} is released, and keeps running on {host}" : $"; {vm} is released";

    /// <summary>Whether this host has yet to say that it has defined a VM that was given back.</summary>
    public static bool IsDue(ClusterState s, VmName vm, MemberName host) =>
        HasLeft(s, vm) && s.GivenBack.GetValueOrDefault(vm) is { Definition: not null } given && given.Host == host;

    /// <summary>Whether a process carries an epoch from before the VM was released.</summary>
    internal static bool WasReleased(ClusterState s, VmName vm, Epoch epoch) =>
        s.GivenBack.GetValueOrDefault(vm)?.Release is { } release && epoch.Number <= release.Epoch.Number;

    /// <summary>The same for a VM that is added. Its hypervisor knows the guest also if it was released under another name.</summary>
    internal static bool IsComingBack(ClusterState s, VmName vm, Epoch epoch)
    {
        if (WasReleased(s, vm, epoch)) return true;
        if (s.Config.Vms.GetValueOrDefault(vm)?.HasOtherStarters != true) return false;
        return s.GivenBack.Keys.Any(other => WasReleased(s, other, epoch)) && s.Vms.Values.All(other => other.Epoch != epoch);
    }

    /// <summary>Released VMs that this host leaves running when it kills all its VMs, as it does any unmanaged guest.</summary>
    internal static ImmutableSortedSet<VmName> Spared(ClusterState s, View v)
    {
        return [.. s.GivenBack.Where(vm => !s.Vms.ContainsKey(vm.Key) && IsSpared(vm.Value.Release)).Select(vm => vm.Key)];

        // A boot that had ended or was replaced before the release may still have a copy of a VM that has failed over.
        bool IsSpared(VmRelease? release) =>
            release is not null && (v.Replaced ? release.Living.Contains(v.Boot) : !release.Ended.Contains(v.Boot));
    }

    /// <summary>What the cluster is doing to a VM, and must finish before it gives it back; null = nothing.</summary>
    internal static string? WhyBusy(ClusterState s, VmName vm)
    {
        if (s.OperationOf(vm) is { IsMigration: true } migration) return $"{vm} is in {migration}: wait until that is over";
        if (s.HasStray(vm)) return $"a second process of {vm} is being stopped: wait until that is over";
        if (!s.IsOwned(vm)) return null;
        if (s.Vm(vm).MoveTo is { } target) return $"{vm} is being moved to {target}: wait until that is over";
        if (s.Vm(vm).Stop is not null || !s.Config.Vms.ContainsKey(vm)) return $"{vm} is being stopped: wait until that is over";
        return s.PhaseOf(vm) == VmPhase.Starting ? $"{vm} is being started: wait until it runs, or run actorha vm stop {vm}" : null;
    }

    private static string? WhyUnsure(ClusterState s, View v, VmName vm)
    {
        var state = s.Vm(vm);
        if (s.OperationOf(vm) is { } operation) return $"{vm} is in {operation}: wait until that is over";
        if (state.Outside is { } outside) return $"{vm} {outside.Explain(vm)}";
        if (state.Search is not null) return $"the hosts are searching for {vm}: wait until that is over";
        if ((HostReports.Awaited(s) ?? HostReports.Unlooked(s, vm)) is { } host)
            return $"{host} has not said whether it runs {vm}: wait until it has, or is proven off";
        if (s.IsOwned(vm) && !IsHeard(v, state.Owner!.Host))
            return $"{state.Owner.Host} has {vm}, and sends no heartbeats: wait until it does, or {vm} has failed over";
        return null;
    }

    /// <summary>An entry from an earlier time must be replaced, even if the VM has another driver now.</summary>
    private static bool NeedsAHost(ClusterState s, VmName vm) =>
        s.Config.Vms[vm].Capabilities.DefinesOnOneHost || s.GivenBack.ContainsKey(vm);

    /// <summary>A host that is down may never come back, so a VM that does not run goes to one that is up.</summary>
    private static MemberName Keeper(ClusterState s, View v, VmName vm, ClusterConfig next)
    {
        List<MemberName> hosts = [.. Allowed(s, vm).Prepend(HomeOf(s, vm)).OfType<MemberName>().Concat(next.Hosts.Keys)];
        hosts.RemoveAll(host => !next.Hosts.ContainsKey(host));
        if (RunsOn(s, vm) is { } running && hosts.Contains(running)) return running;
        return hosts.Where(host => s.Host(host).IsLiving && IsHeard(v, host)).Concat(hosts).DefaultIfEmpty(v.Self).First();
    }

    private static IEnumerable<MemberName?> Allowed(ClusterState s, VmName vm) =>
        s.Config.Hosts.Keys.Where(host => s.Config.Vms.GetValueOrDefault(vm)?.MayRunOn(host) != false).Cast<MemberName?>();

    private static MemberName? RunsOn(ClusterState s, VmName vm) =>
        s.Config.Hosts.Keys.Where(host => Presence.IsReported(s, vm, host)).Cast<MemberName?>().FirstOrDefault()
        ?? (s.PhaseOf(vm) == VmPhase.Active ? s.Vm(vm).Owner!.Host : null);

    private static bool IsHeard(View v, MemberName host) => host == v.Self || v.Peer(host).IsHeard;

    /// <summary>Keeps other VMs off the disks of released ones until their host has listed its guests again.</summary>
    private static InventoryChanged Unmanaged(ClusterState s, View v, MemberName host, IEnumerable<VmName> vms)
    {
        var guests = vms.Select(vm => new HostGuest(s.Config.Vms[vm].Driver, vm.Value, vm.Value)
        {
            IsRunning = true,
            MemoryMb = s.Config.Vms[vm].MemoryMb,
            Disks = v.DisksOf(vm, s.Config.Vms[vm]).Union(s.Vm(vm).Writes),
            DiskIds = s.Vm(vm).Storage is null ? null : new(VmStorage.IdentitiesOf(s.Vm(vm)).Select(disk => disk.Id)),
        });
        var h = s.Host(host);
        return new(host, h.Joined, [.. guests.Where(guest => !guest.Disks.IsEmpty)], [])
        {
            Processes = h.Inventory is { } known && known.Incarnation == h.Joined ? known.Processes : [],
        };
    }
}
