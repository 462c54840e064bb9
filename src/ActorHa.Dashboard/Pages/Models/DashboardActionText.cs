using ActorHa.Ports.Api;
using static ActorHa.Dashboard.DashboardActionKind;

namespace ActorHa.Dashboard.Pages;

/// <summary>Which buttons a page has, and what they say.</summary>
internal static class DashboardActionText
{
    /// <summary>The actions on a guest that can work now.</summary>
    public static IEnumerable<DashboardAction> Of(GuestRow row, DashboardSnapshot picture)
    {
        if (row.Vm is { } vm) return Possible(Candidates(vm, picture.Status), picture);
        var isHostOnline = picture.Status.Members.Any(host => host.Name == row.Guest.Host && IsOnline(host));
        var canBeAdded = isHostOnline && picture.Status.Quorate && Core.DriverCapabilities.Of(row.Guest.Driver).HasOtherStarters;
        return canBeAdded ? [new(Protect, row.Guest.Id, row.Guest.Host!)] : [];
    }

    /// <summary>The actions on a host that can work now.</summary>
    public static IEnumerable<DashboardAction> Of(MemberDto host, DashboardSnapshot picture) =>
        Possible(Candidates(host, picture.Status), picture);

    /// <summary>The actions on the whole cluster that can work now.</summary>
    public static IEnumerable<DashboardAction> Of(DashboardSnapshot picture) =>
        Possible([new(picture.Status.Maintenance.On ? MaintenanceOff : MaintenanceOn)], picture);

    /// <summary>The button, the heading of its page, and what it means.</summary>
    public static (string Button, string Title, string Meaning) Words(DashboardAction a) => a.Kind switch
    {
        Move => ($"Move to {a.Host}", $"Move {a.Vm} to {a.Host}", "It is migrated live if it can be, and otherwise restarted there."),
        Start => ("Start", $"Start {a.Vm}", "It starts as soon as a host may take it, and is kept running."),
        Stop => ("Stop", $"Stop {a.Vm}", "Its guest is shut down, and stays off until somebody starts it."),
        Protect => ("Protect", $"Protect {a.Vm}", "Its host checks it and takes it over, without a restart."),
        StandbyOn => ("Standby", $"Set {a.Host} to standby", "Its VMs leave one after the other, live if they can."),
        StandbyOff => ("End standby", $"End the standby of {a.Host}", "Only VMs with failback come back by themselves."),
        MaintenanceOn => ("Maintenance: pause failover", "Begin maintenance", "No VM fails over until you end it."),
        MaintenanceOff => ("End maintenance", "End maintenance", "The hosts look for their VMs, and start those that should run."),
        _ => ("Power on", $"Power {a.Host} on", "Make sure that nobody is working on the machine."),
    };

    private static IEnumerable<DashboardAction> Possible(IEnumerable<DashboardAction> actions, DashboardSnapshot picture) =>
        picture.Status.Observing ? [] : actions.Where(picture.Accepts);

    private static bool IsOnline(MemberDto member) => member is { Role: "host", Verdict: "alive" or "degraded", Off: false };

    private static IEnumerable<DashboardAction> Candidates(VmDto vm, StatusDto status)
    {
        if (vm.IsLost) yield break;
        if (vm.State is VmState.Stopped or VmState.Failed or VmState.Waiting || !vm.Wanted) yield return new(Start, vm.Name);
        var mayMove = vm is { Wanted: true, Host: not null, Move: null };
        foreach (var host in status.Members.Where(member => mayMove && IsOnline(member) && member.Name != vm.Host))
            yield return new(Move, vm.Name, host.Name);
        if (vm.Wanted || vm.State == VmState.Active) yield return new(Stop, vm.Name);
    }

    private static IEnumerable<DashboardAction> Candidates(MemberDto host, StatusDto status)
    {
        var couldTakeItsVms = status.Members.Any(other => other != host && IsOnline(other) && MemberStatusText.WhyNoVms(other) is null);
        if (host is { Off: true, Excluded: false }) yield return new(PowerOn, Host: host.Name);
        if (host.Standby is not null) yield return new(StandbyOff, Host: host.Name);
        else if (IsOnline(host) && couldTakeItsVms) yield return new(StandbyOn, Host: host.Name);
    }
}
