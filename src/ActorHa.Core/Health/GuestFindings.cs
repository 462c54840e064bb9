namespace ActorHa.Core;

/// <summary>
/// Judges guests by their probes and their hypervisor's reports, at one instant. One guest's verdict depends on all others.
/// </summary>
internal sealed class GuestFindings
{
    /// <summary>One slow reading does not mean that a disk is lost.</summary>
    private const int DiskMisses = 2;

    /// <summary>A guest whose disk is still full is paused again well within this time.</summary>
    private static readonly TimeSpan ResumeHolds = TimeSpan.FromSeconds(0.5);

    /// <summary>A backup freezes the guest's file systems, and may pause it, for less than this.</summary>
    private static readonly TimeSpan BackupFreezes = TimeSpan.FromSeconds(30);

    private readonly Instant _now;
    private readonly List<MonitoredGuest> _unreachable = [];
    private readonly Instant? _allAskedSince;

    public GuestFindings(IEnumerable<MonitoredGuest> guests, Instant now)
    {
        (_now, _allAskedSince) = (now, now);
        foreach (var guest in guests.Where(g => g.IsJudged))
        {
            if (guest.UnreachableSince is { } since && Failed(guest) is not null && !(since < RecheckAfter)) RecheckAfter = since;
            var compared = guest.Probes.Where(p => IsCompared(guest, p)).ToList();
            if (compared.Count > 0 && guest.UnreachableSince is not null) _unreachable.Add(guest);
            foreach (var probe in compared)
                if (probe.LastAsked is null || probe.LastAsked < _allAskedSince) _allAskedSince = probe.LastAsked;
        }
    }

    /// <summary>A guest has been unreachable since then: the others' probes are run at once if their answers are older.</summary>
    public Instant? RecheckAfter { get; }

    /// <summary>
    /// Whether a probe shows if other guests are unreachable too. It has worked from here, and its guest is not known to have failed alone.
    /// </summary>
    public static bool IsCompared(MonitoredGuest guest, ProbeState probe) =>
        (guest.IsOwn || probe.EverAnswered) && guest.State.Health is { Answers: true } && guest.Sign == GuestSign.Running;

    /// <summary>The finding about a guest of this host.</summary>
    public GuestReport OfOwn(MonitoredGuest guest)
    {
        GuestReport Report(GuestFinding finding, string detail = "") => new(guest.State.Epoch, guest.Pid, finding, detail);
        if (!guest.IsJudged)
            return guest.IsProbed && WhyDownInBackup(guest) is { } why
                ? Report(GuestFinding.FailsInBackup, why)
                : Report(GuestFinding.Pending);
        if (guest.Disks.Misses >= DiskMisses)
            return Report(GuestFinding.StorageLost, guest.Disks.Last!.Detail) with { UnreadableSince = guest.Disks.FirstMiss };
        if (guest.Sign == GuestSign.IoError) return Report(GuestFinding.StorageLost, guest.SignDetail);
        // A guest that has lost its disk may crash. A restart here would not help.
        if (guest.Disks.Misses > 0 || _now - guest.Resumes.At < ResumeHolds) return Report(GuestFinding.Pending);
        // After a restart of the agent, the journal alone knows that the disks were lost.
        if (guest.State.Health?.Failure?.Cause == FailureCause.Storage && guest.Disks.Last is null) return Report(GuestFinding.Pending);
        if (guest.Config is null) return Report(GuestFinding.Answers);
        if (guest.Sign == GuestSign.Crashed) return Report(GuestFinding.Crashed, guest.SignDetail);
        if (guest.IsInResetLoop(_now))
            return Report(
                GuestFinding.Crashed, $"it was reset {guest.Config.MaxResets} times within {Spans.Of(guest.Config.ResetWindow)}");
        if (guest.Probes.All(p => p.Is(ProbeOutcome.Answers))) return Report(GuestFinding.Answers, guest.Digest);
        if (Failed(guest) is not { } failed)
            return guest.Probes.FirstOrDefault(p => p.Unknowns >= p.Config!.Misses) is { } broken
                ? Report(GuestFinding.Doubtful, $"it cannot be checked ({broken})")
                : Report(GuestFinding.Pending);
        if (!IsSettled(guest)) return Report(GuestFinding.Pending);
        if (WhyDoubtful(guest, failed) is { } doubt) return Report(GuestFinding.Doubtful, doubt);
        return Report(GuestFinding.Fails, $"{failed}") with
        {
            IsVerified = guest.State.Health?.Verified == guest.Digest,
            IsAgentSilent = guest.Probes.Any(p => !p.IsRemote && p.Misses >= p.Config!.Misses),
        };
    }

    /// <summary>This member's check of another host's guest; null = it is not finished.</summary>
    public CheckResult? OfOther(MonitoredGuest guest)
    {
        if (guest.ToCheck!.Cause == FailureCause.Storage)
            return guest.Disks.Last?.Outcome switch
            {
                null => null,
                ProbeOutcome.Answers => CheckResult.Works,
                ProbeOutcome.Unknown => CheckResult.Unknown,
                _ => CheckResult.Fails,
            };
        if (guest.Probes.Any(p => p.Last is null)) return null;
        // Once it has had an answer during this failure, a single miss does not take that back.
        if (guest.Probes.All(p => p.HasAnswered && p.Misses < p.Config!.Misses)) return CheckResult.Works;
        if (Failed(guest) is null) return CheckResult.Unknown;
        if (!IsSettled(guest)) return null;
        return AlsoUnreachable(guest) is null ? CheckResult.Fails : CheckResult.SeveralFail;
    }

    /// <summary>
    /// The probe that says that the guest has failed. Another member counts a miss only where it has had an answer before.
    /// </summary>
    private static ProbeState? Failed(MonitoredGuest guest) => guest.IsOwn
        ? guest.Probes.Where(p => p.Misses >= p.Config!.Misses).MaxBy(p => p.Is(ProbeOutcome.Fails) ? 2 : Convert.ToInt32(p.IsRemote))
        : guest.Probes.FirstOrDefault(p => guest.ToCheck is not null && p.Misses > 0 && p.EverAnswered);

    /// <summary>An unreachable guest is judged only when all others have been probed since, and its disks have been read.</summary>
    private bool IsSettled(MonitoredGuest guest)
    {
        if (guest.IsOwn && !(guest.Disks.LastAsked >= Failed(guest)!.FirstMiss)) return false;
        return guest.UnreachableSince is not { } since || _allAskedSince >= since;
    }

    private MonitoredGuest? AlsoUnreachable(MonitoredGuest guest) =>
        guest.UnreachableSince is null ? null : _unreachable.Find(other => other != guest);

    private string? WhyDownInBackup(MonitoredGuest guest)
    {
        if (guest.Sign == GuestSign.Crashed) return guest.SignDetail;
        return Failed(guest) is { } failed && _now - failed.FirstMiss > BackupFreezes ? $"{failed}" : null;
    }

    private string? WhyDoubtful(MonitoredGuest guest, ProbeState failed)
    {
        if (AlsoUnreachable(guest) is { } other)
            return $"it is unreachable ({failed}), and so is {other.Vm}: the host or the network is probably at fault";
        if (!failed.IsRemote)
            return guest.Probes.Any(p => p.IsRemote) ? $"its guest agent is silent ({failed}), but its other probes have not failed" : null;
        var isPath = failed.Is(ProbeOutcome.Unreachable) && failed.Config!.Kind != ProbeKind.Command;
        // The agent's misses may lag behind those of the network probe.
        return isPath && guest.Probes.Any(p => !p.IsRemote && p.Is(ProbeOutcome.Answers))
            ? $"it is unreachable ({failed}), but its guest agent answers: the network is probably at fault"
            : null;
    }
}
