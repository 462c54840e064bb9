using ActorHa.Core;

namespace ActorHa.World;

/// <summary>I9 for what commands promise: about observe mode, maintenance, a stopped cluster, and unmanaged guests.</summary>
internal sealed class CommandAudit(WorldModel world) : GuaranteeAudit(world, "I9")
{
    private readonly List<ForcedCommand> _forced = [];

    /// <summary>The boots that have had the time to disarm their watchdog for this maintenance.</summary>
    private readonly Dictionary<MemberName, BootId> _disarmed = [];

    /// <summary>When each host last had a reason to keep its watchdog armed.</summary>
    private readonly Instant[] _neededWatchdogAt = new Instant[world.Size];
    private Instant _stoppedUntil;

    public void Given(SimMember at, Command command)
    {
        MemberName? forced = command switch
        {
            PowerHost { Force: true } power => power.Host,
            DrillHost { Force: true } drill => drill.Host,
            DrillWatchdog { Force: true } drill => drill.Host,
            _ => null,
        };
        if (forced is { } host) _forced.Add(new(command, host, at, at.Life));
    }

    /// <summary>A member has answered a command that was given at that time.</summary>
    public void Answered(SimMember at, Command command, Instant given, AnswerCommand answer)
    {
        foreach (var forced in _forced.Where(forced => ReferenceEquals(forced.Command, command))) forced.IsAnswered = true;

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

        var hasNotReadRestore = Audit.Appends.LostAt is not null && by.SeenIn(World.Journal.Line) == 0;
        if (!Exempt(Exemption.ObserveModeAfterRestore, hasNotReadRestore)) Breach($"{by.Name} {what} in observe mode");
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

    /// <summary>The append of a command that is over may still be committed, but only as the very next entry.</summary>
    internal override void OnEntry(ClusterState before, SimMember by, JournalEntry entry)
    {
        _forced.RemoveAll(forced => forced.HasHadItsLastEntry);
        foreach (var forced in _forced) forced.HasHadItsLastEntry = forced.IsAnswered || forced.At.Life != forced.Life;
    }

    internal override void OnEvent(ClusterState s, SimMember by, JournalEntry entry, Event e)
    {
        switch (e)
        {
            case FenceRequested request when entry.Command is "power off" or "drill": CheckUnmanagedGuests(request.Host); break;
            case WatchdogDrillBegan drill: CheckUnmanagedGuests(drill.Host); break;
            case ClusterStopBegan: _stoppedUntil = default; break;
            case ClusterStopEnded { By: "time" } when Now < _stoppedUntil:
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
            if (Exempt(Exemption.ForcedPowerOff, _forced.Exists(forced => forced.Host == host))) continue;
            if (Exempt(Exemption.GuestNotYetSeen, guest.Guest.KnownAt is null)) continue;
            Breach($"{host} is to lose its power under the unmanaged guest {guest.Name}, without --force");
        }
    }

    private static bool IsBusy(ClusterState s, MemberName host) => s.Vms.Keys.Any(vm =>
        s.OperationOf(vm)?.Involves(s, host) == true || (s.Owns(host, vm) && s.PhaseOf(vm) == VmPhase.Starting));

    /// <summary>A command with <c>--force</c> against a host, and the agent process that has got it.</summary>
    private sealed record ForcedCommand(Command Command, MemberName Host, SimMember At, int Life)
    {
        public bool IsAnswered { get; set; }

        public bool HasHadItsLastEntry { get; set; }
    }
}
