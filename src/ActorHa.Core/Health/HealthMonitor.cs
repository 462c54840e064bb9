using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// Decides when this member probes which guest, and reports its findings to the decision loop. A host probes its own guests at their
/// interval. All members probe the others' guests less often, so that their result counts when they are asked to check a failure.
/// </summary>
public sealed class HealthMonitor
{
    /// <summary>How long a reading of a VM's disks may take.</summary>
    public static readonly TimeSpan DiskTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The minimum time between two steps, which with <see cref="MaxPerStep"/> limits the probes to 200 a second.</summary>
    public static readonly TimeSpan ShortestStep = TimeSpan.FromMilliseconds(100);

    private const int MaxPerStep = 20;
    private const int MaxOpen = 256;

    /// <summary>The guests of other hosts are probed at this many times their interval.</summary>
    private const int OthersFactor = 6;

    private static readonly TimeSpan WhileBooting = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan DisksEvery = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LostDisksEvery = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxResumePause = TimeSpan.FromSeconds(30);

    /// <summary>Findings are repeated this often while one of them could lead to an action; see <see cref="HealthRules.Stale"/>.</summary>
    private static readonly TimeSpan RepeatEvery = TimeSpan.FromSeconds(5);

    private readonly SortedDictionary<VmName, MonitoredGuest> _guests = [];
    private readonly Dictionary<long, (MonitoredGuest Guest, ProbeState Probe)> _open = [];
    private readonly List<(long Id, ProbeAnswer Answer)> _answers = [];
    private GuestHealthReported _said = GuestHealthReported.Nothing;
    private long _lastId;

    /// <summary>When the next step is due without any input; null = never.</summary>
    public Instant? NextStep { get; private set; }

    /// <summary>Accepts the answer to a <see cref="RunProbe"/>. It counts from the next step.</summary>
    public void Hear(long id, ProbeAnswer answer) => _answers.Add((id, answer with { Detail = PlainText.Short(answer.Detail, 200) }));

    /// <summary>Accepts the hypervisor's report about a process on this host.</summary>
    public void Hear(VmName vm, int pid, GuestSign sign, string detail, Instant now) =>
        Of(vm).Hear(pid, sign, PlainText.Short(detail), now);

    /// <summary>Processes the newest state and view, and returns the effects.</summary>
    public IReadOnlyList<HealthEffect> Step(ClusterState s, View v, Instant now)
    {
        NextStep = null;
        Follow(s, v, now);
        Count(v);
        var findings = new GuestFindings(_guests.Values, now);
        List<HealthEffect> todo = [.. Resume(s, v, now), .. Probe(v, findings, now)];
        if (Report(findings, now) is { } said) todo.Add(new SayGuests(said));
        return todo;
    }

    private MonitoredGuest Of(VmName vm) => _guests.TryGetValue(vm, out var guest) ? guest : _guests[vm] = new(vm);

    private void Follow(ClusterState s, View v, Instant now)
    {
        foreach (var gone in _guests.Values.Where(guest => !s.Config.Vms.ContainsKey(guest.Vm)).ToList())
            if (!gone.Leave(now)) _guests.Remove(gone.Vm);
        // The disks of this host's guests are read even without a health block.
        foreach (var (vm, config) in s.Config.Vms)
            if (config.Health is not null || s.Owns(v.Self, vm) || _guests.ContainsKey(vm)) Of(vm).Follow(s, v, config, now);
        // This monitor is not notified when the view changes.
        if (_guests.Values.Any(guest => guest.Config is not null || guest.MayNeedResume)) WakeAt(now + WhileBooting);
        else if (_guests.Values.Any(guest => guest is { IsOwn: true, IsProbed: false })) WakeAt(now + DisksEvery);
    }

    private void Count(View v)
    {
        foreach (var (id, answer) in _answers)
        {
            if (!_open.Remove(id, out var run) || run.Probe.Open != id) continue;
            // A timeout proves nothing if this agent itself was stalled meanwhile.
            var wasLate = answer.Outcome != ProbeOutcome.Answers && v.LateAt >= run.Probe.Asked;
            run.Guest.Hear(run.Probe, wasLate ? new(ProbeOutcome.Unknown, $"the agent of {v.Self} was delayed") : answer);
        }
        _answers.Clear();
    }

    /// <summary>A full disk can be read, so the only way to learn that it has room again is to try, with growing pauses.</summary>
    private IEnumerable<HealthEffect> Resume(ClusterState s, View v, Instant now)
    {
        if (!v.Quorate || !s.Host(v.Self).IsFit) yield break;
        foreach (var guest in _guests.Values)
        {
            if (guest is not { IsJudged: true, Sign: GuestSign.IoError, State.Health: null or { Restart: null } }) continue;
            if (!(guest.Disks.LastAsked >= guest.GraceFrom) || guest.Disks.Misses > 0) continue;
            var (count, last) = now - guest.Resumes.At < MaxResumePause * 2 ? guest.Resumes : default;
            var pause = LostDisksEvery * (1 << Math.Min(count, 4));
            if (now - last < (pause < MaxResumePause ? pause : MaxResumePause)) continue;
            guest.Resumes = (count + 1, now);
            yield return new ResumeGuest(guest.Vm);
        }
    }

    private List<RunProbe> Probe(View v, GuestFindings findings, Instant now)
    {
        var due = new List<(Instant At, MonitoredGuest Guest, ProbeState Probe)>();
        foreach (var guest in _guests.Values.Where(g => g.IsProbed))
        {
            foreach (var probe in guest.Probes.Append(guest.Disks).Where(p => p.Open == 0))
            {
                if ((probe == guest.Disks ? DisksInterval(guest, v) : Interval(guest, probe, now)) is not { } interval) continue;
                var isOutdated = GuestFindings.IsCompared(guest, probe) && probe.Asked < findings.RecheckAfter;
                var at = probe.Asked is not { } asked || isOutdated ? guest.GraceFrom : asked + interval;
                if (at <= now) due.Add((at, guest, probe));
                else WakeAt(at);
            }
        }
        var room = Math.Min(MaxPerStep, MaxOpen - _open.Count);
        if (due.Count > room) WakeAt(now + ShortestStep);
        var runs = new List<RunProbe>();
        foreach (var (_, guest, probe) in due.OrderBy(d => d.Probe.Asked is { } asked && asked > d.At ? asked : d.At).Take(room))
        {
            probe.Ask(++_lastId, now);
            _open[_lastId] = (guest, probe);
            runs.Add(new RunProbe(_lastId, guest.Vm, probe.Config) { Name = probe.Name });
        }
        return runs;
    }

    /// <summary>Time between two runs of a probe; null = it is not run now.</summary>
    private static TimeSpan? Interval(MonitoredGuest guest, ProbeState probe, Instant now)
    {
        var interval = probe.Config!.Interval;
        if (guest.IsOwn && guest.Sign != GuestSign.Running) return null;
        if (guest.IsOwn) return !probe.HasAnswered && guest.IsInGrace(probe, now) && WhileBooting < interval ? WhileBooting : interval;
        if (guest.ToCheck is { } failure) return failure.Cause == FailureCause.Probe ? interval : null;
        if (guest.State.Health is not { Answers: true }) return null;
        return probe is { EverAnswered: true, Misses: > 0 } ? interval : interval * OthersFactor;
    }

    private static TimeSpan? DisksInterval(MonitoredGuest guest, View v)
    {
        if (!guest.IsJudged) return null;
        if (!guest.IsOwn) return v.IsHost && guest.ToCheck is { Cause: FailureCause.Storage } ? LostDisksEvery : null;
        if (guest.Sign == GuestSign.IoError || guest.Disks.Misses > 0) return LostDisksEvery;
        return guest.Probes.Any(p => p.FirstMiss > guest.Disks.Asked) ? TimeSpan.Zero : DisksEvery;
    }

    private GuestHealthReported? Report(GuestFindings findings, Instant now)
    {
        var own = ImmutableSortedDictionary.CreateBuilder<VmName, GuestReport>();
        var others = ImmutableSortedDictionary.CreateBuilder<VmName, CheckReport>();
        foreach (var guest in _guests.Values)
        {
            var report = guest.IsOwn ? findings.OfOwn(guest) : null;
            if (report is not null && IsNeeded(guest, report)) own[guest.Vm] = report;
            if (guest is not { IsJudged: true, ToCheck: { Cause: not FailureCause.Crash } failure }) continue;
            if (findings.OfOther(guest) is { } result) others[guest.Vm] = new(failure.Index, result);
        }
        var mayAct = others.Count > 0 || own.Values.Any(r => r.Finding is not (GuestFinding.Answers or GuestFinding.Pending));
        var isSame = own.SequenceEqual(_said.Own) && others.SequenceEqual(_said.Others);
        if (isSame && (!mayAct || now - _said.At < RepeatEvery)) return null;
        return _said = new(own.ToImmutable(), others.ToImmutable(), now);
    }

    /// <summary>Of a guest without a health block, only the loss of its disks and the end of that loss are news.</summary>
    private static bool IsNeeded(MonitoredGuest guest, GuestReport report) =>
        guest.Config is not null || report.Finding == GuestFinding.StorageLost || guest.State.Health?.Failure is not null;

    private void WakeAt(Instant at) => NextStep = NextStep < at ? NextStep : at;
}
