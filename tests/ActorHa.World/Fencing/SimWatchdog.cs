using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// A host's watchdog: the timer chip, which resets the machine whatever its processes do, and the agent's hand on it. The
/// chip runs on a clock of its own, also while the host hangs; only the loss of power stops it. The hand looks at order and
/// clock before each act that restarts the timer, and the host may hang between the look and the act.
/// </summary>
public sealed class SimWatchdog(WorldModel world, SimMember member)
{
    /// <summary>Time between two turns of the hand: that of the agent's thread.</summary>
    public static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan LookToAct = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(10);
    private WatchdogOrder _order = WatchdogOrder.Nothing;

    /// <summary>The agent's file in the runtime folder, which lasts until the host boots.</summary>
    private WatchdogOrder? _stored;

    private WatchdogReport _said = WatchdogReport.Closed;
    private Instant? _due;
    private TimeSpan _timeout;
    private int _allowedExpiries = 1;
    private Instant? _awaited;
    private TimeSpan? _leftAsleep;
    private bool _open;
    private bool _acting;
    private int _turning;

    /// <summary>The driver has <c>nowayout</c>, which holds even after the watchdog has left the configuration.</summary>
    private bool _cannotStop;

    /// <summary>Speed of the chip's clock against the world's.</summary>
    public double ChipRate { get; set; } = 1;

    /// <summary>Its driver's name for it.</summary>
    public string Identity { get; set; } = "simulated chip";

    /// <summary>How often it must run out before it resets the host. Intel's TCO timer needs 2, also when ACPI describes it.</summary>
    public int Expiries { get; set; } = 1;

    /// <summary>It has passed a drill before the run begins.</summary>
    public bool IsDrilled { get; set; } = true;

    /// <summary>systemd keeps the device open when the agent ends.</summary>
    public bool StaysOpen { get; set; }

    /// <summary>The driver refuses every act; a timer that runs already runs on.</summary>
    public bool Refuses { get; set; }

    /// <summary>Takes feedings and never resets anything: a device that lies.</summary>
    public bool Broken { get; set; }

    /// <summary>Its time was up and it reset nothing: nobody can know, until it is fed again.</summary>
    public bool Lied { get; private set; }

    /// <summary>The timer runs.</summary>
    public bool Runs => _due is not null;

    /// <summary>Times that it has reset the host.</summary>
    public int Resets { get; private set; }

    /// <summary>When the host was last unable to feed, whosever fault that was.</summary>
    internal Instant Unable { get; private set; }

    /// <summary>Called when the hand has looked and may feed, with the rest of its right to; null where nothing limits it.</summary>
    public Action<TimeSpan?>? Looked { get; set; }

    /// <summary>The mind's order has changed.</summary>
    internal void Obey(WatchdogOrder order)
    {
        _order = order;
        _stored = order.Mode == WatchdogMode.Feed ? order with { Releases = 0 } : null;
        if (order.Config is not null) StartThread();
    }

    /// <summary>An agent starts. Returns until when it may feed by its predecessor's permission.</summary>
    internal Instant? Begin()
    {
        _order = _stored ?? _order;
        if (IsIdle || _stored is not null) StartThread();
        return _stored?.Until;
    }

    /// <summary>The agent is gone: the kernel closes the device without the magic letter, and feeds once more (watchdog_release).</summary>
    internal void Closed()
    {
        if (_open && !StaysOpen && member.Machine is { Powered: true } machine && (!machine.Frozen || machine.KernelLives)) Feed();
        (_open, _acting, _order, _said) = (false, false, WatchdogOrder.Nothing, WatchdogReport.Closed);
    }

    /// <summary>The hand loses its order, or the timer stops, too: for those who check the checks.</summary>
    public void Forget(bool running = true) => (_order, _due) = (WatchdogOrder.Nothing, running ? _due : null);

    /// <summary>Without power nothing counts.</summary>
    internal void PowerLost() => (_due, _open, _leftAsleep, _stored) = (null, false, null, null);

    /// <summary>The host is suspended, and the timer with it.</summary>
    internal void Sleep() => (_leftAsleep, _due) = (_leftAsleep ?? _due - world.Time.Now, null);

    /// <summary>The timer goes on where it stood.</summary>
    internal void Wake()
    {
        if (_leftAsleep is not { } left) return;
        (_due, _leftAsleep, Unable) = (world.Time.Now + left, null, world.Time.Now);
        Await();
    }

    /// <summary>Notes whether the host could feed.</summary>
    internal void Note()
    {
        if (Runs && (Wellness.Now(world, member) is not null || member.Mind is not { ReadOnly: null } || member.MindStuck || Refuses
            || world.Journal.State.Host(member.Name) is { IsClosed: true } or { WatchdogDrill.Timer: not null })) Unable = world.Time.Now;
    }

    private bool IsIdle => Runs && _timeout > WatchdogTiming.MaxTimeout;

    private void StartThread()
    {
        if (_turning == member.Life) return;
        _turning = member.Life;
        Again(member.Life);
    }

    private void Again(int life) => world.Time.After(Turn, () => member.Machine.OnRunning(() =>
    {
        if (life != member.Life) return;
        if (!_acting) Step(life);
        Again(life);
    }));

    private void Step(int life)
    {
        switch (_order)
        {
            case { Mode: WatchdogMode.Hold or WatchdogMode.Feed } o when !IsSetFor(o) && o.MayFeed(member.Machine.Now):
                Act(life, () =>
                {
                    if (Refuses) { Say(new WatchdogReport(WatchdogCondition.Failed, TimeSpan.Zero, "the driver refuses")); return; }
                    _allowedExpiries = WatchdogExpiries.Of(Identity, o.FirmwareCountsTwice);
                    (_open, _timeout) = (true, o.Timeout / _allowedExpiries);
                    _cannotStop = o.Config is { NeedsNowayout: true };
                    Feed();
                    Say(new(WatchdogCondition.Live, o.Timeout, $"{o.Config?.Device}, {_timeout.TotalSeconds:0} s")
                    {
                        Set = _timeout,
                        Releases = o.Releases,
                        Device = o.Config?.Device ?? "",
                        Identity = Identity,
                        StaysOpen = StaysOpen,
                    });
                });
                break;
            case { Mode: WatchdogMode.Hold or WatchdogMode.Feed } o when _open && o.MayFeed(member.Machine.Now):
                Act(life, FeedOrFail);
                break;
            case { Mode: WatchdogMode.Release } o when _open:
                if (_cannotStop || o.Config is { NeedsNowayout: true }) { Act(life, KeepIdle); break; }
                (_due, _open) = (null, false);
                Say(WatchdogReport.Closed);
                break;
            // Left running by an agent that died: nothing binds the host, so it is fed until it may be switched off.
            case { Mode: WatchdogMode.Release } when Runs:
            case { Mode: WatchdogMode.Leave } when IsIdle:
                Act(life, () => { if (!Refuses) _open = true; FeedOrFail(); });
                break;
        }
    }

    private bool IsSetFor(WatchdogOrder order) => _open
        && order.Believe(_said).Condition == WatchdogCondition.Live
        && _allowedExpiries == WatchdogExpiries.Of(Identity, order.FirmwareCountsTwice);

    private void KeepIdle()
    {
        if (!Refuses)
        {
            _timeout = Longest;
            Say(WatchdogReport.Closed);
        }
        FeedOrFail();
    }

    private void Act(int life, Action act)
    {
        _acting = true;
        Looked?.Invoke(_order.Mode == WatchdogMode.Feed ? _order.Until - member.Machine.Now : null);
        world.Time.After(LookToAct, () => member.Machine.OnRunning(() =>
        {
            if (life != member.Life) return;
            _acting = false;
            act();
        }));
    }

    private void FeedOrFail()
    {
        if (!Refuses) { Feed(); return; }
        // The hand closes what does not work; the chip runs on.
        _open = false;
        Say(new WatchdogReport(WatchdogCondition.Failed, TimeSpan.Zero, "the driver refuses"));
    }

    private void Feed()
    {
        _due = world.Time.Now + (_timeout * Expiries / ChipRate);
        if (_awaited is null || _due < _awaited) Await();
    }

    private void Await()
    {
        var at = _awaited = _due!.Value;
        world.Time.After(at.Value - world.Time.Now, () =>
        {
            // The time-out was made shorter meanwhile.
            if (_awaited != at) return;
            _awaited = null;
            if (_due is not { } due) return;
            if (world.Time.Now < due) { Await(); return; }
            _due = null;
            Lied = Broken;
            if (!Broken) Fire();
        });
    }

    private void Fire()
    {
        world.Audit.WatchdogReset(member, world.Time.Now - Unable);
        world.Say("watchdog", $"{member.Name} is reset");
        Resets++;
        member.Machine.PowerOff(fence: false);
        member.Machine.PowerOn();
    }

    private void Say(WatchdogReport report)
    {
        if (report == _said) return;
        _said = report;
        member.Tell(new WatchdogReported(report));
    }
}
