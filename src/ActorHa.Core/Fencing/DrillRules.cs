namespace ActorHa.Core;

/// <summary>
/// A drill shows what no check can: that the credentials allow a power-off, that the plug is the host's, and that the host comes back. It
/// uses the same request, proof and admission as a real fence.
/// </summary>
internal static class DrillRules
{
    /// <summary>
    /// A proof that takes longer is called slow: twice the default <see cref="Timers.SuspectAfter"/> would pass before a VM starts.
    /// </summary>
    public static readonly TimeSpan GoodWithin = TimeSpan.FromSeconds(2);

    /// <summary>A host that is not back after this has failed its drill: servers test their memory for minutes.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(20);

    /// <summary>Why a drill ends when its host stays away.</summary>
    internal static readonly string DidNotJoin =
        $"it did not join within {Patience.TotalMinutes:0} min: look at its console, where the firmware may be waiting for a key";

    /// <summary>
    /// The self-test's guest gets this long to start elsewhere. Its storage locks are dropped only while its host is off.
    /// </summary>
    private static readonly TimeSpan GuestStartsWithin = TimeSpan.FromMinutes(3);

    /// <summary>An operator orders a drill.</summary>
    public static Decision Begin(ClusterState s, View v, DrillHost c)
    {
        if (s.Config.Hosts.GetValueOrDefault(c.Host) is { } config && WatchdogProtection.IsAllOf(config))
            return Decision.Refused($"{c.Host} has only a watchdog: run {WatchdogProtection.DrillCommand(c.Host)}");
        if (PowerCommands.RefuseRequest(s, v, c.Host) is { } refusal) return refusal;
        if (Arming.WhyUnverified(s, c.Host) is { Length: > 0 } unverified)
            return Decision.Refused(ArmingRules.CannotBeFenced(s, c.Host, unverified));
        if (WhyNotNow(s, v, c.Host, c.Force, c.Disposable) is { } notNow) return Decision.Refused(notNow);
        var level = c.Level ?? FenceLevels.ToDrill(s, c.Host);
        var levels = s.Config.Hosts[c.Host].Fencing.Length;
        if (level < 0 || level >= levels) return Decision.Refused($"{c.Host} has no fence level {level + 1}");
        var scope = new DrillScope(level, IsIdentified(s, v, c.Host, level), c.Disposable);
        if (!c.Force && WhyGuestsAreAtRisk(s, c.Host, scope) is { } risk) return Decision.Refused(risk);

        var request = s.LastEpoch.Next();
        var began = new DrillBegan(c.Host, request, v.Self, c.Operator) { Scope = scope };
        Event[] skipped = level > 0 ? [new FenceLevelFailed(request, c.Host, level - 1, "skipped: the drill tests a later level")] : [];
        var what = levels > 1 ? $"fence level {level + 1} of {c.Host}" : $"{c.Host}";
        return Decision.Record("drill", $"{c.Operator} drills {what}: powering it off ({request}){HostInventory.Note(s, c.Host)}",
        [
            FenceBrake.Requested(s, c.Host, v.Self, FenceReason.Drill, $"{c.Operator} (drill)"),
            began,
            .. skipped,
            new FenceSwitching(request, c.Host, v.Self, v.Run),
        ]);
    }

    /// <summary>The fence level that a drill tests.</summary>
    public static int LevelOf(ClusterState s, MemberName host, Drill drill) =>
        drill.Scope?.Level ?? HardwareRules.SmartPlugLevel(s.Config, host) ?? 0;

    /// <summary>Whether the host still has the plugs with which its drill began.</summary>
    public static bool HasSamePlugs(ClusterState s, MemberName host, Drill drill) =>
        s.Host(host).ArmingChanged < drill.Index && s.Host(host).Armed == Arming.Fingerprint(s, host);

    private static bool IsIdentified(ClusterState s, View v, MemberName host, int level) =>
        v.Protections.GetValueOrDefault(host) is { } check
        && check.Fingerprint == Arming.Fingerprint(s, host)
        && check.IdentifyingLevels.Contains(level);

    /// <summary>A plug that has never been shown to be this host's may be that of any other host.</summary>
    private static string? WhyGuestsAreAtRisk(ClusterState s, MemberName host, DrillScope scope)
    {
        if (scope.IsIdentified || Arming.IsDrilled(s, host, scope.Level)) return null;
        bool HasGuests(MemberName other) =>
            Presence.Vms(s, other).Any(vm => vm != scope.Guest) || PowerCommands.WhyNotForGuests(s, other) is not null;
        if (s.Config.Hosts.Keys.Where(HasGuests).ToList() is not [_, ..] busy) return null;
        return $"nothing has shown yet that the plug of {host} is its own, and a wrong one could cut {string.Join(" or ", busy)}: "
            + "first stop all guests, or use --force (they may lose their power)";
    }

    /// <summary>Why no drill of any kind may run on this host now; null = it may.</summary>
    public static string? WhyNotNow(ClusterState s, View v, MemberName host, bool isForced, VmName? disposable = null)
    {
        if (s.Hosts.FirstOrDefault(h => h.Value.Drill is not null || h.Value.WatchdogDrill is not null) is { Value: not null } other)
            return $"{other.Key} is already in a drill";
        var there = Presence.Vms(s, host).Where(vm => vm != disposable).ToList();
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
            if (h.Drill is not { WrongCut: 0 } d) continue;
            if (h.Request?.Number == d.Request)
            {
                no.Say(host.Value, $"{host} is being drilled: not proven off yet");
                continue;
            }
            // A drill without its device's proof is ended by FailedDrills.
            if (d.Off == 0 || h.LastFenced < d.Off) continue;
            if (LevelHasCut(s, host, h, d) is { } drilled) return drilled;
            if (d.Fault.Length > 0) return End(host, DrillGrade.Failed, d.Fault, null);
            if (d.Admitted > 0 && d.Executor == v.Self) return Passed(s, v, host, d);
            if (v.SinceLearned(d.Index) > Patience + (d.Executor == v.Self ? TimeSpan.Zero : s.Config.Timers.TakeoverAfter))
            {
                var failure = d.Joined > 0 ? "it joined, but may not run VMs" : DidNotJoin;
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
            if (!h.IsLiving && d.On == 0 && AwaitsGuest(s, v, host, d))
            {
                no.Say(host.Value, $"{host} is being drilled: it is off, and will be powered on when {d.Scope!.Guest} has failed over");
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

    private static bool AwaitsGuest(ClusterState s, View v, MemberName host, Drill d)
    {
        if (d.Scope?.Guest is not { } guest || v.SinceLearned(d.Off) > GuestStartsWithin) return false;
        var isDown = s.Config.Vms.ContainsKey(guest) && s.Vm(guest).Wanted && s.PhaseOf(guest) != VmPhase.Active;
        return isDown || PowerRules.WhyNot(s, v, host) is not null;
    }

    /// <summary>Does not apply if another level has given the proof.</summary>
    private static Decision? LevelHasCut(ClusterState s, MemberName host, HostState h, Drill d)
    {
        var level = LevelOf(s, host, d);
        if (h.LastFenced != d.Off || h.SwitchedOff?.Level != level || !HasSamePlugs(s, host, d)) return null;
        List<Event> events = [];
        var armsSmartPlugs = level == HardwareRules.SmartPlugLevel(s.Config, host) && !Arming.AreSmartPlugsDrilled(s, host);
        if (armsSmartPlugs) events.Add(new SmartPlugsDrilled(host, h.Armed));
        var isRecorded = Arming.LastDrill(s, host, level) is not null && Arming.IsDrilled(s, host, level);
        if (d.Scope is not null && !isRecorded) events.Add(FenceLevels.Result(s, host, level, hasCut: true));
        return events.Count == 0 ? null : Decision.Record("plugs-drilled", $"fence level {level + 1} of {host} has cut its power", events);
    }

    private static Decision Passed(ClusterState s, View v, MemberName host, Drill d)
    {
        string After(long index) => $"{(v.Learned.Of(index, v.Now) - v.Learned.Of(d.Index, v.Now)).TotalSeconds:0.00} s";
        var proven = v.Learned.Of(d.Off, v.Now) - v.Learned.Of(d.Index, v.Now);
        // If something else has powered the host on, the duration of its boot is unknown.
        var isOnByOrder = d.On > 0 && d.On <= d.Joined;
        var boot = isOnByOrder ? v.Learned.Of(d.Joined, v.Now) - v.Learned.Of(d.On, v.Now) : TimeSpan.Zero;
        var poweredOn = isOnByOrder ? $"powered on at {After(d.On)}" : "powered on outside the drill";
        var (device, settle) = d.Visible is { } visible ? Advice(s, host, visible, boot) : ("; the device's delay was not measured", null);
        return End(host, proven <= GoodWithin ? DrillGrade.Good : DrillGrade.Slow,
            $"proven off after {After(d.Off)}, {poweredOn}, joined at {After(d.Joined)}, "
            + $"admitted at {After(d.Admitted)}{device}", settle);
    }

    /// <summary>What follows from the time that the device needed to report "off", and the <c>settle</c> that it calls for.</summary>
    internal static (string Text, TimeSpan? Settle) Advice(ClusterState s, MemberName host, TimeSpan visible, TimeSpan boot)
    {
        var (timers, seen) = (s.Config.Timers, $"; it was seen off {visible.TotalMilliseconds:0} ms after the power-off command");
        // A relay opens at once, but some meters keep their last value for 10 s.
        if (HardwareRules.SmartPlugLevel(s.Config, host) == 0 && visible > timers.DevicePatience)
            return ($"{seen}: the plug's meter lags, and each failover takes that much longer", null);
        var settle = SettleFor(visible, boot);
        var verdict = settle > timers.Settle ? $"is too short, set it to {settle.TotalMilliseconds:0}ms" : "is enough";
        return ($"{seen}: settle = {timers.Settle.TotalMilliseconds:0}ms {verdict}{PatienceAdvice(timers, visible)}", settle);
    }

    /// <summary>
    /// A device that shows "off" late may show "on" late too. An old "off" is a false proof only if it lasts through the host's boot, its
    /// join and <c>settle</c>, so <c>settle</c> must cover what the boot does not. One measurement is no upper bound, so it is doubled.
    /// </summary>
    private static TimeSpan SettleFor(TimeSpan visible, TimeSpan boot)
    {
        const int StepMs = 50;
        var uncovered = (visible * 2) - boot;
        var rounded = Math.Ceiling(uncovered.TotalMilliseconds / StepMs) * StepMs;
        return TimeSpan.FromMilliseconds(Math.Max(new Timers().Settle.TotalMilliseconds, rounded));
    }

    /// <summary>Outside a drill, only <c>device-patience</c> makes a power-on and an admission wait for a late power-off.</summary>
    private static string PatienceAdvice(Timers timers, TimeSpan visible)
    {
        const double Margin = 1.25;
        if (visible <= PendingPowerOff.AfterAnswer(timers)) return "";
        var patience = Math.Ceiling(visible.TotalSeconds * Margin);
        // The configuration requires takeover-after > challenge + device-patience.
        var takeover = Math.Floor(patience + timers.Challenge.TotalSeconds) + 1;
        var andTakeover = takeover > timers.TakeoverAfter.TotalSeconds ? $" and takeover-after to {takeover:0}s" : "";
        return $"; each failover waits {visible.TotalSeconds:0.0} s for the device, and a late power-off could cut the host after it has "
            + $"returned: set device-patience to {patience:0}s{andTakeover}";
    }

    /// <summary>The entry that ends a drill.</summary>
    public static Decision End(MemberName host, DrillGrade grade, string detail, TimeSpan? settle) => Decision.Record(
        "drill-ended", $"drill of {host}: {grade.ToString().ToLowerInvariant()}: {detail}", new DrillEnded(host, grade, detail, settle));
}
