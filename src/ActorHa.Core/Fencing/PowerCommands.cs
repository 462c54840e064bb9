namespace ActorHa.Core;

/// <summary>Decides <c>actorha power off</c> and <c>power on</c>.</summary>
internal static class PowerCommands
{
    public static Decision PowerOff(ClusterState s, View v, PowerHost c)
    {
        var isOff = s.Host(c.Host) is { IsLiving: false, Joined.Number: > 0 } && !v.Peer(c.Host).IsHeard;
        if (isOff && AutomaticPowerOn.IsOwed(s, c.Host) && WhyNotOff(s, v, c.Host) is null)
            return Decision.Record("power off", $"{c.Operator} keeps {c.Host} off", new HostKeptOff(c.Host));
        if (isOff && s.Host(c.Host).PowerOn is { } waiting) return PowerRules.Drop(c.Host, waiting, $"{c.Operator} requested a power-off");
        if (isOff && s.Config.Hosts.ContainsKey(c.Host))
            return WhyNotOff(s, v, c.Host) is { } why ? Decision.Refused(why) : Decision.Already(OffAlready(v, c.Host));
        // A request that has lost its need stays open while its host is silent, and nobody carries it out but at an operator's order.
        var unneeded = s.Host(c.Host).Request is { } open && FenceNeeds.OfOpen(s, v, c.Host, open).WhyNot is not null ? open : null;
        var withoutIt = unneeded is null ? s : s.With(c.Host, h => h with { Request = null });
        if (RefuseOff(withoutIt, v, c.Host) is { } refusal) return refusal;
        var owned = Presence.Vms(s, c.Host).Where(vm => vm != c.Disposable).ToList();
        if (owned.Count > 0 && !c.Force)
            return Decision.Refused(
                $"{c.Host} owns {string.Join(", ", owned)}: move or stop them first, or force it (their unwritten data is lost)");
        if (!c.Force && (WhyNotForData(s, c.Host) ?? WhyNotForGuests(s, c.Host)) is { } guests) return Decision.Refused(guests);
        var request = unneeded?.Number ?? s.LastEpoch.Next();
        Event ordered = unneeded is null
            ? FenceBrake.Requested(s, c.Host, v.Self, FenceReason.Operator, c.Operator)
            : new FenceReasonChanged(request, c.Host, c.Operator);
        return Decision.Record(
            "power off",
            $"{c.Operator} powers {c.Host} off ({request}){HostInventory.Note(s, c.Host)}",
            ordered,
            new FenceSwitching(request, c.Host, v.Self, v.Run));
    }

    public static Decision PowerOn(ClusterState s, View v, PowerHost c)
    {
        var isOn = c.Host == v.Self || v.Peer(c.Host).Verdict == Verdict.Alive;
        if (isOn && s.Config.Hosts.ContainsKey(c.Host) && !s.Host(c.Host).IsClosed) return Decision.Already($"{c.Host} is alive");
        if (!v.MayFence(s)) return Decision.NotHere(PowerRules.NoDevices);
        if (PowerRules.WhyNot(s, v, c.Host) is { } why)
        {
            // A host that is proven off waits only for its failover, and for the hypervisor to move its guests' configurations.
            var isProvenOff = s.Host(c.Host) is { IsLiving: false, IsClosed: false, Joined.Number: > 0 };
            var hasDevice = s.Config.Hosts.GetValueOrDefault(c.Host) is { Fencing.IsEmpty: false };
            return Decision.Refused(why, isTemporary: isProvenOff && hasDevice && s.Maintenance is null);
        }
        var wait = Math.Ceiling(PendingPowerOff.Left(s, v, c.Host).TotalSeconds);
        var when = wait > 0 ? $" in {wait:0} s, after the last power-off command" : "";
        var unanswered = Math.Ceiling(PowerOffLifetime.Left(s, v, c.Host).TotalSeconds);
        if (unanswered > 0)
            when += $"; a power-off command was not answered, so it may get no VMs for up to {unanswered:0} s";
        var order = new PowerOnOrdered(c.Host, v.Self, v.Run, c.Operator);
        return Decision.Record("power on", $"{c.Operator} powers {c.Host} on{when}", order);
    }

    /// <summary>Why an operator may not power a host off through this member; null if that is allowed.</summary>
    public static Decision? RefuseOff(ClusterState s, View v, MemberName host)
    {
        if (RefuseRequest(s, v, host) is { } refusal) return refusal;
        return Arming.WhyNot(s, host) is { Length: > 0 } why ? Decision.Refused(ArmingRules.CannotBeFenced(s, host, why)) : null;
    }

    /// <summary>Why this member may not request the fence of a running host, whatever would carry it out; null if it may.</summary>
    public static Decision? RefuseRequest(ClusterState s, View v, MemberName host)
    {
        if (!s.Config.Hosts.ContainsKey(host)) return Decision.Refused($"there is no host {host}");
        var h = s.Host(host);
        if (s.Maintenance is { } m) return Decision.Refused(m.Refusal);
        if (host == v.Self) return Decision.NotHere($"{host} cannot fence itself: run the command on another member");
        if (!v.MayFence(s)) return Decision.NotHere(PowerRules.NoDevices);
        if (!h.IsLiving) return Decision.Refused(WhyNotOff(s, v, host) ?? OffAlready(v, host));
        if (h.IsClosed) return Decision.Refused($"{host} is being fenced already");
        if (FenceBrake.WhyNot(s, host, FenceBrake.MayLeaveHalf(v.Peer(host).Verdict)) is { } brake) return Decision.Refused(brake);
        if (v.IsHost && !s.Host(v.Self).IsFit)
            return Decision.NotHere($"{v.Self} may not run VMs yet, or is being fenced: run the command on another member");
        return null;
    }

    /// <summary>Why guests on other hosts would lose their disks with this host's power; null if none would.</summary>
    public static string? WhyNotForData(ClusterState s, MemberName host) => NewestData.ServedBy(s, host) is [_, ..] vms
        ? $"{host} has the only complete copy of the disks of {string.Join(", ", vms)}: repair the other copy, or stop them first"
        : null;

    /// <summary>Why cutting a host's power needs <c>--force</c> for the sake of unmanaged guests; null if none runs there.</summary>
    public static string? WhyNotForGuests(ClusterState s, MemberName host) => HostInventory.RunningUnmanaged(s, host) is [_, ..] guests
        ? $"{host} runs guests that ActorHa does not manage: {guests}. Shut them down first, or use --force (they lose their power)"
        : null;

    /// <summary>Whether ActorHa has powered the host on since its device proved it off, as far as this process has read.</summary>
    public static bool WasSwitchedOn(ClusterState s, View v, MemberName host)
    {
        var h = s.Host(host);
        var endedByDevice = v.RequestEnded.TryGetValue(host, out var ended) && ended == h.LastFenced;
        return endedByDevice && h.SwitchedOff is null;
    }

    /// <summary>
    /// Why a host that the journal does not show as running may have power anyway; null if nothing contradicts its proof.
    /// </summary>
    private static string? WhyNotOff(ClusterState s, View v, MemberName host)
    {
        const string Help = "power it off at its fence device, or from here after it has joined";
        var h = s.Host(host);
        if (h.Joined == Incarnation.None) return $"{host} has never joined: {Help}";
        // For a moment, the failure detector's reading is older than the proof.
        var readsOn = v.Peer(host).Power == Power.On && v.SinceLearned(h.LastFenced) > s.Config.Timers.DevicePatience;
        return WasSwitchedOn(s, v, host) || readsOn ? $"{host} has been powered on since it was proven off: {Help}" : null;
    }

    /// <summary>A proof shows only that the host was off then. A member that cannot read the power state now says so.</summary>
    private static string OffAlready(View v, MemberName host) => v.Peer(host).Power is Power.On or Power.Off
        ? $"{host} is already proven off"
        : $"{host} is already proven off, unless it was powered on manually since: {v.Self} cannot read its power state";
}
