using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>An order of a person (or of the system that stops the agent), with the name of who gave it.</summary>
public abstract record Command(string Operator);

/// <summary>Starts a VM, or stops it for good.</summary>
public sealed record WantVm(VmName Vm, bool Running, string Operator) : Command(Operator)
{
    /// <summary>A stop does not wait for the open operation, such as a backup.</summary>
    public bool Force { get; init; }
}

/// <summary>Moves a VM; without a target to the best other host.</summary>
public sealed record MoveVm(VmName Vm, MemberName? Target, string Operator) : Command(Operator)
{
    /// <summary>Live or offline.</summary>
    public MoveMode Mode { get; init; }

    /// <summary>It does not wait for the open operation, such as a backup.</summary>
    public bool Force { get; init; }
}

/// <summary>Hands off, or on again.</summary>
public sealed record SetMaintenance(bool On, TimeSpan? For, string Operator) : Command(Operator);

/// <summary>Switches a host off or on, through the same proof as a fence.</summary>
public sealed record PowerHost(MemberName Host, bool On, bool Force, string Operator) : Command(Operator);

/// <summary>Switches a host without VMs off and on again, through the proof, and measures it.</summary>
public sealed record DrillHost(MemberName Host, string Operator) : Command(Operator)
{
    /// <summary>Unmanaged guests that run on the host lose their power with it.</summary>
    public bool Force { get; init; }
}

/// <summary>A person states that the host's power is physically removed.</summary>
public sealed record ConfirmFence(MemberName Host, string TypedName, string Operator) : Command(Operator);

/// <summary>Forgets a host's fences: it may be admitted again.</summary>
public sealed record ReleaseHost(MemberName Host, string Operator) : Command(Operator);

/// <summary>Applies a configuration that was checked at the door.</summary>
public sealed record ApplyConfig(string Text, string Sha256, ClusterConfig Config, long? Expected, string Operator) : Command(Operator)
{
    /// <summary>New keys that the text sets, to whatever: the file, too, is read on every member.</summary>
    public IReadOnlyList<SchemaAddition> NewKeys { get; init; } = [];

    /// <summary>VMs that get the disks which the file names, also where they have written to newer ones.</summary>
    public IReadOnlyList<VmName> AllowOldDisks { get; init; } = [];
}

/// <summary>The agent will stop and be back.</summary>
public sealed record AnnounceStop(TimeSpan Within, string Operator) : Command(Operator);

/// <summary>The host is being shut down.</summary>
public sealed record LeaveHost(string Operator) : Command(Operator);

/// <summary>What an operator's command records, or why it is refused. Pure, as everything that decides.</summary>
public static class CommandDecider
{
    /// <summary>A person's confirmation is refused within this time of a sign of life (docs/safety.md, "What counts as proof").</summary>
    public static readonly TimeSpan ConfirmSilence = TimeSpan.FromSeconds(60);

    /// <summary>Rule of a refusal that is about this member, not about the order: another one may well take it.</summary>
    internal const string Elsewhere = "elsewhere";

    /// <summary>Rule of an order that has nothing left to do: who gives it twice, as scripts do, has what was wanted.</summary>
    internal const string Already = "already";

    /// <summary>Rule of a refusal whose cause usually passes within seconds.</summary>
    internal const string Later = "later";

    /// <summary>Decides. A decision without events is a refusal, its sentence the reason.</summary>
    public static Decision Decide(ClusterState s, View v, Command command)
    {
        var decision = Choose(s, v, command);
        if (!decision.Acts) return decision;
        var why = WhyUnread(s, command, decision.Events.SelectMany(SchemaAdditions.In)) ?? ScarceRoom.WhyNot(v, decision.Events);
        return why is null ? decision : No(why);
    }

    private static string? WhyUnread(ClusterState s, Command command, IEnumerable<SchemaAddition> words)
    {
        if (command is not ApplyConfig c) return Readers.WhyNot(s, words);
        // To take a member out is the way on without it.
        // The text itself is read by people's actorha only: where no agent has run, nobody waits.
        bool Stays(MemberName m) => c.Config.Hosts.ContainsKey(m) || c.Config.Witnesses.Contains(m);
        return Readers.WhyNot(s, words, Stays) ?? Readers.WhyNot(s, c.NewKeys, m => Stays(m) && s.Agents.ContainsKey(m));
    }

    private static Decision Choose(ClusterState s, View v, Command command) => command switch
    {
        // Also its stop: it would be announced in the name of the other.
        _ when MemberRules.OtherMachine(s, v) is { } other => No(other),
        ApplyConfig c => Apply(s, v, c),
        _ when s.ConfigNumber == 0 => No("no configuration has been applied yet: run actorha config apply FILE"),
        _ when s.IsObserving && ModeCommands.WhileObserving(v, command) is { } answer => answer,
        _ when !v.Quorate => NotHere("not quorate: nothing can be recorded"),
        MoveVm or RequestStart or Unprotect when s.IsStopped => No($"{ClusterStopRules.Reason}: first run actorha cluster start"),
        Protect c => ModeCommands.Decide(s, v, c),
        Unprotect c => ModeCommands.Decide(s, c),
        WantVm c => Want(s, c),
        MoveVm c => MoveCommand.Decide(s, c),
        CancelMove c => GroupMoves.Cancel(s, c),
        RequestStart c => StartGrants.Decide(s, v, c),
        SetMaintenance c => Maintain(s, c),
        StopCluster c => ClusterStopRules.Decide(s, c),
        StartCluster c => ClusterStopRules.Decide(s, c),
        SetStandby c => StandbyRules.Order(s, c),
        PowerHost { On: true } c => PowerOn(s, v, c),
        PowerHost c => PowerOff(s, v, c),
        DrillHost c => DrillRules.Begin(s, v, c),
        DrillWatchdog c => WatchdogDrillRules.Begin(s, v, c),
        ConfirmFence c => Confirm(s, v, c),
        ReleaseHost c when !s.Config.Hosts.ContainsKey(c.Host) => No($"there is no host {c.Host}"),
        ReleaseHost c =>
            Decision.Record(
                "host release", $"{c.Operator} releases {c.Host}: its fence count is reset", new HostReleased(c.Host, c.Operator)),
        AnnounceStop c => Decision.Record("agent stop", $"the agent of {v.Self} stops for at most {c.Within.TotalSeconds:0} s", new AgentStopAnnounced(v.Self, c.Within)),
        LeaveHost when !v.IsHost => Decision.Record("agent stop", $"the agent of {v.Self} stops", new AgentStopAnnounced(v.Self, TimeSpan.Zero)),
        LeaveHost => Decision.Record("host leave", $"{v.Self} is being shut down: its VMs leave it", new HostLeaving(v.Self, s.Host(v.Self).Joined)),
        _ => No($"unknown command {command}"),
    };

    private static Decision No(string because) => Decision.Nothing("refused", PlainText.Short(because, InputSanitizer.MostSentence));

    private static Decision NotHere(string because) => Decision.Nothing(Elsewhere, because);

    private static Decision Done(string because) => Decision.Nothing(Already, because);

    private static Decision Apply(ClusterState s, View v, ApplyConfig c)
    {
        if (c.Expected is { } expected && expected != s.ConfigNumber)
            return No(
                $"configuration {expected} was to be replaced, but {s.ConfigNumber} has been applied since: review the changes again");
        foreach (var vm in c.AllowOldDisks)
            if (!c.Config.Vms.ContainsKey(vm)) return No($"there is no VM {vm} in the file");
        if (c.Sha256 == s.ConfigSha256 && c.AllowOldDisks.Count == 0) return Done($"configuration {s.ConfigNumber} is already applied");
        if (s.ConfigNumber > 0 && c.Config.Name != s.Config.Name) return No($"this is cluster {s.Config.Name}, not {c.Config.Name}");
        // What it runs by the line that was lost nobody here knows: without it nobody would wait for its word (rule 16).
        var unheard = s.Derived.Configured.FirstOrDefault(h => !c.Config.Hosts.ContainsKey(h.Host) && RestoreRules.IsAwaited(s, h.State)).Host;
        if (unheard.Value is not null)
            return No(
                $"{unheard} is missing from the file and has not reported its VMs since the journal was restored: "
                + "wait until it reports or is proven off");
        var gone = s.Hosts.Keys.FirstOrDefault(h => !c.Config.Hosts.ContainsKey(h) && s.Vms.Keys.Any(vm => s.Owns(h, vm)));
        if (gone.Value is not null) return No($"{gone} is missing from the file but still owns VMs: move them first");
        if (s.Hosts.FirstOrDefault(h => h.Value.IsClosed) is { Value: not null } closed) return No($"{closed.Key} is being fenced: wait");
        var disks = new DiskChanges(s, v, c);
        if (disks.Refusal is { } old) return No(old);
        var number = s.ConfigNumber + 1;
        var applied = new ConfigurationApplied(number, c.Sha256, c.Text, disks.Config, c.Operator);
        var noting = applied with { NotesOlder = true };
        var isNoted = OlderDefinitions.Change(s, disks.Config) && s.AllRead(noting);
        var takenOut = s.Config.Vms.Where(vm => !c.Config.Vms.ContainsKey(vm.Key) && s.IsOwned(vm.Key))
            .Select(vm => new VmTakenOut(vm.Key, vm.Value.StopGrace, vm.Value.MemoryMb))
            .Where(vm => s.AllRead(vm));
        Event[] observes = number == 1 && c.Config.ObserveFirst ? [new ObservationBegan(c.Operator)] : [];
        var mode = observes.Length > 0 ? "; the cluster only observes until actorha protect" : "";
        return Decision.Record(
            "config apply",
            $"{c.Operator} applied configuration {number}{disks.Notes}{mode}",
            [isNoted ? noting : applied, .. takenOut, .. disks.Events, .. observes]);
    }

    private static Decision Want(ClusterState s, WantVm c)
    {
        if (!s.Config.Vms.ContainsKey(c.Vm)) return No($"there is no VM {c.Vm}");
        if (s.Maintenance is { } m) return No($"maintenance, set by {m.Operator}: end it first (actorha maintenance off)");
        var state = s.Vm(c.Vm);
        var isDown = s.PhaseOf(c.Vm) is VmPhase.Waiting or VmPhase.Stopped or VmPhase.Assigned;
        if (c.Running && isDown && state.Unsettled is not null)
            return Decision.Record(
                "vm start",
                $"{c.Operator} starts {c.Vm} on the disks of its definition, although {state.Unsettled}",
                new VmWanted(c.Vm, true, c.Operator), new VmDisksUnsettled(c.Vm, null));
        var isDone = state.Wanted == c.Running && (!c.Running || s.IsOwned(c.Vm) && state.GaveUpOn.IsEmpty && state.Failures == 0);
        Event[] forced = c is { Force: true, Running: false } ? [.. OperationRules.Override(s, [c.Vm], c.Operator)] : [];
        if (forced.Length > 0)
            return Decision.Record(
                "vm stop",
                $"{c.Operator} wants {c.Vm} stopped without waiting for {s.OperationOf(c.Vm)}",
                [new VmWanted(c.Vm, false, c.Operator), .. forced]);
        if (isDone && !state.StartedByHand) return Done($"{c.Vm} is {(c.Running ? "set to run" : "stopped by an operator")} already");
        return Decision.Record(c.Running ? "vm start" : "vm stop", $"{c.Operator} wants {c.Vm} {(c.Running ? "running" : "stopped")}", new VmWanted(c.Vm, c.Running, c.Operator));
    }

    private static Decision Maintain(ClusterState s, SetMaintenance c)
    {
        if (!c.On) return s.Maintenance is null
            ? Done("maintenance is already off")
            : Decision.Record("maintenance off", $"{c.Operator} ends maintenance", SearchRules.EndMaintenance(s, c.Operator));
        if (s.Hosts.FirstOrDefault(h => h.Value.IsClosed) is { Value: not null } closed) return No($"{closed.Key} is being fenced: wait until that is over");
        var length = c.For is { } t ? $" for {Spans.Of(t)}" : "";
        return Decision.Record(
            "maintenance on",
            $"{c.Operator} begins maintenance{length}: nothing is started, stopped or fenced",
            new MaintenanceBegan(c.Operator, c.For));
    }

    /// <summary>Why a person may not have a host switched off through this member; null when he may.</summary>
    internal static Decision? RefuseOff(ClusterState s, View v, MemberName host)
    {
        if (!s.Config.Hosts.ContainsKey(host)) return No($"there is no host {host}");
        var h = s.Host(host);
        if (s.Maintenance is { } m) return No($"maintenance, set by {m.Operator}: end it first (actorha maintenance off)");
        if (host == v.Self) return NotHere($"{host} cannot fence itself: run the command on another member");
        if (!h.IsLiving) return No(WhyNotOff(s, v, host) ?? OffAlready(v, host));
        if (h.IsClosed) return No($"{host} is being fenced already");
        if (FenceRules.Brake(s, host, FenceRules.MayLeaveHalf(s, v.Peer(host).Verdict)) is { } brake) return No(brake);
        if (v.IsHost && !s.Host(v.Self).IsFit)
            return NotHere($"{v.Self} is not admitted, or has a fence pending: run the command on another member");
        return Arming.WhyNot(s, host) is { Length: > 0 } why ? No($"{host} is not protected: {why}") : null;
    }

    /// <summary>Why a host without a life in the journal may have power all the same; null while its proof is the last word.</summary>
    private static string? WhyNotOff(ClusterState s, View v, MemberName host)
    {
        const string Help = "power it off at its fence device, or from here after it has joined";
        var h = s.Host(host);
        if (h.Joined == Incarnation.None) return $"{host} has never joined: {Help}";
        var endedByDevice = v.RequestEnded.TryGetValue(host, out var ended) && ended == h.LastFenced;
        var wasSwitchedOn = endedByDevice && h.SwitchedOff is null;
        // For a moment the watcher's reading is older than the proof.
        var readsOn = v.Peer(host).Power == Power.On && v.SinceLearned(h.LastFenced) > s.Config.Timers.DevicePatience;
        return wasSwitchedOn || readsOn ? $"{host} has been powered on since it was proven off: {Help}" : null;
    }

    /// <summary>A proof tells of its own time. A witness, or a host whose device is silent, knows nothing newer, and says so.</summary>
    private static string OffAlready(View v, MemberName host) => v.Peer(host).Power is Power.On or Power.Off
        ? $"{host} is already proven off"
        : $"{host} is already proven off, unless it was powered on manually since: {v.Self} cannot read its power state";

    private static Decision PowerOff(ClusterState s, View v, PowerHost c)
    {
        var isOff = s.Host(c.Host) is { IsLiving: false, Joined.Number: > 0 } && !v.Peer(c.Host).IsHeard;
        if (isOff && s.Host(c.Host).PowerOn is { } waiting) return PowerRules.Drop(c.Host, waiting, $"{c.Operator} requested a power-off");
        if (isOff && s.Config.Hosts.ContainsKey(c.Host))
            return WhyNotOff(s, v, c.Host) is { } why ? No(why) : Done(OffAlready(v, c.Host));
        if (RefuseOff(s, v, c.Host) is { } refusal) return refusal;
        var owned = s.Vms.Keys.Where(vm => s.Owns(c.Host, vm)).ToList();
        if (owned.Count > 0 && !c.Force) return No($"{c.Host} owns {string.Join(", ", owned)}: move or stop them first, or force it (their unwritten data is lost)");
        var request = s.LastEpoch.Next();
        return Decision.Record("power off", $"{c.Operator} powers {c.Host} off ({request})",
            FenceRules.Requested(s, request, c.Host, v.Self, c.Operator), new FenceSwitching(request, c.Host, v.Self, v.Run));
    }

    private static Decision PowerOn(ClusterState s, View v, PowerHost c)
    {
        var isOn = c.Host == v.Self || v.Peer(c.Host).Verdict == Verdict.Alive;
        if (isOn && s.Config.Hosts.ContainsKey(c.Host) && !s.Host(c.Host).IsClosed) return Done($"{c.Host} is alive");
        if (PowerRules.WhyNot(s, v, c.Host) is { } why) return No(why);
        var wait = Math.Ceiling(PendingPowerOff.Left(s, v, c.Host).TotalSeconds);
        var when = wait > 0 ? $" in {wait:0} s, when no earlier power-off command can still take effect" : "";
        var order = new PowerOnOrdered(c.Host, v.Self, v.Run, c.Operator);
        return Decision.Record("power on", $"{c.Operator} powers {c.Host} on{when}", order);
    }

    /// <summary>A person's word is a proof (docs/safety.md): refused while anything says that he may be wrong.</summary>
    private static Decision Confirm(ClusterState s, View v, ConfirmFence c)
    {
        if (!s.Config.Hosts.ContainsKey(c.Host)) return No($"there is no host {c.Host}");
        if (s.Host(c.Host).Request is not { } request) return No($"there is no open fence request against {c.Host}: nothing to confirm");
        if (c.TypedName != c.Host.Value) return No($"you typed \"{c.TypedName}\", the host is {c.Host}: nothing is confirmed");
        // Whoever confirms his own host's death at that host is wrong: an agent lives there, and so may VMs.
        if (c.Host == v.Self) return No($"{c.Host} is this host, and its agent is running: nothing is confirmed here");
        var peer = v.Peer(c.Host);
        if (peer.Power == Power.On) return No($"the fence device reports that {c.Host} is on: remove its power first");
        if (ReaderBeside(s, v, c.Host) is { } reader)
            return No($"{v.Self} does not read the fence device, {reader} does: confirm it there");
        if (WhyItMayLive(s, v, c.Host, request) is { } sign) return No(sign);

        var stated = new Proof(Proof.Person, [$"{c.Operator} states that the power of {c.Host} is physically removed", peer.Evidence]);
        var fenced = ImmutableArray.Create<Event>(new HostFenced(request.Number, c.Host, request.Incarnation, stated));
        var takes = VmRules.Takes(s.Evolve(fenced, s.Index + 1), v);
        return new Decision(
            "fence confirm",
            $"{c.Operator} confirms that {c.Host} is without power{takes.Behind}",
            fenced.AddRange(takes.Events),
            [peer.Evidence]);
    }

    /// <summary>Only hosts read the device: another one that lives may know what a witness cannot. Null = nobody knows more.</summary>
    private static MemberName? ReaderBeside(ClusterState s, View v, MemberName target)
    {
        if (v.IsHost) return null;
        foreach (var (reader, _) in s.Config.Hosts)
            if (reader != target && v.Peer(reader).IsHeard) return reader;
        return null;
    }

    /// <summary>What says that a host may live, and is too young for a person's word against it; null = nothing.</summary>
    private static string? WhyItMayLive(ClusterState s, View v, MemberName host, FenceRequest request)
    {
        static string Seconds(TimeSpan time) => $"{time.TotalSeconds:0} s";
        var peer = v.Peer(host);
        if (peer.HeardAt is { } at && v.Now - at < ConfirmSilence)
            return $"{host} was heard {Seconds(v.Now - at)} ago: refused within {Seconds(ConfirmSilence)} of a sign of life";
        // A living host takes its request back when no SET can take effect any more; where it said that it lives, it is asked again before.
        var spoke = v.SinceLearned(s.Host(host).Spoke);
        var lifetime = s.Config.Timers.SetLifetime;
        if (request.Phase(s.Host(host)) == FencePhase.Disputed && spoke < lifetime)
            return $"{host} reported in the journal {Seconds(spoke)} ago that it is alive: refused within {Seconds(lifetime)} of that, "
                + "unless it is challenged again and does not answer";
        if (peer.HeardAt is null)
        {
            // It has joined, and was not heard yet: that is a sign of life, too.
            var joined = v.Now - v.HeardOf(peer);
            if (peer.LifeLearned > v.Started && joined < ConfirmSilence)
                return $"{host} joined {Seconds(joined)} ago: refused within {Seconds(ConfirmSilence)} of a sign of life";
            // An agent that has just started has heard nothing because it was not there.
            var listened = v.Now - v.Started;
            if (listened < ConfirmSilence)
                return $"{v.Self} has listened for only {Seconds(listened)} since it could first read the journal: "
                    + $"{Seconds(ConfirmSilence)} are needed";
        }
        var answers = peer.Verdict is Verdict.Alive or Verdict.Degraded or Verdict.AgentSilent or Verdict.Contradiction;
        return answers ? $"{host} still answers ({peer.Verdict})" : null;
    }
}
