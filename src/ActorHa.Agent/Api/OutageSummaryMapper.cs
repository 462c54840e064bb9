using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Api;

/// <summary>Says what is down or back, why, whether waiting will help, and what to type next.</summary>
internal sealed class OutageSummaryMapper(
    ClusterState s, View v, IReadOnlyList<Refusal> refusals, ClusterReadModel readModel, StatusDto status, DownGuestList down)
{
    /// <summary>Null while all hosts are there.</summary>
    public SituationDto? Situation => status.Members.Where(member => member.Role == "host")
        .Select(host => s.IsObserving ? Observed(host) : Of(host))
        .OrderByDescending(each => each?.AreGuestsDown)
        .ThenByDescending(each => each?.Kind == SituationKind.HostLost.Name())
        .FirstOrDefault();

    private SituationDto? Of(MemberDto host)
    {
        var name = new MemberName(host.Name);
        var outage = new HostOutage(s, v, readModel, name);
        if (down.LostWith(name) is [_, ..] lost)
        {
            var (outlook, command) = Outlook(name);
            return Lost(host, lost, outlook, command);
        }
        if (host.FenceRequest is { } request)
            return new SituationDto(host.Name, $"{name} is being fenced", $"{name}: {request.Detail}.", null, false)
                .About(SituationKind.HostLost, host.Name);
        if (host.Verdict == "alive") return null;
        if (host.Excluded && host.Off)
            return AfterFence(host, outage).About(SituationKind.Recovered, LostMembers.Of(s).Select(m => m.Value));
        if (host.Off) return AfterFence(host, outage).About(SituationKind.HostOff, host.Name);
        if (!outage.IsPlanned) return null;
        return new SituationDto(host.Name, $"{name} is away for planned work", "It rejoins when it has booted.", null, false)
            .About(SituationKind.HostOff, host.Name);
    }

    private SituationDto? Observed(MemberDto host) => down.LostWith(new(host.Name)) is [_, ..] lost
        ? Lost(host, lost, "Nothing fails over in observe mode, so bring it back.", null)
        : null;

    private SituationDto Lost(MemberDto host, List<string> vms, string outlook, string? command)
    {
        string[] sentences = [$"{host.Name} has stopped responding, with {UnprotectedGuests.List(vms)} on it.", .. down.Reasons(), outlook];
        return new SituationDto(host.Name, down.Headline()!, string.Join(' ', sentences), command, AreGuestsDown: true)
            .About(SituationKind.HostLost, host.Name);
    }

    /// <summary>Describes what will become of the VMs of a host that is not proven off.</summary>
    private (string Outlook, string? Command) Outlook(MemberName host)
    {
        switch (DownGuests.OutlookOf(s, v, refusals, host))
        {
            case LostHostOutlook.Maintenance:
                return ("Nothing fails over during maintenance. To end it, run:", "actorha maintenance off");
            case var _ when !DownGuests.HasStopped(v, host):
                return ($"It counts as lost after {Spans.Of(s.Config.Timers.SuspectAfter)} of silence. Please wait.", null);
            case LostHostOutlook.TiedToHost:
                return ("What it had may run nowhere else, so bring it back.", null);
            case LostHostOutlook.NotFenced:
                var alarm = DownGuests.AlarmsOf(refusals, host).First();
                return ($"It is not being fenced: {alarm.Because}. See:", $"actorha alarm {alarm.Kind?.Name()}");
            case LostHostOutlook.AwaitsWatchdog:
                var wait = Spans.Rounded(WatchdogProtection.ExpectedWait(s, host));
                return ($"{WhyUnproven(host)} Its watchdog resets it, so the failover follows within {wait}. Please wait.", null);
            case LostHostOutlook.NeedsConfirmation:
                var advice = $"It may still be running, and waiting will not help unless that changes. Disconnect {host} from power";
                return ($"{WhyUnproven(host)} {advice}, then run on another host:", $"actorha fence confirm {host}");
            default:
                return ("The failover begins as soon as it is known to be off. Please wait.", null);
        }
    }

    private string WhyUnproven(MemberName host)
    {
        if (Arming.WhyNot(s, host) is { Length: > 0 } unarmed) return $"It cannot be powered off: {unarmed}.";
        var config = s.Config.Hosts[host];
        var plugs = config.Fencing.SelectMany(level => level.Plugs);
        var isBmc = Bmcs.AreAllOf(s.Config, config);
        var places = plugs.Select(plug => s.Config.Devices[plug.Device].Options.GetValueOrDefault("address") ?? (isBmc ? plug.Plug : null));
        var at = places.Where(place => place is not (null or "-")).Distinct().ToList() is [var only] ? $" at {only}" : "";
        var isSilent = FenceReadiness.IsSilent(v, host);
        return $"Its {(isBmc ? "BMC" : "fence device")}{at} {(isSilent ? "does not answer" : "has not confirmed that it is off")}.";
    }

    private SituationDto AfterFence(MemberDto host, HostOutage outage)
    {
        var failover = outage.Failover;
        var had = (failover?.Vms ?? []).Select(start => start.Vm.Value).ToHashSet();
        var back = status.Vms.Where(vm => vm.Condition == GuestCondition.Runs && had.Contains(vm.Name)).ToList();
        var unmanaged = (host.Unmanaged ?? []).Where(guest => guest is { Running: true, Ignored: false })
            .Select(guest => UnprotectedGuests.NameOf(guest.Name, guest.Id)).ToList();
        List<string> sentences = host.Excluded ? [] : [$"{outage.Cause}."];
        foreach (var vms in back.GroupBy(vm => vm.Host, vm => vm.Name))
            sentences.Add($"{vms.Key} has taken over {UnprotectedGuests.List([.. vms])}.");
        sentences.AddRange(down.Reasons());
        if (unmanaged.Count > 0) sentences.Add($"Not managed, and down with the host: {UnprotectedGuests.List(unmanaged)}.");
        sentences.AddRange(OtherHostsThatAreOff(host));
        sentences.AddRange(ProxmoxQuorum(host));
        var (next, command) = NextStep(new(host.Name));
        var missing = down.Headline(alsoDown: unmanaged);
        var took = failover is { IsExact: true, Took: { } time } ? $" after {time.TotalSeconds:0.0} s" : "";
        var goodNews = back.Count > 0 ? GuestNames.With(back.ConvertAll(vm => vm.Name), "is back", "are back") + took : null;
        var headline = missing ?? goodNews ?? $"{host.Name} is off";
        return new(host.Name, headline, string.Join(' ', sentences.Append(next)), command, AreGuestsDown: missing is not null);
    }

    private IEnumerable<string> ProxmoxQuorum(MemberDto host)
    {
        foreach (var survivor in status.Members.Where(member => member.ProxmoxQuorum == ProxmoxQuorumText.No))
            yield return $"Proxmox VE has no quorum on {survivor.Name}.";
        if (ProxmoxQuorumText.Precaution(status.Members, host.Name) is { } precaution) yield return precaution;
    }

    private (string Sentence, string? Command) AfterRecovery(MemberName host)
    {
        var recovered = $"The cluster was recovered without {string.Join(" and ", LostMembers.Of(s))}, and nothing can fail over.";
        var wait = PowerOffLifetime.Left(s, v, v.Self);
        if (wait > TimeSpan.Zero) return ($"{recovered} Guests start in {Spans.Rounded(wait)}. Please wait.", null);
        var next = LostMembers.InOrderOfReplacement(s).First();
        var precaution = s.Config.Witnesses.Contains(next) ? $" Keep {host} off until {next} is replaced." : "";
        return ($"{recovered} Waiting will not help.{precaution} Run on a host:", $"actorha member replace {next}");
    }

    private (string Sentence, string? Command) NextStep(MemberName host)
    {
        if (LostMembers.Of(s).Contains(host)) return AfterRecovery(host);

        var outlook = PowerOnOutlook.Of(s, v, host);
        return (outlook.Sentence, outlook.Command);
    }

    /// <summary>Only one host is in the headline, but any other that is off may need a person too.</summary>
    private IEnumerable<string> OtherHostsThatAreOff(MemberDto host) =>
        from other in status.Members
        where other is { Off: true, Excluded: false } && other.Name != host.Name
        let outlook = PowerOnOutlook.Of(s, v, new(other.Name))
        select outlook.Command is null ? outlook.Sentence : $"{outlook.Sentence} {outlook.Command}.";
}
