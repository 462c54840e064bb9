namespace ActorHa.Core;

/// <summary>
/// The state machine of one VM's supervisor on this host. It executes each order once, one at a time and in journal order, and reports what
/// it sees. A stop is repeated if its result is lost. The completion of an earlier order never ends a later one.
/// </summary>
public sealed class VmLifecycle(Instant started, TimeSpan retry)
{
    /// <summary>A killed process is usually reaped in much less, however large its memory was.</summary>
    internal static readonly TimeSpan KillTakes = TimeSpan.FromSeconds(10);

    /// <summary>Hypervisors do not announce the end of a task.</summary>
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(500);

    private readonly MigrationSteps _migration = new();
    private VmOrder _order = VmOrder.Watch(Epoch.None);
    private VmObservation _seen = new(VmCondition.Unknown, null, 0, 0, "not checked yet", started);
    private bool _ordered;
    private bool _known;
    private bool _hasLooked;
    private long _started;
    private long _stopped;
    private long _busy;
    private Instant _retryAt = started;

    /// <summary>When a configuration last added the VM; and the newest such entry that was followed by a scan.</summary>
    private Instant? _broughtAt;
    private long _lookedSince;

    /// <summary>When the newest search for the VM was learned of; the newest that was answered; whether a scan is requested.</summary>
    private Instant? _searchAt;
    private long _searchedSince;
    private bool _isLooking;

    /// <summary>The last process ended unobserved, or in a way that a migration ends: true until another one is started or found.</summary>
    private bool _vanished;

    /// <summary>See <see cref="VmObservation.MigratedUnder"/>.</summary>
    private Epoch? _migratedUnder;

    /// <summary>A process was seen, and its end was not.</summary>
    private bool _mayRun;

    /// <summary>The observation from before the hypervisor stopped responding, if it showed no process.</summary>
    private VmObservation? _goneBefore;

    /// <summary>Starts in a row that were blocked.</summary>
    private int _blocked;

    /// <summary>The process that was seen running last, since the newest start; and what the hypervisor says of the VM's disks.</summary>
    private (int Pid, Epoch? Epoch) _process;
    private LiveDisks? _disks;

    /// <summary>What the hypervisor was doing at the last search, and the task that ended the last process.</summary>
    private VmActivity _activity = VmActivity.None;
    private HypervisorTask? _endedBy;
    private bool _isPolling;

    /// <summary>When the newest step of a migration was answered. A search from before that may have missed its process.</summary>
    private Instant _migratedAt = started;

    /// <summary>The newest step with its replicated disks that was begun, and the newest answer.</summary>
    private long _replicating;
    private VmReplicated? _replicated;

    /// <summary>What is seen now.</summary>
    public VmObservation Seen => _seen;

    /// <summary>Whether something is under way whose end only a scan shows.</summary>
    private bool IsPolled => _order.IsPolled || _activity.IsStarting;

    /// <summary>Processes a message, and returns the effects.</summary>
    /// <param name="message">The message.</param>
    /// <param name="now">This member's clock.</param>
    /// <param name="disks">The VM's disks as the hypervisor knows them now: no end is reported without them.</param>
    public IReadOnlyList<VmEffect> Receive(VmMessage message, Instant now, LiveDisks? disks = null)
    {
        var todo = new List<VmEffect>();
        _disks = disks ?? _disks;
        if (message is VmLooked or VmNotSeen) _isLooking = message is VmNotSeen;
        switch (message)
        {
            case VmOrdered o:
                if (_ordered && o.Order.Added > _order.Added) _broughtAt = now;
                if (o.Order.Search > _order.Search) (_searchAt, _isLooking) = (now, false);
                (_order, _ordered) = (o.Order, true);
                break;
            // A scan that did not begin after the current observation may have missed the change, and is ignored. So is one from before
            // this supervisor started.
            case VmLooked l when l.Asked < _migratedAt:
                break;
            case VmLooked l when _busy == 0 && (l.Asked > _seen.Since || (!_known && l.Asked == _seen.Since)):
                // A hypervisor that has not answered in time says nothing about a start that goes on.
                _activity = l.Activity.IsIncomplete ? l.Activity with { IsStarting = _activity.IsStarting } : l.Activity;
                _migration.Copied(l.Activity.CopiedPercent, now);
                if (l.Pid is null) _endedBy ??= l.Activity.EndedBy;
                // Later it would be out of date, because the VM may have had other owners since.
                NoteMigration(l.Activity.WasMigrated && l.Pid is null && (_mayRun || !_hasLooked));
                _hasLooked |= _ordered;
                if (l.Asked.IsNewerThan(_broughtAt)) _lookedSince = _order.Added;
                if (l.Asked.IsNewerThan(_searchAt)) _searchedSince = Math.Max(_searchedSince, _order.Search);
                Look(l, now, todo);
                // The scan itself is reported, even if nothing has changed.
                See(_seen, todo);
                break;
            case VmNotSeen n when _busy == 0:
                // A start, even a blocked one, is remembered while the hypervisor does not respond.
                if (_seen.IsGone) _goneBefore = _seen;
                See(new(VmCondition.Unknown, Started ? _seen.Epoch : null, Started ? _seen.Order : 0, 0, n.Why, now), todo);
                break;
            case VmStarted a:
                _blocked = a.IsBlocked ? _blocked + 1 : 0;
                _activity = _activity with { IsStarting = a.GoesOn };
                See(a.Started
                    ? new(VmCondition.Running, a.Epoch, _busy, a.Pid, a.Detail, now)
                    : new(VmCondition.StartFailed, a.Epoch, _busy, 0, a.Detail, now)
                    { Blocked = _blocked, MayHaveMoved = a.MayHaveMoved }, todo);
                _busy = 0;
                break;
            case VmStopped s:
                _vanished |= s.MayHaveMoved;
                NoteMigration(s.WasMigrated && (_mayRun || !_hasLooked));
                _mayRun &= !s.Drained;
                _blocked = 0;
                if (s.Drained) _stopped = _busy;
                else _retryAt = now + retry;
                See(s.Drained
                    ? new(VmCondition.Absent, null, _busy, 0, s.Detail, now)
                    : new(VmCondition.Unknown, _seen.Epoch, _busy, _seen.Pid, $"could not be stopped: {s.Detail}", now), todo);
                _busy = 0;
                break;
            case VmEnded e when _seen.Condition == VmCondition.Running && e.Pid == _seen.Pid:
                (_vanished, _mayRun, _endedBy) = (e.MayHaveMoved, false, e.By);
                NoteMigration(e.WasMigrated);
                See(new(e.ByGuest ? VmCondition.GuestShutdown : VmCondition.Ended, _seen.Epoch, _seen.Order, 0, e.Detail, now), todo);
                break;
            case VmMigrated m:
                Migrated(m, now, todo);
                break;
            case VmReplicated r when r.Index == _replicating:
                _replicated = r;
                See(_seen, todo);
                break;
            case VmPoll:
                _isPolling = false;
                if (IsPolled) todo.Add(new LookForVm());
                break;
        }
        Work(now, todo);
        _migration.Work(_order.Migration, now, todo);
        if (_order.Replication is { } step && step.Index > _replicating)
        {
            _replicating = step.Index;
            todo.Add(new ReplicateVm(step));
        }
        if (_known || disks is not null) See(_seen, todo);
        if (IsPolled && !_isPolling)
        {
            _isPolling = true;
            todo.Add(new PollVm(PollEvery));
        }
        if (_order.Search > _searchedSince && _busy == 0 && !_isLooking)
        {
            _isLooking = true;
            todo.Add(new LookForVm());
        }
        return todo;
    }

    private void Migrated(VmMigrated m, Instant now, List<VmEffect> todo)
    {
        _migration.Answer(m);
        if (m.Step is MigrationStep.Check or MigrationStep.CheckStart or MigrationStep.Close) return;
        // Busy until the next search: the step may have created a process that none has seen yet.
        (_migratedAt, _activity) = (now, _activity with { IsBusy = true, IsInert = null });
        if (m.Answer.Pid > 0 && _busy == 0) Look(new VmLooked(m.Answer.Pid, m.Answer.Epoch, now), now, todo);
    }

    private void NoteMigration(bool hasEndedTheProcess)
    {
        if (hasEndedTheProcess && _ordered) _migratedUnder = _order.Epoch;
    }

    private void Work(Instant now, List<VmEffect> todo)
    {
        if (_busy != 0) return;
        switch (_order.Mode)
        {
            // A stray copy was found before the started process' end was reported, and that copy is gone too.
            case VmMode.Start when _order.Index <= _started && _seen.Condition == VmCondition.Absent:
                See(new(VmCondition.StartFailed, _order.Epoch, _order.Index, 0, "its start produced no process", now), todo);
                break;
            case VmMode.Start when _order.Index <= _started || _seen.Condition == VmCondition.Unknown:
                break;
            case VmMode.Start when _seen.Condition == VmCondition.Running:
                // A process of this epoch is adopted, which fulfils the order. Its end is then the end of this order, even before it was
                // confirmed active, or nobody would act on it. A process of another epoch is a stray, and the start waits for its end.
                if (_seen.Epoch == _order.Epoch)
                {
                    _started = _order.Index;
                    See(_seen with { Order = _order.Index }, todo);
                }
                break;
            case VmMode.Start:
                (_busy, _started) = (_order.Index, _order.Index);
                (_process, _vanished, _endedBy, _migratedUnder) = (default, false, null, null);
                See(new(VmCondition.Starting, _order.Epoch, _order.Index, 0, "being started", now), todo);
                todo.Add(new StartVm(_order.Epoch, _order.Definition)
                {
                    Driver = _order.Driver,
                    Records = _order.Records,
                    ClearHosts = _order.ClearHosts,
                    RestoresMemory = _order.RestoresMemory,
                });
                break;
            case VmMode.Stop or VmMode.StopStray when IsStopped:
                break;
            case VmMode.Stop or VmMode.StopStray when now >= _retryAt:
                _busy = _order.Index;
                See(new(VmCondition.Stopping, _seen.Epoch, _order.Index, _seen.Pid, "being stopped", now), todo);
                todo.Add(new StopVm(_order.Mode == VmMode.Stop ? _order.Grace : TimeSpan.Zero));
                break;
            case VmMode.Stop or VmMode.StopStray:
                todo.Add(new WakeVm(_retryAt - now));
                break;
        }
    }

    /// <summary>
    /// Whether the stop order was executed, and the observation still shows that. If the hypervisor has not responded since, or another
    /// process has come and gone, nothing shows that the VM was drained. Stopping it again is quick.
    /// </summary>
    private bool IsStopped => _order.Index <= _stopped && _seen.Condition switch
    {
        VmCondition.Absent => _seen.Order == _order.Index,
        // A stray copy gets its own entry before it is stopped. A process with this epoch that was migrated away and back is the one to
        // stop.
        VmCondition.Running => _order.Mode == VmMode.StopStray || _seen.Epoch != _order.Epoch,
        VmCondition.Unknown => true,
        _ => false,
    };

    private void Look(VmLooked l, Instant now, List<VmEffect> todo)
    {
        var running = _seen.Condition == VmCondition.Running;
        // Its end was not reported.
        if (l.Pid is null && _mayRun) _vanished = true;
        _mayRun &= l.Pid is not null;
        if (l.Pid is { } pid)
        {
            // It has appeared since the last stop. That stop's number tells the rules that this is another process.
            if (!running || pid != _seen.Pid || l.Epoch != _seen.Epoch) See(new(VmCondition.Running, l.Epoch, running || Started ? _seen.Order : _stopped, pid, "found", now), todo);
        }
        else if (running) See(new(VmCondition.Ended, _seen.Epoch, _seen.Order, 0, "its process is gone", now), todo);
        else if (_seen.Condition == VmCondition.Unknown && Started)
            See(_goneBefore ?? new(VmCondition.Ended, _seen.Epoch, _seen.Order, 0, "its process is gone", now), todo);
        else if (_seen.Condition == VmCondition.Unknown) See(new(VmCondition.Absent, null, 0, 0, "", now), todo);
    }

    /// <summary>What is seen reports on the newest start.</summary>
    private bool Started => _seen.Order != 0 && _seen.Order == _started;

    private void See(VmObservation seen, List<VmEffect> todo)
    {
        if (seen.Condition == VmCondition.Running)
            (_process, _vanished, _mayRun, _endedBy, _migratedUnder) = ((seen.Pid, seen.Epoch), false, true, null, null);
        if (seen.Condition != VmCondition.Unknown) _goneBefore = null;
        var disks = _disks?.Pid == _process.Pid ? _disks : null;
        seen = seen with
        {
            LookedSince = _lookedSince,
            SearchedSince = _searchedSince,
            MayHaveMoved = seen.MayHaveMoved || _vanished,
            MigratedUnder = _migratedUnder,
            Disks = disks,
            DisksEpoch = disks is null ? null : _process.Epoch,
            Activity = _migration.IsWorking && !_activity.IsBusy ? _activity with { IsBusy = true } : _activity,
            EndedBy = _endedBy,
            Migration = _migration.Report,
            Replicated = _replicated,
            MigrationSince = _migration.Report.Steps.IsEmpty ? default : _migratedAt,
        };
        if (seen with { Since = _seen.Since } == _seen) return;
        (_seen, _known) = (seen, true);
        todo.Add(new SayVm(seen));
    }
}
