using ActorHa.Core;
using ActorHa.Ports.Api;
using VmState = ActorHa.Ports.Api.VmState;

namespace ActorHa.Agent.Api;

/// <summary>The headline of a member without a majority, from the last state that it has read.</summary>
internal sealed class LostMajorityMapper(ClusterState s, View v, StatusDto status, IReadOnlyDictionary<MemberName, bool> reached)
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
            var down = status.Vms.Where(IsDown).ToList();
            var (next, command) = NextStep();
            string?[] sentences = [Cause(), .. down.Count > 0 ? Whereabouts(down) : [], .. Powered(), Consequence(), next];
            var detail = string.Join(' ', sentences.OfType<string>());
            List<string> names = [.. down.Select(vm => vm.Name).Union(LastKnownGuests)];
            return new SituationDto(v.Self.Value, Headline(names), detail, command, names.Count > 0)
                .About(SituationKind.NoMajority, _missing.Select(member => member.Value));
        }
    }

    private bool IsDown(VmDto vm)
    {
        var isOnMissingHost = vm.Host is { } host && _missing.Contains(new(host));
        return vm.Wanted && (vm.State != VmState.Active || isOnMissingHost);
    }

    private string Headline(List<string> down)
    {
        var cause = $"{v.Self} has no majority";
        if (down.Count == 0) return cause;

        // The others may have a majority without this member, and may run the guests.
        var verb = down.Count == 1 ? "is" : "are";
        return $"{UnprotectedGuests.List(down)} {(LostMajority.AreOtherHostsOff(s, v) ? verb : "may be")} down, and {cause}";
    }

    private string Cause() => _missing switch
    {
        [] when v.Full => "etcd is full, and rejects writes.",
        [] => "All members answer, but their etcd does not work.",
        [var one] => $"{one} does not answer, and too few etcd members work.",
        _ => $"{string.Join(" and ", _missing)} do not answer.",
    };

    private IEnumerable<string> Whereabouts(List<VmDto> down) =>
        from vm in down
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
