using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Api;

/// <summary>Chooses the headline of an outage, in the order of <see cref="SituationKind"/>.</summary>
internal static class SituationMapper
{
    /// <summary>Null if there is no outage, and while the agent is starting.</summary>
    public static SituationDto? Of(
        DecisionSnapshot now, ClusterReadModel readModel, StatusDto status, DownGuestList down, Exclusion? exclusion,
        IReadOnlyDictionary<MemberName, bool> reached, IReadOnlyList<string> lastKnownGuests)
    {
        var (s, v) = (now.State, now.View);
        if (exclusion is not null) return Excluded(status, exclusion);
        if (status.Starting) return null;
        if (!status.Quorate) return new LostMajorityMapper(s, v, status, down, reached) { LastKnownGuests = lastKnownGuests }.Situation;
        var cause = AfterBoot(s, v, status, down)
            ?? new OutageSummaryMapper(s, v, now.Refusals, readModel, status, down).Situation
            ?? WithoutProxmoxQuorum(status, down);
        return cause is { AreGuestsDown: true } ? cause : WithDownGuests(cause, down, status);
    }

    /// <summary>The same situation with its kind and its subjects.</summary>
    public static SituationDto About(this SituationDto situation, SituationKind kind, params IEnumerable<string> subjects) =>
        situation with { Kind = kind.Name(), Subjects = [.. subjects] };

    /// <summary>Puts the guests that are down before a headline that names none.</summary>
    private static SituationDto? WithDownGuests(SituationDto? cause, DownGuestList down, StatusDto status)
    {
        if (down.Headline() is not { } headline) return cause;
        var reasons = string.Join(' ', down.Reasons());
        if (cause is not null)
            return cause with
            {
                Headline = $"{headline}, and {cause.Headline}",
                Detail = $"{reasons} {cause.Detail}",
                AreGuestsDown = true,
            };
        var detail = down.NeedsPerson ? reasons : $"{reasons} Please wait.";
        return new SituationDto(status.Member, headline, detail, null, AreGuestsDown: true).About(SituationKind.GuestsDown, down.Names);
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

    private static SituationDto? AfterBoot(ClusterState s, View v, StatusDto status, DownGuestList down)
    {
        // In these modes nothing starts after the wait either.
        if (s.IsObserving || s.IsStopped || s.Maintenance is not null || BootWait.Of(s, v) is not { } wait) return null;
        var missing = status.Members.Where(member => member is { Role: "host", Incarnation: > 0, Verdict: "silent" or "unknown" })
            .Select(member => member.Name).ToList();
        if (missing.Count == 0) return null;

        var names = string.Join(" and ", missing);
        var detail = $"{wait.Host} has just booted, and waits up to {wait.Left.TotalSeconds:0} s more for {names}, "
            + "which may be booting too, or may have gone on alone. After that it goes on by itself. Please wait.";
        return new SituationDto(missing[0], down.Headline() ?? $"{wait.Host} has just booted", detail, null, !down.IsEmpty)
            .About(SituationKind.BootWait, [.. missing, .. down.Names]);
    }

    private static SituationDto? WithoutProxmoxQuorum(StatusDto status, DownGuestList down)
    {
        var hosts = status.Members.Where(member => member.ProxmoxQuorum == ProxmoxQuorumText.No).Select(member => member.Name).ToList();
        if (hosts.Count == 0) return null;

        var waiting = down.Vms.Where(vm => vm.Host is not null && hosts.Contains(vm.Host)).Select(vm => vm.Name);
        var cause = $"Proxmox VE has no quorum on {string.Join(" and ", hosts)}";
        var detail = "It starts no guest there, and running guests keep running. Waiting helps only if one of its nodes or the QDevice "
            + $"is on its way back. To see which votes are missing, run on {hosts[0]}:";
        return new SituationDto(hosts[0], cause, detail, "pvecm status", false).About(SituationKind.NoProxmoxQuorum, waiting);
    }
}
