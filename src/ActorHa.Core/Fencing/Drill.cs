namespace ActorHa.Core;

/// <summary>
/// A fence drill in progress: off, proven, on, joined, admitted. Each step holds its entry's index, or 0 until it happens.
/// </summary>
/// <param name="Operator">Who ordered it.</param>
/// <param name="Executor">The member that carries it out and measures it.</param>
/// <param name="Request">Its fence request.</param>
/// <param name="Index">Entry that began it.</param>
public sealed record Drill(string Operator, MemberName Executor, Epoch Request, long Index)
{
    /// <summary>Proven off.</summary>
    public long Off { get; init; }

    /// <summary>The power-on was ordered.</summary>
    public long On { get; init; }

    /// <summary>The host has booted again.</summary>
    public long Joined { get; init; }

    /// <summary>It may own VMs again.</summary>
    public long Admitted { get; init; }

    /// <summary>From the end of the power-off command to the first "off" reading: an upper bound on the device's refresh time.</summary>
    public TimeSpan? Visible { get; init; }

    /// <summary>What went wrong.</summary>
    public string Fault { get; init; } = "";
}

/// <summary>How well a drill went.</summary>
public enum DrillGrade
{
    /// <summary>Off, proven within <see cref="DrillRules.GoodWithin"/>, back and admitted.</summary>
    Good,

    /// <summary>All steps succeeded, but the proof took longer.</summary>
    Slow,

    /// <summary>A step did not happen.</summary>
    Failed,
}

/// <summary>The newest drill's result.</summary>
/// <param name="Index">Entry that ended it.</param>
/// <param name="Grade">How well it went.</param>
public sealed record DrillResult(long Index, DrillGrade Grade);

/// <summary>A drill begins, in one entry with its fence request and <see cref="FenceSwitching"/>.</summary>
public sealed record DrillBegan(MemberName Host, Epoch Request, MemberName Executor, string Operator) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Host, h => h with { Drill = new Drill(Operator, Executor, Request, index) });
}

/// <summary>A drill is over.</summary>
/// <param name="Host">The host.</param>
/// <param name="Grade">How well it went.</param>
/// <param name="Detail">The times, or what failed.</param>
/// <param name="Settle">The minimum <c>settle</c> that the device's measured delay requires; null when it was not measured.</param>
public sealed record DrillEnded(MemberName Host, DrillGrade Grade, string Detail, TimeSpan? Settle) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Host, h => h with { Drill = null, Drilled = new DrillResult(index, Grade) });
}

/// <summary>
/// A drill shows what no check can: that the credentials allow a power-off, that the plug is the host's, and that the host comes back. It
/// uses the same request, proof and admission as a real fence.
/// </summary>
internal static class DrillRules
{
    /// <summary>A proof that takes longer is called slow: twice the default <see cref="Timers.SuspectAfter"/> would pass before a VM starts.</summary>
    public static readonly TimeSpan GoodWithin = TimeSpan.FromSeconds(2);

    /// <summary>A host that is not back after this has failed its drill: servers test their memory for minutes.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(20);

    /// <summary>An operator orders a drill.</summary>
    public static Decision Begin(ClusterState s, View v, DrillHost c)
    {
        if (s.Config.Hosts.GetValueOrDefault(c.Host) is { } config && WatchdogProtection.IsAllOf(config))
            return Decision.Refused($"{c.Host} has only a watchdog: run {WatchdogProtection.DrillCommand(c.Host)}");
        // That its smart plugs have not been drilled is no reason to refuse a drill.
        var asIfDrilled = s.Evolve([new SmartPlugsDrilled(c.Host, Arming.Fingerprint(s, c.Host))], s.Index);
        if (PowerCommands.RefuseOff(asIfDrilled, v, c.Host) is { } refusal) return refusal;
        if (WhyNotNow(s, v, c.Host, c.Force) is { } notNow) return Decision.Refused(notNow);
        var request = s.LastEpoch.Next();
        Event[] skipped = HardwareRules.SmartPlugLevel(s.Config, c.Host) is > 0 and var level
            ? [new FenceLevelFailed(request, c.Host, level - 1, "skipped: the drill tests the smart plugs")]
            : [];
        return Decision.Record("drill", $"{c.Operator} drills {c.Host}: powering it off ({request}){HostInventory.Note(s, c.Host)}",
        [
            FenceBrake.Requested(s, c.Host, v.Self, FenceReason.Drill, $"{c.Operator} (drill)"),
            new DrillBegan(c.Host, request, v.Self, c.Operator),
            .. skipped,
            new FenceSwitching(request, c.Host, v.Self, v.Run),
        ]);
    }

    /// <summary>Why no drill of any kind may run on this host now; null = it may.</summary>
    public static string? WhyNotNow(ClusterState s, View v, MemberName host, bool isForced)
    {
        if (s.Hosts.FirstOrDefault(h => h.Value.Drill is not null || h.Value.WatchdogDrill is not null) is { Value: not null } other)
            return $"{other.Key} is already in a drill";
        var there = Presence.Vms(s, host);
        if (there.Count > 0) return $"{host} owns {string.Join(", ", there)}: a drill is for a host without VMs; move or stop them first";
        if (PowerCommands.WhyNotForData(s, host) is { } data) return data;
        if (!isForced && PowerCommands.WhyNotForGuests(s, host) is { } guests) return guests;
        var isHealthy = s.Host(host).IsFit && v.Peer(host).Verdict == Verdict.Alive;
        return isHealthy ? null : $"{host} is not online and ready for VMs: a drill needs a healthy host";
    }

    /// <summary>The next step of a drill; others end it when its executor is gone.</summary>
    public static Decision? Step(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in s.EachHost())
        {
            if (h.Drill is not { } d) continue;
            if (h.Request?.Number == d.Request)
            {
                no.Say(host.Value, $"{host} is being drilled: not proven off yet");
                continue;
            }
            if (d.Off == 0) return End(host, DrillGrade.Failed, "its request ended without proof", null);
            if (PlugsHaveCut(s, host, h, d) is { } drilled) return drilled;
            if (d.Fault.Length > 0) return End(host, DrillGrade.Failed, d.Fault, null);
            if (d.Admitted > 0 && d.Executor == v.Self) return Passed(s, v, host, d);
            if (v.SinceLearned(d.Index) > Patience + (d.Executor == v.Self ? TimeSpan.Zero : s.Config.Timers.TakeoverAfter))
            {
                var failure = d.Joined > 0 ? "it joined, but may not run VMs" : $"it did not join within {Patience.TotalMinutes:0} min";
                return End(host, DrillGrade.Failed, failure, null);
            }
            if (d.Executor != v.Self) continue;
            if (!h.IsLiving && d.On == 0 && PendingPowerOff.MayCome(s, v, host))
            {
                no.Say(
                    host.Value,
                    $"{host} is being drilled: it is off, and will be powered on when no power-off command can still take effect");
                continue;
            }
            if (!h.IsLiving && (d.On == 0 || (h.PowerOn is { } order && order.Run != v.Run)))
                return Decision.Record(
                    "drill-on",
                    $"{host} is proven off in its drill: {v.Self} powers it on",
                    new PowerOnOrdered(host, v.Self, v.Run, $"{d.Operator} (drill)"));
            no.Say(
                host.Value,
                d.Joined > 0 ? $"{host} is being drilled: it is starting up" : $"{host} is being drilled: waiting for it to boot");
        }
        return null;
    }

    /// <summary>Does not apply if another level or an operator gave the proof, or if fencing was rearmed since the drill began.</summary>
    private static Decision? PlugsHaveCut(ClusterState s, MemberName host, HostState h, Drill d)
    {
        if (HardwareRules.SmartPlugLevel(s.Config, host) is not { } level || h.SmartPlugsDrilled == h.Armed) return null;
        if (h.LastFenced != d.Off || h.ArmingChanged > d.Index) return null;
        if (h.SwitchedOff?.Level % s.Config.Hosts[host].Fencing.Length != level) return null;
        return Decision.Record("plugs-drilled", $"the smart plugs of {host} have cut its power", new SmartPlugsDrilled(host, h.Armed));
    }

    private static Decision Passed(ClusterState s, View v, MemberName host, Drill d)
    {
        string After(long index) => $"{(v.Learned.Of(index, v.Now) - v.Learned.Of(d.Index, v.Now)).TotalSeconds:0.00} s";
        var proven = v.Learned.Of(d.Off, v.Now) - v.Learned.Of(d.Index, v.Now);
        var (device, settle) = d.Visible is { } visible ? Advice(s, host, visible) : ("", null);
        return End(host, proven <= GoodWithin ? DrillGrade.Good : DrillGrade.Slow,
            $"proven off after {After(d.Off)}, powered on at {After(d.On)}, joined at {After(d.Joined)}, "
            + $"admitted at {After(d.Admitted)}{device}", settle);
    }

    /// <summary>What follows from the time that the device needed to report "off", and the <c>settle</c> that it calls for.</summary>
    internal static (string Text, TimeSpan? Settle) Advice(ClusterState s, MemberName host, TimeSpan visible)
    {
        var (timers, seen) = (s.Config.Timers, $"; it was seen off {visible.TotalMilliseconds:0} ms after the power-off command");
        // A relay opens at once, but some meters keep their last value for 10 s.
        if (HardwareRules.SmartPlugLevel(s.Config, host) == 0 && visible > timers.DevicePatience)
            return ($"{seen}: the plug's meter lags, and each failover takes that much longer", null);
        // Twice what it needed, in steps of 50 ms: two readings must not come from one refresh.
        var settle = TimeSpan.FromMilliseconds(
            Math.Max(new Timers().Settle.TotalMilliseconds, Math.Ceiling(visible.TotalMilliseconds * 2 / 50) * 50));
        var text = $"{seen}: settle = {timers.Settle.TotalMilliseconds:0}ms "
            + (settle > timers.Settle ? $"is too short, set it to {settle.TotalMilliseconds:0}ms" : "is enough");
        // By then a second command may be in flight, and a booting host would be admitted too early.
        if (visible > timers.DevicePatience)
            text += $"; its device cuts the power {visible.TotalSeconds:0.0} s after it has answered: "
                + "set device-patience higher than that; each failover takes that much longer";
        return (text, settle);
    }

    private static Decision End(MemberName host, DrillGrade grade, string detail, TimeSpan? settle) =>
        Decision.Record("drill-ended", $"drill of {host}: {grade.ToString().ToLowerInvariant()}: {detail}", new DrillEnded(host, grade, detail, settle));
}
