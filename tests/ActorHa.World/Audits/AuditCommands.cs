using ActorHa.Core;

namespace ActorHa.World;

/// <summary>What commands promise: about unmanaged guests, a stopped cluster, maintenance, and members that were removed.</summary>
public sealed partial class Audit
{
    private readonly HashSet<MemberName> _forced = [];
    private readonly Dictionary<MemberName, BootId> _released = [];
    private readonly Instant[] _boundAt = new Instant[world.Size];
    private Instant _stoppedUntil;

    /// <summary>A member has answered a command that was given at that time.</summary>
    internal void Answered(SimMember at, Command command, Instant given, AnswerCommand answer)
    {
        if (command is not StopCluster { For: { } limit } || !answer.Accepted) return;
        if (world.Journal.State is { IsStopped: true, Stop: { } stop } && at.Mind?.State.Stop?.Index == stop.Index)
            _stoppedUntil = given + (limit / world.Members.Max(m => m.Machine.ClockRate));
    }

    /// <summary>I9: a driver is told to start or stop a guest that only has the name or number of a managed VM.</summary>
    internal void Touches(SimMember by, UnmanagedGuest guest, string how) =>
        Breach("I9", $"{by.Name} {how} the unmanaged guest that has the number of the destroyed VM {guest.Reuses}");

    private void NoteForce(Command command)
    {
        if (command is PowerHost { Force: true } power) _forced.Add(power.Host);
        if (command is DrillHost { Force: true } drill) _forced.Add(drill.Host);
        if (command is DrillWatchdog { Force: true } timer) _forced.Add(timer.Host);
    }

    private void LookAtCommands(ClusterState s, JournalEntry entry, Event e)
    {
        switch (e)
        {
            case FenceRequested request when entry.Command is "power off" or "drill": CutsPower(request.Host); break;
            case WatchdogDrillBegan drill: CutsPower(drill.Host); break;
            case ClusterStopBegan: _stoppedUntil = default; break;
            case ClusterStopEnded { By: "time" } when world.Time.Now < _stoppedUntil && s.Restored == 0:
                Breach("I9", "the cluster starts before the limit of the last cluster stop");
                break;
            case VmAdopted adopted when world.Inventory.Unmanaged.FirstOrDefault(guest => guest.Pid == adopted.Pid) is { } guest:
                Touches(world.Member(adopted.Host), guest, "adopts");
                break;
        }
    }

    private void CutsPower(MemberName host)
    {
        if (_forced.Contains(host)) return;
        foreach (var guest in world.Inventory.Unmanaged.Where(guest => guest.Host.Name == host))
            if (guest is { IsRunning: true, Guest.KnownAt: not null })
                Breach("I9", $"{host} is to lose its power under the unmanaged guest {guest.Name}, without --force");
    }

    /// <summary>I2: a member that is not in the configuration decides nothing.</summary>
    private void WrittenByMember(ClusterState before, JournalEntry entry)
    {
        if (before.ConfigNumber == 0 || entry.Events.Any(e => e is JournalRestored)) return;
        if (!before.Config.Hosts.ContainsKey(entry.Who) && !before.Config.Witnesses.Contains(entry.Who))
            Breach("I2", $"{entry.Who} is no member, and writes: {entry.Because}");
    }

    /// <summary>Notes that a host has had the time to release its watchdog for a maintenance.</summary>
    private void NoteMaintenance(SimMember host)
    {
        var s = world.Journal.State;
        if (s.Maintenance is null || host.Watchdog.Refuses || s.Host(host.Name).WatchdogDrill is not null || IsAtWork(s, host.Name))
        {
            _boundAt[host.Number] = world.Time.Now;
            _released.Remove(host.Name);
        }
        else if (HasWatched(host, _boundAt[host.Number])) _released[host.Name] = host.Machine.Boot;
    }

    private static bool IsAtWork(ClusterState s, MemberName host) => s.Vms.Keys.Any(vm =>
        s.OperationOf(vm)?.Involves(s, host) == true || (s.Owns(host, vm) && s.PhaseOf(vm) == VmPhase.Starting));

    /// <summary>I9: maintenance promises that nothing is stopped or fenced.</summary>
    private void ResetInMaintenance(SimMember host)
    {
        if (_released.TryGetValue(host.Name, out var boot) && boot == host.Machine.Boot && world.Journal.State.Maintenance is not null)
            Breach("I9", $"the watchdog of {host.Name} resets it under maintenance");
    }
}
