namespace ActorHa.Core;

/// <summary>
/// Sends quorum probes, to learn whether a majority accepts this member's writes. A probe writes the member's own key in etcd, and returns
/// the journal's head and the keys of all members. Between two writes, <see cref="RestingProbes"/> only read. At most one is in flight.
/// </summary>
internal sealed class QuorumProber(
    DecisionContext context, AppliedJournal journal, JournalReader reader, Majority majority, WatchdogOrderPublisher watchdog)
{
    /// <summary>During a live migration both hosts probe this often, and each sees the other's probes.</summary>
    private static readonly TimeSpan MigrationInterval = TimeSpan.FromMilliseconds(150);

    /// <summary>The last value of each key under which a machine with a duplicate name has probed.</summary>
    private readonly Dictionary<MemberName, string> _namesakeValues = [];

    private bool _isInFlight;
    private bool _isReading;
    private Instant _lastSent;
    private Instant _nextDue = context.View.Started;
    private QuorumProbeSettled? _lastAccepted;

    /// <summary>When the last accepted write was sent; null = a probe has failed since.</summary>
    private Instant? _wroteAt;

    private bool IsMigrating => MigrationOrders.NeedsFastProbes(journal.State, context.View.Self);

    public void SendIfDue()
    {
        if (_isInFlight || !IsDue()) return;
        _isInFlight = true;
        _lastSent = context.Now;
        _nextDue = context.Now + journal.Timers.Pulse;
        var key = ProbeKey();
        var hasJustWritten = context.Now - _wroteAt < RestingProbes.WriteEvery;
        _isReading = hasJustWritten && key == context.View.Self && RestingProbes.MayRead(journal.State, context.View);
        context.Emit(new SendQuorumProbe(context.Now) { As = key, MayOnlyRead = _isReading });
    }

    public void OnSettled(QuorumProbeSettled probe)
    {
        _isInFlight = false;
        var refusal = probe.Accepted ? "" : probe.Detail;
        context.View = context.View with { Full = probe.Full, NearlyFull = probe.NearlyFull, VotersSay = refusal };
        if (!probe.Accepted)
        {
            _wroteAt = null;
            return;
        }

        NoteMajority(probe);
        NoteNamesakes(probe);
        if (_isReading) return;

        _wroteAt = probe.Sent;
        NoteWriters(probe);
        if (journal.IsTrusted) watchdog.OnProbeAccepted(probe, journal.Head);
    }

    /// <summary>Notes that this generation of the journal exists. Writes from before a newer generation no longer give a quorum.</summary>
    public void NoteGeneration(long generation, Instant at)
    {
        if (reader.IsLoaded && generation > journal.Head.Lineage) majority.NoteGeneration(generation, at);
    }

    private bool IsDue()
    {
        if (context.Now >= _nextDue) return true;
        return context.Now - _lastSent >= MigrationInterval && IsMigrating;
    }

    /// <summary>A machine that yields to another of the same name probes under a reserved name, so that all members learn of it.</summary>
    private MemberName ProbeKey()
    {
        var yields = journal.HasYielded || MemberRules.OtherMachine(journal.State, context.View) is not null;
        return yields ? Namesakes.Of(context.View.Self) : context.View.Self;
    }

    private void NoteMajority(QuorumProbeSettled probe)
    {
        if (probe.Head is not { } head || head.Position <= journal.Head.Position)
        {
            majority.NoteAccepted(probe.Sent);
            return;
        }

        majority.NoteAcceptedAhead(probe.Sent, head);
        NoteGeneration(head.Lineage, probe.Sent);
        reader.RequestRead();
    }

    /// <summary>A namesake's key counts only when its value changes, because that agent may be long gone.</summary>
    private void NoteNamesakes(QuorumProbeSettled probe)
    {
        foreach (var (key, value) in probe.Pulses)
        {
            if (Namesakes.MemberOf(key) is not { } member) continue;
            var hasChanged = _namesakeValues.TryGetValue(key, out var known) && known != value;
            if (hasChanged) context.View = context.View with { Namesakes = context.View.Namesakes.SetItem(member, context.Now) };
            _namesakeValues[key] = value;
        }
    }

    /// <summary>A member whose key has changed between two of our probes had a quorum after the first of them was sent.</summary>
    private void NoteWriters(QuorumProbeSettled probe)
    {
        var previous = _lastAccepted;
        _lastAccepted = probe;
        if (previous is null || !IsMigrating) return;

        var writers = context.View.WroteAfter;
        foreach (var (member, value) in probe.Pulses)
            if (previous.Pulses.GetValueOrDefault(member) != value) writers = writers.SetItem(member, previous.Sent);
        context.View = context.View with { WroteAfter = writers.SetItem(context.View.Self, probe.Sent) };
    }
}
