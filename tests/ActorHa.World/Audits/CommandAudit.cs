using ActorHa.Core;

namespace ActorHa.World;

/// <summary>I9 for what commands promise: about observe mode, maintenance, a stopped cluster, and unmanaged guests.</summary>
internal sealed class CommandAudit(WorldModel world) : GuaranteeAudit(world, "I9")
{
    private readonly HashSet<MemberName> _forced = [];

    /// <summary>The boots that have had the time to disarm their watchdog for this maintenance.</summary>
    private readonly Dictionary<MemberName, BootId> _disarmed = [];

    /// <summary>When each host last had a reason to keep its watchdog armed.</summary>
    private readonly Instant[] _neededWatchdogAt = new Instant[world.Size];
    private Instant _stoppedUntil;

    public void Given(Command command)
    {
        if (command is PowerHost { Force: true } power) _forced.Add(power.Host);
        if (command is DrillHost { Force: true } drill) _forced.Add(drill.Host);
        if (command is DrillWatchdog { Force: true } watchdog) _forced.Add(watchdog.Host);
    }

    /// <summary>A member has answered a command that was given at that time.</summary>
    public void Answered(SimMember at, Command command, Instant given, AnswerCommand answer)
    {
        if (command is not StopCluster { For: { } limit } || !answer.Accepted) return;
        if (State is { IsStopped: true, Stop: { } stop } && at.Mind?.State.Stop?.Index == stop.Index)
            _stoppedUntil = given + (limit / FastestClock);
    }

    /// <summary>Nothing is switched, started or stopped in observe mode.</summary>
    public void Acts(SimMember by, string what)
    {
        Audit.Checks++;
        if (State.Observation is not { } observation) return;
        if (Exempt(Exemption.ObserveModeNotYetRead, observation.GivingBack.Contains(by.Name))) return;
        if (!Exempt(Exemption.ObserveModeAfterRestore, Audit.Appends.LostAt is not null)) Breach($"{by.Name} {what} in observe mode");
    }

    /// <summary>A driver is told to start or stop a guest that only has the name or number of a managed VM.</summary>
    public void Touches(SimMember by, UnmanagedGuest guest, string how) =>
        Breach($"{by.Name} {how} the unmanaged guest that has the number of the destroyed VM {guest.Reuses}");

    public void Note(SimMember host)
    {
        var s = State;
        if (s.Maintenance is null || host.Watchdog.Refuses || s.Host(host.Name).WatchdogDrill is not null || IsBusy(s, host.Name))
        {
            _neededWatchdogAt[host.Number] = Now;
            _disarmed.Remove(host.Name);
        }
        else if (Audit.Knowledge.HasWatched(host, _neededWatchdogAt[host.Number])) _disarmed[host.Name] = host.Machine.Boot;
    }

    /// <summary>Maintenance promises that nothing is stopped or fenced.</summary>
    public void WatchdogReset(SimMember host)
    {
        if (State.Maintenance is null) return;
        var couldDisarm = _disarmed.TryGetValue(host.Name, out var boot) && boot == host.Machine.Boot;
        if (!Exempt(Exemption.WatchdogStillArmed, !couldDisarm)) Breach($"the watchdog of {host.Name} resets it under maintenance");
    }

    internal override void OnEvent(ClusterState s, SimMember by, JournalEntry entry, Event e)
    {
        switch (e)
        {
            case FenceRequested request when entry.Command is "power off" or "drill": CheckUnmanagedGuests(request.Host); break;
            case WatchdogDrillBegan drill: CheckUnmanagedGuests(drill.Host); break;
            case ClusterStopBegan: _stoppedUntil = default; break;
            case ClusterStopEnded { By: "time" } when Now < _stoppedUntil && !Exempt(Exemption.WaitAfterRestore, s.Restored > 0):
                Breach("the cluster starts before the limit of the last cluster stop");
                break;
            case VmAdopted adopted when World.Inventory.Unmanaged.FirstOrDefault(guest => guest.Pid == adopted.Pid) is { } guest:
                Touches(World.Member(adopted.Host), guest, "adopts");
                break;
        }
    }

    private void CheckUnmanagedGuests(MemberName host)
    {
        foreach (var guest in World.Inventory.Unmanaged.Where(guest => guest.Host.Name == host && guest.IsRunning))
        {
            if (Exempt(Exemption.ForcedPowerOff, _forced.Contains(host))) continue;
            if (Exempt(Exemption.GuestNotYetSeen, guest.Guest.KnownAt is null)) continue;
            Breach($"{host} is to lose its power under the unmanaged guest {guest.Name}, without --force");
        }
    }

    private static bool IsBusy(ClusterState s, MemberName host) => s.Vms.Keys.Any(vm =>
        s.OperationOf(vm)?.Involves(s, host) == true || (s.Owns(host, vm) && s.PhaseOf(vm) == VmPhase.Starting));
}
