using System.Security.Cryptography;
using System.Text;

namespace ActorHa.Core;

/// <summary>What one member knows of one guest: its probes, its disks, and what its hypervisor has reported.</summary>
internal sealed class MonitoredGuest(VmName vm)
{
    private readonly List<Instant> _resets = [];
    private (Epoch Epoch, int Pid, long Failure) _subject;
    private (int Pid, GuestSign Sign, string Detail) _reported;

    /// <summary>A VM that it starts after does not answer, which may be why its own probes fail.</summary>
    private bool _needsOthers;

    public VmName Vm => vm;

    public HealthConfig? Config { get; private set; }

    public VmState State { get; private set; } = VmState.New;

    /// <summary>See <see cref="GuestHealth.Verified"/>.</summary>
    public string Digest { get; private set; } = "";

    /// <summary>The probes that this member can run.</summary>
    public IEnumerable<ProbeState> Probes => IsOwn ? AllProbes : AllProbes.Where(p => p.IsRemote);

    public ProbeState Disks { get; } = new("disks", null);

    /// <summary>It runs on this host.</summary>
    public bool IsOwn { get; private set; }

    /// <summary>Its process on this host.</summary>
    public int Pid => _subject.Pid;

    /// <summary>It runs, and nobody has paused it, is backing it up or migrating it, or has begun maintenance.</summary>
    public bool IsJudged { get; private set; }

    /// <summary>
    /// It is judged, or it runs here during a backup. A backup can take hours, so a failure is then reported, though not acted on.
    /// </summary>
    public bool IsProbed { get; private set; }

    /// <summary>When the start-up grace of its probes began.</summary>
    public Instant GraceFrom { get; private set; }

    /// <summary>What its hypervisor last reported about the present process.</summary>
    public GuestSign Sign => IsOwn && _reported.Pid == Pid ? _reported.Sign : GuestSign.Running;

    /// <summary>An I/O error was reported for its process, or for one that this agent has not found yet.</summary>
    public bool MayNeedResume => IsOwn && _reported.Sign == GuestSign.IoError && (Pid == 0 || Pid == _reported.Pid);

    public string SignDetail => _reported.Detail;

    /// <summary>Resumes in a row that were followed by another I/O error, and when the last one was ordered.</summary>
    public (int Count, Instant? At) Resumes { get; set; }

    /// <summary>The failure that another host has recorded, for this member to check. Only a health block can act on the result.</summary>
    public GuestFailure? ToCheck => IsOwn || Config is null ? null : State.Health?.Failure;

    private List<ProbeState> AllProbes { get; set; } = [];

    /// <summary>Follows the journal, and this host's view of the VM's process.</summary>
    public void Follow(ClusterState s, View v, VmConfig config, Instant now)
    {
        if (!ReferenceEquals(config.Health, Config)) Configure(config.Health, now);
        (State, IsOwn) = (s.Vm(vm), s.Owns(v.Self, vm));
        var seen = IsOwn ? v.Vms.GetValueOrDefault(vm) : null;
        // A host that has lost its storage may be unable to search its processes.
        var isUnseen = seen?.Condition == VmCondition.Unknown;
        var subject = (State.Epoch, isUnseen ? Pid : seen?.Pid ?? 0, ToCheck?.Index ?? 0);
        var isNew = subject != _subject;
        if (isNew) (_subject, Resumes) = (subject, default);
        if (isNew) _resets.Clear();
        var isVisible = IsOwn ? Pid > 0 || isUnseen : State.Owner is { } owner && v.Peer(owner.Host).IsHeard;
        var shouldAnswer = isVisible && Sign != GuestSign.Paused;
        var isJudged = shouldAnswer && HealthRules.WhyNotJudged(s, vm, seen) is null;
        var isProbed = isJudged || (shouldAnswer && IsOwn && HealthRules.IsInBackup(s, vm));
        var isChanged = isNew || (isJudged, isProbed) != (IsJudged, IsProbed);
        if (isChanged) BeginAgain(now);
        if (isChanged) Disks.Forget();
        (IsJudged, IsProbed) = (isJudged, isProbed);
        var needsOthers = StartDependencies.Missing(s, vm).Any();
        if (needsOthers != _needsOthers) BeginAgain(now);
        _needsOthers = needsOthers;
    }

    /// <summary>
    /// The VM is not configured. True if its hypervisor's last report is to be kept: it is not repeated if the VM is added.
    /// </summary>
    public bool Leave(Instant now)
    {
        if (Config is not null) Configure(null, now);
        (IsOwn, IsJudged, IsProbed, State) = (false, false, false, VmState.New);
        return _reported.Sign != GuestSign.Running;
    }

    /// <summary>Processes the hypervisor's report about a process.</summary>
    public void Hear(int pid, GuestSign sign, string detail, Instant now)
    {
        if (sign == GuestSign.ResetByGuest && pid == Pid) _resets.Add(now);
        if (_resets.Count > (Config?.MaxResets ?? 0)) _resets.RemoveAt(0);
        var isReset = sign is GuestSign.ResetByGuest or GuestSign.ResetByHost;
        // A reset does not resume a paused guest.
        if (!isReset || _reported.Sign == GuestSign.Crashed) _reported = (pid, isReset ? GuestSign.Running : sign, detail);
        BeginAgain(now);
    }

    /// <summary>Processes a probe's answer.</summary>
    public void Hear(ProbeState probe, ProbeAnswer answer)
    {
        probe.Hear(answer, IsInGrace(probe, probe.Asked!.Value));
        if (probe == Disks && answer.Outcome == ProbeOutcome.Fails) BeginAgain(probe.Asked.Value);
        if (probe != Disks && Probes.All(p => p.Is(ProbeOutcome.Answers))) _resets.Clear();
    }

    /// <summary>Whether a miss of this probe does not count yet. The guest's own host decides that for the other members.</summary>
    public bool IsInGrace(ProbeState probe, Instant now) =>
        IsOwn && probe.Config is { } c && (_needsOthers || (!probe.HasAnswered && now - GraceFrom < c.Grace));

    /// <summary>Whether it has been reset too often lately. The loop is over when a reset at that rate is overdue.</summary>
    public bool IsInResetLoop(Instant now) =>
        Config is { } c && _resets.Count >= c.MaxResets
        && _resets[^1] - _resets[0] <= c.ResetWindow
        && now - _resets[^1] <= c.ResetWindow / (c.MaxResets - 1);

    /// <summary>
    /// Since when nothing of it has answered over the network, or through its guest agent if that is its only probe; null = something has.
    /// </summary>
    public Instant? UnreachableSince
    {
        get
        {
            var (hasRemote, since) = (AllProbes.Exists(p => p.IsRemote), (Instant?)null);
            foreach (var probe in Probes.Where(p => p.IsRemote == hasRemote))
            {
                if (!probe.Is(ProbeOutcome.Unreachable) || probe.FirstMiss is not { } first) return null;
                if (since is null || first > since) since = first;
            }
            return since;
        }
    }

    private void BeginAgain(Instant now)
    {
        GraceFrom = now;
        foreach (var probe in AllProbes) probe.Forget();
    }

    private void Configure(HealthConfig? config, Instant now)
    {
        var before = AllProbes;
        Config = config;
        AllProbes = config is null ? [] : [.. config.Probes.Select(p => Keep(p.Key, p.Value))];
        var targets = string.Join('\n', AllProbes.Select(p => $"{p.Config!.Kind} {p.Config.Target}").Order(StringComparer.Ordinal));
        var digest = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(targets)))[..16];
        if (digest != Digest) BeginAgain(now);
        Digest = digest;

        ProbeState Keep(string name, ProbeConfig probe)
        {
            var kept = before.Find(p => (p.Name, p.Config!.Kind, p.Config.Target) == (name, probe.Kind, probe.Target)) ?? new(name, probe);
            kept.Config = probe;
            return kept;
        }
    }
}
