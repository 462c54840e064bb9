using ActorHa.Core;
using ActorHa.Ports.Api;
using static ActorHa.Dashboard.DashboardActionKind;
using VmState = ActorHa.Ports.Api.VmState;

namespace ActorHa.Dashboard.Pages;

/// <summary>How far an action is. The entry that has ended it counts before the present state, so it stays finished.</summary>
/// <param name="Label">The answer in a word.</param>
/// <param name="Sentence">What was reached, or what is awaited.</param>
internal sealed record ActionProgress(StatusLabel Label, string Sentence)
{
    /// <summary>The index of the entry that has ended it; null = none has.</summary>
    public long? EndedAt { get; private init; }

    /// <param name="action">The action.</param>
    /// <param name="picture">The cluster now.</param>
    /// <param name="recordedAt">The index of the action's entry.</param>
    /// <param name="entries">The entries from that one on.</param>
    public static ActionProgress Of(DashboardAction action, DashboardSnapshot picture, long recordedAt, IEnumerable<JournalEntry> entries)
    {
        if (picture.Status.Index < recordedAt) return UnderWay($"{picture.Status.Member} has not read the entry yet");
        var ends =
            from entry in entries
            where entry.Index > recordedAt
            from e in entry.Events
            let end = EndBy(action, e, entry)
            where end is not null
            select end with { EndedAt = entry.Index };
        return ends.FirstOrDefault() ?? Now(action, picture);
    }

    private static ActionProgress? EndBy(DashboardAction a, Event e, JournalEntry entry) => (a.Kind, e) switch
    {
        (Move or Start, VmActive active) when active.Vm.Value == a.Vm => RunsOn(a, entry.Who.Value),
        (Move or Start, VmHandedOver handed) when handed.Vm.Value == a.Vm => RunsOn(a, handed.Host.Value),
        (Move or Start, VmAdopted adopted) when adopted.Vm.Value == a.Vm => RunsOn(a, adopted.Host.Value),
        (Move, VmMoveFailed failed) when failed.Vm.Value == a.Vm => NotDone(failed.Reason),
        (Move, VmMoveDropped dropped) when dropped.Vm.Value == a.Vm && !EndsAMigration(entry) => NotDone(dropped.Reason),
        (Move or Start, VmWanted { Running: false } stop) when stop.Vm.Value == a.Vm => Finished($"{stop.Operator} has stopped {a.Vm}"),
        (Stop, VmReleased released) when released.Vm.Value == a.Vm => Done($"{a.Vm} was stopped"),
        (Stop, VmStopTimedOut kept) when kept.Vm.Value == a.Vm => NotDone($"{a.Vm} did not shut down"),
        (Stop, VmWanted { Running: true } start) when start.Vm.Value == a.Vm => Finished($"{start.Operator} has started {a.Vm} again"),
        (StandbyOn, StandbyEnded end) when end.Host.Value == a.Host => Finished($"{end.Operator} has ended the standby since"),
        (MaintenanceOn, MaintenanceEnded) => Finished("Maintenance has ended since"),
        (PowerOn, HostAdmitted admitted) when admitted.Host.Value == a.Host => Done($"{a.Host} came back"),
        _ => null,
    };

    /// <summary>A migration that has not failed drops its move too.</summary>
    private static bool EndsAMigration(JournalEntry entry) => entry.Events.Any(e => e is VmMigrationEnded);

    private static ActionProgress Now(DashboardAction a, DashboardSnapshot picture)
    {
        var status = picture.Status;
        var vm = status.Vms.FirstOrDefault(vm => vm.Name == a.Vm);
        var host = status.Members.FirstOrDefault(member => member.Name == a.Host);
        var waits = string.Concat(status.Refusals.Where(r => r.Subject == a.Host).Select(r => $"; {r.Because}"));
        return a.Kind switch
        {
            Move or Start or Stop when vm is null => NotDone($"There is no VM {a.Vm}"),
            Move or Start when vm is { State: VmState.Active, Move: null, Host: { } on } => RunsOn(a, on),
            Stop when vm is { State: VmState.Stopped } => Done($"{a.Vm} is stopped"),
            Move or Start or Stop => UnderWay($"{a.Vm}: {vm!.StateName}; {vm.Reason}".TrimEnd(';', ' ')),
            DashboardActionKind.Protect when host?.Unmanaged?.Any(guest => guest.Id == a.Vm) == true => UnderWay($"{a.Host} is adding it"),
            DashboardActionKind.Protect => Done($"{a.Vm} was added"),
            StandbyOn => OfStandby(a.Host, picture, waits),
            StandbyOff => Done($"The standby of {a.Host} was ended"),
            MaintenanceOn when status.Maintenance.ArmedHosts is { } armed =>
                UnderWay($"A watchdog can still reset {UnprotectedGuests.List(armed)}"),
            MaintenanceOn => Done("Maintenance is on"),
            MaintenanceOff => Done("Maintenance was ended"),
            _ when host is { Verdict: "alive", Admitted: true, Off: false } => Done($"{a.Host} is back"),
            _ => UnderWay($"{a.Host} is not back yet{waits}"),
        };
    }

    /// <summary>A standby has finished when nothing more will leave the host.</summary>
    private static ActionProgress OfStandby(string host, DashboardSnapshot picture, string waits)
    {
        var plan = picture.StandbyPlanOf(host);
        var onTheirWay = picture.Status.Vms.Where(vm => vm.Move is not null).Select(vm => vm.Name);
        List<string> leaving = [.. plan.Where(vm => vm.Target is not null).Select(vm => vm.Vm).Union(onTheirWay)];
        if (leaving.Count > 0) return UnderWay($"Not moved yet: {UnprotectedGuests.List(leaving)}{waits}");
        if (plan.FirstOrDefault(vm => !vm.Intended) is { } stuck) return NotDone($"{stuck.Vm} stays on {host}: {stuck.Reason}");
        var staying = UnprotectedGuests.List([.. plan.Select(vm => vm.Vm)]);
        return Done(plan.Count == 0 ? $"{host} has no VMs" : $"All VMs have left {host}, but for those configured to stay: {staying}");
    }

    private static ActionProgress RunsOn(DashboardAction a, string host) =>
        a.Kind == Move && host != a.Host ? NotDone($"{a.Vm} runs on {host}") : Done($"{a.Vm} runs on {host}");

    private static ActionProgress Done(string sentence) => new(new StatusLabel("Done", StatusTone.Good), sentence);

    private static ActionProgress NotDone(string sentence) => new(new StatusLabel("Not done", StatusTone.Bad), sentence);

    /// <summary>A later command has taken it back.</summary>
    private static ActionProgress Finished(string sentence) => new(new StatusLabel("Finished", StatusTone.Idle), sentence);

    private static ActionProgress UnderWay(string sentence) => new(new StatusLabel("Under way", StatusTone.Warn), sentence);
}
