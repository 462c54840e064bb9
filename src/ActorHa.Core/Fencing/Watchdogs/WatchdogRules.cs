using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Uses another host's armed watchdog as proof.</summary>
internal static class WatchdogRules
{
    /// <summary>
    /// Records the proof that another host's watchdog has reset it. The wait is measured on a host's clock, never on a witness's, which may
    /// be a VM that was paused.
    /// </summary>
    public static Decision? ProveReset(ClusterState s, View v, Refusals no)
    {
        if (!v.IsHost) return null;
        foreach (var (host, _) in s.Derived.Others(v.Self))
        {
            var two = NeedsTwoProofs(s, host);
            if (s.Host(host).Request is not { } r || (!two && s.Config.Hosts[host].Watchdog is null && s.Host(host).Watchdog is null))
                continue;
            if (WhyNotExpired(s, v, host, r) is { } why) { no.Add(why); continue; }
            if (two && r.Half is null)
            {
                no.Alarm(
                    AlarmKind.TwoProofs,
                    host.Value,
                    $"{host} must have been reset by its watchdog; two proofs are required, the device has not proven it off");
                continue;
            }
            var promise = s.Host(host).Watchdog!;
            var wait = promise.Wait();
            ImmutableArray<string> says =
            [
                .. r.Half?.Says ?? [],
                $"request {r.Number} (entry {r.Index}), watchdog of {r.Incarnation} armed in entry {promise.Index}: "
                    + $"{promise.Timeout.TotalSeconds:0} s, fed for {promise.FeedFor.TotalSeconds:0.#} s after a write",
                $"{v.Self} has known both for more than {wait.TotalSeconds:0.00} s",
            ];
            var proof = r.Half is { } half
                ? new Proof($"{half.Method} and {Method}", says, half.Visible) { WasRunning = half.WasRunning }
                : new Proof(Method, says);
            Event fenced = HostFenced.Of(s, host, proof);
            var takes = Takeover.Takes(s.Evolve([fenced], s.Index + 1), v);
            return new Decision(
                "watchdog-expired",
                $"{host} has been reset by its watchdog{takes.Behind}",
                [fenced, .. takes.Events],
                [.. says, v.Peer(host).Evidence]);
        }
        return null;
    }

    /// <summary>Whether two proofs are required. The policy applies only to a host that owns VMs.</summary>
    public static bool NeedsTwoProofs(ClusterState s, MemberName host) =>
        s.Config.Policies.RequireTwoProofs && s.Vms.Values.Any(vm => vm.Owner?.Host == host);

    /// <summary>Records the device's proof as the first of two.</summary>
    public static Decision? Half(MemberName host, FenceRequest r, FencerReport report, Proof proof) => r.Half is not null ? null
        : Decision.Record("half-proof", $"{host} is off according to its fence device: the first of two proofs",
            [
                .. report.AllAnswered
                    ? [new FenceEnded(r.Number, host, report.Switch, true, "every power-off command was acknowledged")]
                    : Array.Empty<Event>(),
                new FenceHalfProven(r.Number, host, r.Incarnation, proof),
            ]).On(proof.Says);

    /// <summary>The name of this kind of proof in the journal.</summary>
    internal const string Method = "watchdog";

    private static Refusal? WhyNotExpired(ClusterState s, View v, MemberName host, FenceRequest r)
    {
        Refusal Alarm(AlarmKind page, string because) => new(host.Value, because, page);
        Refusal Waits(string because) => new(host.Value, because);
        if (s.Host(host).Watchdog is not { } promise || promise.Incarnation != r.Incarnation)
        {
            var forWhom = NeedsTwoProofs(s, host)
                ? $"; without that second proof its VMs wait for an operator (actorha fence confirm {host})"
                : "";
            return Alarm(AlarmKind.Watchdog, $"{host} cannot be fenced by its watchdog: it was not armed{forWhom}");
        }
        if (WatchdogProtection.WhyNoProof(s, host) is { } why)
            return Alarm(
                AlarmKind.Watchdog,
                $"the watchdog of {host} is no proof, because {why}: "
                + $"its VMs wait for a fence device, or for an operator (actorha fence confirm {host})");
        if (s.Maintenance is not null)
            return Alarm(AlarmKind.Maintenance, $"{host}: its watchdog does not count as proof during maintenance");
        if (!s.Host(v.Self).IsFit) return Waits($"{v.Self} may not run VMs yet, or is being fenced, so it cannot declare {host} fenced");
        if (!promise.MayBeProvenBy(v.Self))
            return Waits($"{host} has armed its watchdog before {v.Self} joined: another host must wait for it");
        if (promise.IsHeldByDispute(s.Host(host))) return Waits($"{host} has disputed request {r.Number}, and feeds its watchdog again");

        var wait = promise.Wait();
        if (v.Now - v.Published.Of(promise.WaitBeginsAt(r), v.Now) < wait)
            return Waits($"{host} is reset by its watchdog within {wait.TotalSeconds:0.#} s of request {r.Number}: waiting");
        // The host must be completely silent by now. Otherwise its watchdog has not worked.
        return v.Peer(host).Verdict is Verdict.Silent or Verdict.PoweredOff ? null
            : Alarm(
                AlarmKind.DeviceNotBelieved,
                $"{host} must have been reset by its watchdog {wait.TotalSeconds:0.#} s after request {r.Number}, "
                + $"but it is {v.Peer(host).Verdict}: its watchdog is not trusted");
    }
}
