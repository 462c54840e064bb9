using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Api;

/// <summary>The headline of a member without a majority, from the last state that it has read.</summary>
internal sealed class LostMajorityMapper(
    ClusterState s, View v, StatusDto status, DownGuestList down, IReadOnlyDictionary<MemberName, bool> reached)
{
    /// <summary>Until the journal has been read once, there are no verdicts.</summary>
    private readonly List<MemberName> _missing = s.ConfigNumber == 0
        ? [.. reached.Keys.Where(peer => !reached[peer]).Order()]
        : [.. s.Config.Hosts.Keys.Concat(s.Config.Witnesses).Where(member => !LostMajority.Answers(v, member))];

    /// <summary>The guests that may be down, while the journal has not been read.</summary>
    public IReadOnlyList<string> LastKnownGuests { get; init; } = [];

    public SituationDto Situation
    {
        get
        {
            var (next, command) = NextStep();
            string[] sentences = [Cause(), .. Whereabouts(), .. Powered(), Consequence(), next];
            var guests = down.Headline(alsoUncertain: LastKnownGuests);
            var headline = $"{(guests is null ? "" : $"{guests}, and ")}{v.Self} has no majority";
            return new SituationDto(v.Self.Value, headline, string.Join(' ', sentences), command, guests is not null)
                .About(SituationKind.NoMajority, _missing.Select(member => member.Value));
        }
    }

    private string Cause() => _missing switch
    {
        [] when v.Full => "etcd is full, and rejects writes.",
        [] => "All members answer, but their etcd does not work.",
        [var one] => $"{one} does not answer, and too few etcd members work.",
        _ => $"{string.Join(" and ", _missing)} do not answer.",
    };

    private IEnumerable<string> Whereabouts() =>
        from vm in down.Vms
        group vm.Name by vm.Host into vms
        let names = UnprotectedGuests.List([.. vms])
        let verb = vms.Count() == 1 ? "was" : "were"
        select vms.Key is null ? $"{names} {verb} waiting for a host." : $"{names} {verb} on {vms.Key}.";

    private IEnumerable<string> Powered() =>
        _missing.Where(host => LostMajority.HasPower(v, host)).Select(host => $"{host} has power, and may be running guests.");

    private string Consequence()
    {
        if (s.ConfigNumber == 0) return $"{v.Self} cannot read the journal, so it starts no guest.";
        var fate = LostMajority.HarmToRunningVms(s, v) ?? "running guests keep running";
        return $"{v.Self} starts and fences nothing, and {fate}.";
    }

    private (string Sentence, string Command) NextStep()
    {
        var runbook = $"actorha alarm {(v.Full ? AlarmKind.EtcdFull : AlarmKind.NotQuorate).Name()}";
        if (v.Full) return ("Waiting will not help. For the steps, run:", runbook);
        if (_missing.Count == 0) return ("Waiting helps if etcd is restarting, or a disk is slow. For the steps, run:", runbook);

        var advice = "Waiting helps only if a member is booting, or the network returns. Otherwise bring a member back. "
            + (status.RecoveryAdvice is { } recovery ? $"{recovery} " : "");
        if (v.IsHost && LostMajority.SwitchedOffHost(s) is { } off && v.Peer(off).Verdict == Verdict.PoweredOff)
            return ($"{advice}ActorHa has powered {off} off. To get its vote back, run:", $"actorha power on {off}");
        return ($"{advice}For the steps, run:", runbook);
    }
}
