using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports.Api;
using VmState = ActorHa.Ports.Api.VmState;

namespace ActorHa.Agent.Api;

/// <summary>Chooses the headline of an outage, in the order of <see cref="SituationKind"/>.</summary>
internal static class SituationMapper
{
    /// <summary>The alarms below the headline have the others.</summary>
    private const int MaxReasons = 3;

    /// <summary>Null if there is no outage, and while the agent is starting.</summary>
    public static SituationDto? Of(
        DecisionSnapshot now, ClusterReadModel readModel, StatusDto status, Exclusion? exclusion,
        IReadOnlyDictionary<MemberName, bool> reached, IReadOnlyList<string> lastKnownGuests)
    {
        var (s, v) = (now.State, now.View);
        if (exclusion is not null) return Excluded(status, exclusion);
        if (status.Starting) return null;
        if (!status.Quorate) return new LostMajorityMapper(s, v, status, reached) { LastKnownGuests = lastKnownGuests }.Situation;
        var cause = AfterBoot(s, v, status)
            ?? new OutageSummaryMapper(s, v, now.Refusals, readModel, status).Situation
            ?? WithoutProxmoxQuorum(status);
        return cause is { AreGuestsDown: true } ? cause : WithDownGuests(cause, DownGuests.StayingDown(s, v, now.Refusals), status);
    }

    /// <summary>As in "mail is down" or "3 VMs are down".</summary>
    public static string Count(IReadOnlyList<string> vms, string one, string several) =>
        vms.Count == 1 ? $"{vms[0]} {one}" : $"{vms.Count} VMs {several}";

    /// <summary>The same situation with its kind and its subjects.</summary>
    public static SituationDto About(this SituationDto situation, SituationKind kind, params IEnumerable<string> subjects) =>
        situation with { Kind = kind.Name(), Subjects = [.. subjects] };

    /// <summary>Puts the guests that are down before a headline that names none.</summary>
    private static SituationDto? WithDownGuests(SituationDto? cause, IReadOnlyList<DownGuest> down, StatusDto status)
    {
        if (down.Count == 0) return cause;
        var names = down.Select(guest => guest.Vm.Value).ToList();
        var headline = Count(names, "is down", "are down");
        var reasons = string.Join(' ', down.Take(MaxReasons).Select(guest => $"{guest.Because.TrimEnd('.')}."));
        if (cause is null) return new SituationDto(status.Member, headline, reasons, null, true).About(SituationKind.GuestsDown, names);
        return cause with { Headline = $"{headline}, and {cause.Headline}", Detail = $"{reasons} {cause.Detail}", AreGuestsDown = true };
    }

    private static SituationDto Excluded(StatusDto status, Exclusion exclusion)
    {
        var reason = $"{char.ToUpperInvariant(exclusion.Reason[0])}{exclusion.Reason[1..]}.";
        var guests = status.Role == "host" ? " The guests may run on another host, so start none here." : "";
        var detail = $"{reason}{guests} Waiting will not help.";
        var situation = new SituationDto(status.Member, $"{status.Member} is no longer a member", detail, null, AreGuestsDown: false);
        if (!exclusion.NamesNextStep)
            situation = situation with
            {
                Detail = $"{detail} To let it join again, run this on a host of the cluster, and then here the command that it prints:",
                Command = $"actorha member replace {status.Member}",
            };
        return situation.About(SituationKind.Excluded, status.Members.Select(member => member.Name));
    }

    private static SituationDto? AfterBoot(ClusterState s, View v, StatusDto status)
    {
        // In these modes nothing starts after the wait either.
        if (s.IsObserving || s.IsStopped || s.Maintenance is not null || BootWait.Of(s, v) is not { } wait) return null;
        var missing = status.Members.Where(member => member is { Role: "host", Incarnation: > 0, Verdict: "silent" or "unknown" })
            .Select(member => member.Name).ToList();
        if (missing.Count == 0) return null;

        var down = status.Vms.Where(vm => vm is { Wanted: true, State: not VmState.Active }).Select(vm => vm.Name).ToList();
        var names = string.Join(" and ", missing);
        var detail = $"{wait.Host} has just booted, and waits up to {wait.Left.TotalSeconds:0} s more for {names}, "
            + "which may be booting too, or may have gone on alone. After that it goes on by itself. Please wait.";
        var headline = down.Count > 0 ? Count(down, "is down", "are down") : $"{wait.Host} has just booted";
        return new SituationDto(missing[0], headline, detail, null, down.Count > 0).About(SituationKind.BootWait, [.. missing, .. down]);
    }

    private static SituationDto? WithoutProxmoxQuorum(StatusDto status)
    {
        var hosts = status.Members.Where(member => member.ProxmoxQuorum == ProxmoxQuorumText.No).Select(member => member.Name).ToList();
        if (hosts.Count == 0) return null;

        var down = status.Vms.Where(vm => vm is { Wanted: true, State: VmState.Waiting or VmState.Failed })
            .Where(vm => vm.Host is not null && hosts.Contains(vm.Host))
            .Select(vm => vm.Name).ToList();
        var cause = $"Proxmox VE has no quorum on {string.Join(" and ", hosts)}";
        var detail = "It starts no guest there, and running guests keep running. Waiting helps only if one of its nodes or the QDevice "
            + $"is on its way back. To see which votes are missing, run on {hosts[0]}:";
        var headline = down.Count > 0 ? $"{Count(down, "is down", "are down")}, and {cause}" : cause;
        return new SituationDto(hosts[0], headline, detail, "pvecm status", down.Count > 0).About(SituationKind.NoProxmoxQuorum, down);
    }
}
