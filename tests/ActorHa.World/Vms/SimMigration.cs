using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// One live migration, as the hypervisors carry it out. It runs on the source's host. Who resumes which guest differs:
/// <list type="bullet">
/// <item>QEMU waits at the switch-over, and stays paused after a complete copy. The last bytes may arrive late, or never.</item>
/// <item>libvirt ends the source's process when the target confirms. Without that answer it resumes the source, though the target may
/// have a complete, paused copy.</item>
/// <item>Proxmox VE, and a person's own migration, commit by moving the configuration, and then resume the target.</item>
/// </list>
/// </summary>
internal sealed class SimMigration(WorldModel world, SimMember source, SimMember target, SimProcess from, HypervisorTask? task)
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan TcpTimeout = TimeSpan.FromSeconds(30);

    private readonly SimMember _target = target;
    private readonly BootId _targetBoot = target.Machine.Boot;
    private readonly string _driver = task is null ? world.DriverOf(from.Vm) : "proxmox";
    private SimProcess? _to;
    private bool _isAborted;
    private bool _isOver;

    /// <summary>How long the copy takes.</summary>
    public required TimeSpan Takes { get; init; }

    /// <summary>Told the outcome; for QEMU also the switch-over before it.</summary>
    public required Action<MigrationAnswer> Ended { get; set; }

    /// <summary>Whether the agents' tunnel is still there.</summary>
    public Func<bool> HasTunnel { get; init; } = () => true;

    /// <summary>QEMU: whether the agents try to resume the target without the journal.</summary>
    public bool ResumesDirectly { get; init; }

    /// <summary>How much of the guest is copied. A busy guest's last percent never is.</summary>
    public int Percent { get; private set; }

    /// <summary>When <see cref="Percent"/> last grew; null = it has not yet.</summary>
    public Instant? ProgressAt { get; private set; }

    /// <summary>When it began.</summary>
    public Instant BeganAt { get; } = world.Time.Now;

    /// <summary>Whether ActorHa leads it, and so sees its progress.</summary>
    public bool IsOurs => task is null;

    /// <summary>Whether the hypervisor is done with it.</summary>
    public bool IsOver => _isOver;

    private VmName Vm => from.Vm;

    private bool IsReachable => _target.Machine.Runs && _target.Machine.Boot == _targetBoot && world.Network.Linked(source, _target);

    private bool IsBroken => !HasTunnel() || (IsReachable && !HasTarget) || (_target.Machine.Runs && _target.Machine.Boot != _targetBoot);

    private bool HasTarget => _to is not null && _target.Machine.Has(_to);

    /// <summary>Begins it. QEMU's target is there already; the others create it behind their hook.</summary>
    public void Begin()
    {
        from.Guest.Migration = this;
        if (_driver == "qemu") _to = _target.Hypervisor.ProcessOf(Vm) is { Guest.State: GuestState.Incoming } waiting ? waiting : null;
        if (_driver == "qemu") Copy(TimeSpan.Zero, world.Time.Now);
        else if (!IsReachable) source.Hypervisor.Later(Short, () => Fail("the target does not answer"));
        else CreateTarget();
    }

    /// <summary>Aborts it, if it has not come too far.</summary>
    public void Abort()
    {
        _isAborted = true;
        if (from.Guest.State == GuestState.AtSwitchover) Fail("it was cancelled");
    }

    /// <summary>QEMU: lets the copy complete.</summary>
    public void Finish() => source.Hypervisor.Later(Short, () =>
    {
        if (_isOver) Ended(new(MigrationOutcome.Failed, "it is not at the switch-over"));
        else if (IsBroken || !source.Machine.Has(from)) Fail("the connection is broken");
        else
        {
            from.Guest.State = GuestState.Sent;
            Deliver(from.Guest.Run, world.Time.Now);
            if (ResumesDirectly) source.Hypervisor.Step("confirm", Short * 2, GiveUp);
            else End(MigrationAnswer.Done);
        }
    });

    /// <summary>QEMU: the source's agent ends its process if the target has confirmed the copy in time.</summary>
    private void GiveUp()
    {
        var isConfirmed = IsReachable && !IsBroken && _to!.Guest.State == GuestState.Paused;
        if (isConfirmed && !_isAborted && source.Machine.Has(from)) ResumeTarget(MigrationAnswer.Done with { HasLeft = true });
        else End(MigrationAnswer.Done);
    }

    private void CreateTarget()
    {
        var isAnswered = false;
        void Created(SimProcess? process)
        {
            if (process is not null)
            {
                process.Guest.IsLeftToPeople = task is not null;
                Watch(_to = process);
            }
            source.Hypervisor.Later(Short, () =>
            {
                if (isAnswered || !IsReachable) return;
                isAnswered = true;
                if (process is null) Fail("the target has refused it");
                else Copy(TimeSpan.Zero, world.Time.Now);
            });
        }

        SimProcess Create(bool isGranted) => _target.Machine.SpawnByHypervisor(
            Vm, isGranted && !from.ByHand, SimGuest.Incoming(from.Guest.Disks), _driver == "libvirt" ? from.Epoch : null);
        _target.Hypervisor.Start(new RequestStart(Vm, task ?? new(OperationKind.Migration, _driver, "")), Create, Created);
        source.Hypervisor.Later(TcpTimeout, () =>
        {
            if (!isAnswered) Fail("the target does not answer");
            isAnswered = true;
        });
    }

    /// <summary>A target whose stream breaks exits. One whose source is merely gone waits for ever.</summary>
    private void Watch(SimProcess to) => _target.Hypervisor.Later(Tick, () =>
    {
        if (!HasTarget || to.Guest.State != GuestState.Incoming) return;
        if (!HasTunnel()) WorldModel.EndVm(_target, to, byGuest: false);
        else if (!_isOver && source.Machine.Has(from)) Watch(to);
    });

    private void Copy(TimeSpan done, Instant heard) => source.Hypervisor.Later(Tick, () =>
    {
        var percent = (int)Math.Min(99, 100 * done / (Takes + Tick));
        if (percent > Percent) (Percent, ProgressAt) = (percent, world.Time.Now);
        if (_isAborted) Fail("it was cancelled");
        else if (!source.Machine.Has(from)) Fail("its process has ended");
        else if (IsBroken || (!IsReachable && world.Time.Now - heard > TcpTimeout)) Fail("the connection is broken");
        else if (!IsReachable) Copy(done, heard);
        else if (done < Takes || world.BusyGuests.Contains(Vm)) Copy(done + Tick, world.Time.Now);
        else Step("pause", Pause);
    });

    private void Pause()
    {
        if (_driver == "qemu")
        {
            from.Guest.State = GuestState.AtSwitchover;
            Ended(new(MigrationOutcome.AtSwitchover));
            if (_isAborted) Fail("it was cancelled");
            return;
        }
        from.Guest.State = GuestState.Sent;
        Step("complete", () =>
        {
            if (!IsReachable || IsBroken) Fail("the connection is broken");
            else
            {
                Complete(from.Guest.Run);
                if (_driver == "libvirt") Step("confirm", Confirm);
                else Step("commit", Commit);
            }
        });
    }

    private void Confirm()
    {
        if (!IsReachable || IsBroken)
        {
            Fail("the target's answer is lost");
            return;
        }
        ResumeTarget(MigrationAnswer.Done);
    }

    /// <summary>The source's agent does that through the tunnel.</summary>
    private void ResumeTarget(MigrationAnswer answer)
    {
        from.Guest.State = GuestState.Left;
        Step("resume", () =>
        {
            if (IsReachable && HasTarget && HasTunnel()) _target.Machine.Resume(_to!);
            Leave(answer);
        }, needsProcess: false);
    }

    private void Commit()
    {
        if (!IsReachable || !HasTarget || _isAborted || SimReplication.Of(world, Vm)?.Migrate(source, _target, task is not null) == false)
        {
            Fail("the target does not answer");
            return;
        }
        (from.Guest.State, _to!.Guest.IsUncommitted) = (GuestState.Left, false);
        Step("resume", () =>
        {
            var isResumed = IsReachable && HasTarget;
            if (isResumed) _target.Machine.Resume(_to);
            Step("clean up", () => Leave(isResumed ? MigrationAnswer.Done : new(MigrationOutcome.Failed, "it has finished with problems")));
        }, needsProcess: false);
    }

    private void Step(string name, Action action, bool needsProcess = true) => source.Hypervisor.Step(name, Short, () =>
    {
        if (needsProcess && from.Guest.State != GuestState.Left && !source.Machine.Has(from)) Fail("its process has ended");
        else action();
    });

    private void Deliver(long? run, Instant since) => world.Time.After(Short, () =>
    {
        if (!HasTarget || !source.Machine.Powered || world.Time.Now - since > TcpTimeout) return;
        if (!HasTunnel()) _target.Machine.OnRunning(EndTarget);
        else if (IsReachable && source.Machine.Runs) Complete(run);
        else world.Time.After(Tick, () => Deliver(run, since));
    });

    private void Complete(long? run)
    {
        (_to!.Guest.State, _to.Guest.Run, _to.Guest.IsUncommitted) = (GuestState.Paused, run, _driver == "proxmox");
        _to.Guest.SourceDisks = from.Guest.Disks;
    }

    private void Leave(MigrationAnswer answer)
    {
        from.Guest.HasMoved = true;
        from.Guest.State = GuestState.Left;
        world.Audit.Counts.Departures++;
        if (source.Machine.Has(from) && !source.Machine.Unkillable.Contains(Vm)) WorldModel.EndVm(source, from, byGuest: false);
        End(answer);
    }

    private void Fail(string why)
    {
        if (_isOver) return;
        // libvirt's target keeps a complete copy when only its answer was lost.
        if (IsReachable && (_driver != "libvirt" || _to?.Guest.State == GuestState.Incoming)) EndTarget();
        if (source.Machine.Has(from)) source.Machine.Resume(from);
        End(new(MigrationOutcome.Failed, why));
    }

    private void EndTarget()
    {
        if (HasTarget && !_to!.Guest.IsExecuting && !_target.Machine.Unkillable.Contains(Vm))
            WorldModel.EndVm(_target, _to, byGuest: false);
    }

    private void End(MigrationAnswer answer)
    {
        _isOver = true;
        Ended(answer);
    }
}
