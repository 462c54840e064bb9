namespace ActorHa.Core;

/// <summary>
/// The state machine of one VM's supervisor on this host. It executes each order once, one at a time and in journal order, and reports what
/// it sees. A stop is repeated if its result is lost. The completion of an earlier order never ends a later one.
/// </summary>
public sealed class VmLifecycle(Instant started, TimeSpan retry)
{
    /// <summary>A killed process is usually reaped in much less, however large its memory was.</summary>
    internal static readonly TimeSpan KillTakes = TimeSpan.FromSeconds(10);

    private readonly OrderProgress _orders = new(started, retry);
    private readonly ScanProgress _scans = new();
    private readonly TrackedProcess _process = new();
    private readonly MigrationSteps _migration = new();

    /// <summary>The effects of the message that is being handled.</summary>
    private List<VmEffect> _effects = [];

    private bool _hasReported;

    /// <summary>Whether the VM's condition has ever been known.</summary>
    private bool _hasKnownCondition;

    /// <summary>The last scan found no process, and the hypervisor did not say how that has ended.</summary>
    private bool _awaitsExplanation;

    /// <summary>The observation from before the hypervisor stopped responding, if it showed no process.</summary>
    private VmObservation? _goneBefore;

    /// <summary>The VM's disks, as the hypervisor last reported them.</summary>
    private LiveDisks? _disks;

    /// <summary>What the hypervisor was doing to the VM at the last scan.</summary>
    private VmActivity _activity = VmActivity.None;

    /// <summary>When the newest step of a migration was answered. A scan from before that may have missed its process.</summary>
    private Instant _migratedAt = started;

    /// <summary>The observation that was last reported.</summary>
    public VmObservation Seen { get; private set; } = new(VmCondition.Unknown, null, 0, 0, "not checked yet", started);

    /// <summary>Whether the journal has the VM running on this host, or has not been read to its end yet.</summary>
    public Func<bool> MayBeRecordedAsRunning { get; init; } = () => false;

    /// <summary>Whether the VM has no process here, and no answer of the hypervisor and no poll is awaited.</summary>
    public bool IsAtRest =>
        Seen.IsGone
        && Seen.Activity == VmActivity.None
        && _orders is { IsIdle: true, IsReplicating: false }
        && Order.Migration is null
        && !_scans.IsPollScheduled;

    private VmOrder Order => _orders.Current;

    private bool IsRunning => Seen.Condition == VmCondition.Running;

    /// <summary>Whether something is under way whose end only a scan shows.</summary>
    private bool NeedsPolling => Order.IsPolled || _activity.IsStarting || _awaitsExplanation || Seen.IsRebooting;

    /// <summary>Whether the observation is about the newest start.</summary>
    private bool SeesLastStart => Seen.Order != 0 && Seen.Order == _orders.LastStart;

    /// <summary>
    /// Whether the hypervisor's record of a migration can be about the end of the last process. Later that record would be out of date,
    /// because the VM may have had other owners since.
    /// </summary>
    private bool IsEndUnexplained => _process.MayRun || !_scans.HasScanned;

    /// <summary>Processes a message, and returns the effects.</summary>
    /// <param name="message">The message.</param>
    /// <param name="now">This member's clock.</param>
    /// <param name="disks">The VM's disks as the hypervisor knows them now: no end is reported without them.</param>
    public IReadOnlyList<VmEffect> Receive(VmMessage message, Instant now, LiveDisks? disks = null)
    {
        _effects = [];
        _disks = disks ?? _disks;
        Dispatch(message, now);

        if (_orders.IsIdle) ExecuteOrder(now);
        _migration.Work(Order.Migration, now, _effects);
        _orders.BeginReplication(_effects);
        _orders.StopCopying(_effects);

        if (_hasReported || disks is not null) Report(Seen);
        if (NeedsPolling) _scans.SchedulePoll(_effects);
        if (_orders.IsIdle) _scans.RequestFor(Order.Search, _effects);
        return _effects;
    }

    private void Dispatch(VmMessage message, Instant now)
    {
        Action? handle = message switch
        {
            VmOrdered ordered => () => OnOrdered(ordered.Order, now),
            VmScanned scan => () => OnScanned(scan, now),
            VmScanFailed failure => () => OnScanFailed(failure.Why, now),
            VmStarted start => () => OnStarted(start, now),
            VmStopped stop => () => OnStopped(stop, now),
            VmLeftRunning left => () => OnLeftRunning(left, now),
            VmEnded end => () => OnEnded(end, now),
            VmMigrated step => () => OnMigrationStep(step, now),
            VmReplicated step => () => OnReplicationStep(step),
            VmPoll => () => OnPoll(),
            // It only lets time pass.
            VmTick => null,
        };
        handle?.Invoke();
    }

    private void OnOrdered(VmOrder order, Instant now)
    {
        _scans.OnOrder(_orders, order, now);
        _orders.Replace(order);
    }

    private void OnScanned(VmScanned scan, Instant now)
    {
        _awaitsExplanation = scan.Activity.IsIncomplete && HasEndedUnwatched(scan);
        if (_awaitsExplanation)
        {
            OnScanFailed("its process is gone, and its hypervisor does not answer whether somebody has stopped it", now);
            return;
        }

        _scans.OnScanEnded(hasFailed: false);
        if (!_orders.IsIdle || IsOutdated(scan)) return;

        // A hypervisor that has not answered in time says nothing about a start that goes on.
        _activity = scan.Activity.IsIncomplete ? scan.Activity with { IsStarting = _activity.IsStarting } : scan.Activity;
        _migration.Copied(scan.Activity.CopiedPercent, now);
        if (scan is { Pid: null, Activity.WasMigrated: true } && IsEndUnexplained) NoteMigratedAway();
        _scans.Accept(scan.Asked, _orders);

        if (scan.Pid is { } pid) OnProcessFound(pid, scan.Epoch, now);
        else OnNoProcessFound(scan.Activity.EndedBy, now);

        // The scan itself is reported, even if nothing else has changed.
        Report(Seen);
    }

    /// <summary>
    /// A VM that ended while no agent was running has crashed, or was stopped, hibernated or migrated. Only its hypervisor knows which.
    /// A VM that fails over to this host is not recorded as running here, so it does not wait for that answer.
    /// </summary>
    private bool HasEndedUnwatched(VmScanned scan) => scan.Pid is null && !_hasKnownCondition && MayBeRecordedAsRunning();

    /// <summary>A scan that did not begin after the current observation may have missed that change.</summary>
    private bool IsOutdated(VmScanned scan)
    {
        if (scan.Asked < _migratedAt) return true;
        return _hasReported ? scan.Asked <= Seen.Since : scan.Asked < Seen.Since;
    }

    private void OnProcessFound(int pid, Epoch? epoch, Instant now)
    {
        var isSameProcess = pid == Seen.Pid && epoch == Seen.Epoch;
        if (IsRunning && isSameProcess) return;

        // If the process has appeared since the last stop, that stop's index tells the rules that this is another process.
        var order = IsRunning || SeesLastStart ? Seen.Order : _orders.LastStop;
        Report(new(VmCondition.Running, epoch, order, pid, "found", now));
    }

    private void OnNoProcessFound(HypervisorTask? endedBy, Instant now)
    {
        _process.OnMissing(endedBy);
        var wasUnknown = Seen.Condition == VmCondition.Unknown;
        if (IsRunning) Report(Gone());
        else if (wasUnknown && SeesLastStart) Report(_goneBefore ?? Gone());
        else if (wasUnknown) Report(new(VmCondition.Absent, null, 0, 0, "", now));

        VmObservation Gone() => new(VmCondition.Ended, Seen.Epoch, Seen.Order, 0, "its process is gone", now);
    }

    private void OnScanFailed(string why, Instant now)
    {
        _scans.OnScanEnded(hasFailed: true);
        if (!_orders.IsIdle) return;

        // A start, even a blocked one, is remembered while the hypervisor does not respond.
        if (Seen.IsGone) _goneBefore = Seen;
        var unknown = new VmObservation(VmCondition.Unknown, null, 0, 0, why, now);
        Report(SeesLastStart ? unknown with { Epoch = Seen.Epoch, Order = Seen.Order } : unknown);
    }

    private void OnStarted(VmStarted start, Instant now)
    {
        var order = _orders.InFlight;
        _orders.EndStart(start.IsBlocked);
        _activity = _activity with { IsStarting = start.GoesOn };
        if (start.Started)
        {
            Report(new(VmCondition.Running, start.Epoch, order, start.Pid, start.Detail, now));
            return;
        }

        var failed = new VmObservation(VmCondition.StartFailed, start.Epoch, order, 0, start.Detail, now);
        Report(failed with { Blocked = _orders.BlockedStarts, MayHaveMoved = start.MayHaveMoved });
    }

    private void OnStopped(VmStopped stop, Instant now)
    {
        if (stop.WasMigrated && IsEndUnexplained) NoteMigratedAway();
        _process.OnStopped(stop);

        var order = _orders.InFlight;
        _orders.EndStop(stop.Drained, now);
        if (stop.Drained) Report(new(VmCondition.Absent, null, order, 0, stop.Detail, now));
        else Report(new(VmCondition.Unknown, Seen.Epoch, order, Seen.Pid, $"could not be stopped: {stop.Detail}", now));
    }

    private void OnLeftRunning(VmLeftRunning left, Instant now)
    {
        _orders.EndStopWithGuestRunning();
        Report(new(VmCondition.Running, left.Epoch, _orders.LastStop, left.Pid, "its guest has not shut down", now));
    }

    private void OnEnded(VmEnded end, Instant now)
    {
        if (!IsRunning || end.Pid != Seen.Pid) return;
        _process.OnEnded(end);
        if (end.WasMigrated) NoteMigratedAway();
        // Only a later scan can show that no new process follows.
        if (end.By?.Kind == OperationKind.Reboot) _activity = _activity with { IsBusy = true };

        var condition = end.ByGuest ? VmCondition.GuestShutdown : VmCondition.Ended;
        Report(new(condition, Seen.Epoch, Seen.Order, 0, end.Detail, now));
    }

    private void OnMigrationStep(VmMigrated step, Instant now)
    {
        _migration.Answer(step);
        if (step.Step is MigrationStep.Check or MigrationStep.CheckStart or MigrationStep.Close) return;

        // The VM counts as busy until the next scan, because the step may have created a process that no scan has seen yet.
        _migratedAt = now;
        _activity = _activity with { IsBusy = true, IsInert = null };
        if (step.Answer.Pid > 0 && _orders.IsIdle) OnProcessFound(step.Answer.Pid, step.Answer.Epoch, now);
    }

    private void OnReplicationStep(VmReplicated step)
    {
        if (_orders.TryEndReplication(step)) Report(Seen);
    }

    private void OnPoll()
    {
        _scans.OnPollDue();
        if (NeedsPolling) _effects.Add(new ScanForVm());
    }

    private void NoteMigratedAway()
    {
        if (_orders.HasOrder) _process.OnMigratedAway(Order.Epoch);
    }

    private void ExecuteOrder(Instant now)
    {
        if (Order.Mode is VmMode.Start) ExecuteStart(now);
        else if (Order.Mode is VmMode.Stop or VmMode.StopStray) ExecuteStop(now);
    }

    private void ExecuteStart(Instant now)
    {
        var wasExecuted = Order.Index <= _orders.LastStart;

        // A stray copy was found before the end of the started process was reported, and that copy is gone too.
        if (wasExecuted && Seen.Condition == VmCondition.Absent)
            Report(new(VmCondition.StartFailed, Order.Epoch, Order.Index, 0, "its start produced no process", now)
            {
                Blocked = _orders.BlockedStarts,
            });
        if (wasExecuted || Seen.Condition == VmCondition.Unknown) return;

        // A process of another epoch is a stray, and the start waits for its end.
        if (!IsRunning) BeginStart(now);
        else if (Seen.Epoch == Order.Epoch) AdoptRunningProcess();
    }

    /// <summary>
    /// A process of the order's epoch fulfils the order. Its end is then the end of this order, even before it was confirmed active, or no
    /// rule would act on that end.
    /// </summary>
    private void AdoptRunningProcess()
    {
        _orders.SkipStart();
        Report(Seen with { Order = Order.Index });
    }

    private void BeginStart(Instant now)
    {
        _orders.BeginStart();
        _process.OnStarting();
        Report(new(VmCondition.Starting, Order.Epoch, Order.Index, 0, "being started", now));
        _effects.Add(new StartVm(Order.Epoch, Order.Definition)
        {
            Driver = Order.Driver,
            Records = Order.Records,
            ClearHosts = Order.ClearHosts,
            RestoresMemory = Order.RestoresMemory,
        });
    }

    private void ExecuteStop(Instant now)
    {
        var wasExecuted = Order.Index <= _orders.LastStop;
        if (wasExecuted && IsStillStopped()) return;
        // The guest has had its time. The journal ends this order now, or allows the kill.
        var isGraceOver = Order.Index == _orders.LeftRunningBy;
        if (isGraceOver && !Order.MayKill && !Seen.IsGone) return;
        if (now < _orders.RetryStopAt)
        {
            _effects.Add(new WakeVm(_orders.RetryStopAt - now));
            return;
        }

        var killsNow = Order.Mode == VmMode.StopStray || (isGraceOver && Order.MayKill);
        if (isGraceOver && IsRunning) _process.OnKilledAfterGrace();
        _orders.BeginStop();
        Report(new(VmCondition.Stopping, Seen.Epoch, Order.Index, Seen.Pid, "being stopped", now));
        _effects.Add(new StopVm(killsNow ? TimeSpan.Zero : Order.Grace) { MayKill = Order.MayKill });
    }

    /// <summary>
    /// Whether the observation still shows the result of the executed stop. If the hypervisor has not responded since, or another process
    /// has come and gone, nothing shows that the VM was drained. Stopping it again is quick.
    /// </summary>
    private bool IsStillStopped() => Seen.Condition switch
    {
        VmCondition.Absent => Seen.Order == Order.Index,
        // A stray copy gets its own entry before it is stopped. A process of this epoch was migrated away and back, and is stopped again.
        VmCondition.Running => Order.Mode == VmMode.StopStray || Seen.Epoch != Order.Epoch,
        VmCondition.Unknown => true,
        _ => false,
    };

    /// <summary>Completes an observation, and sends it to the decision loop if more than its time has changed.</summary>
    private void Report(VmObservation seen)
    {
        if (seen.Condition == VmCondition.Running) _process.OnRunning(seen.Pid, seen.Epoch);
        if (seen.Condition != VmCondition.Unknown) _goneBefore = null;
        _hasKnownCondition |= seen.Condition != VmCondition.Unknown;

        var complete = Complete(seen);
        if (complete with { Since = Seen.Since } == Seen) return;
        Seen = complete;
        _hasReported = true;
        _effects.Add(new ReportVm(complete));
    }

    private VmObservation Complete(VmObservation seen)
    {
        var disks = _disks?.Pid == _process.Pid ? _disks : null;
        return seen with
        {
            LookedSince = _scans.AnsweredAddition,
            SearchedSince = _scans.AnsweredSearch,
            MayHaveMoved = seen.MayHaveMoved || _process.MayHaveMoved,
            MigratedUnder = _process.MigratedUnder,
            Disks = disks,
            DisksEpoch = disks is null ? null : _process.Epoch,
            Activity = _migration.IsWorking ? _activity with { IsBusy = true } : _activity,
            EndedBy = _process.EndedBy,
            WasKilled = _process.WasKilled,
            LeftRunningBy = _orders.LeftRunningBy,
            Migration = _migration.Report,
            Replicated = _orders.Replicated,
            MigrationSince = _migration.Report.Steps.IsEmpty ? default : _migratedAt,
        };
    }
}
