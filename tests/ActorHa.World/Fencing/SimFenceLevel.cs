using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// The devices of one fence level. They are truthful unless told otherwise. A power-off command may be lost, ignored or late. It has no
/// effect outside its time window, which an SNMPv3 engine enforces for a chassis, and the driver for the other kinds.
/// </summary>
public sealed class SimFenceLevel(WorldModel world)
{
    /// <summary>RFC 3414 section 3.2: a message further away than this from the engine's time is refused.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromSeconds(150);

    /// <summary>Patience of a member with one answer.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan Way = TimeSpan.FromMilliseconds(3);
    private readonly List<Action> _held = [];
    private readonly HashSet<(SimMember By, SimMachine Target)> _lied = [];
    private readonly Dictionary<SimMachine, Instant> _strikes = [];
    private readonly LateDrillCuts _lateCuts = new(world);
    private bool _once;
    private long _boots = 1;
    private Instant _started;

    /// <summary>What kind they are.</summary>
    public DeviceKind Kind { get; internal set; }

    /// <summary>Does not answer.</summary>
    public bool Silent { get; set; }

    /// <summary>Accepts SETs and does nothing.</summary>
    public bool Ignores { get; set; }

    /// <summary>Takes SETs, answers none.</summary>
    public bool Mute { get; set; }

    /// <summary>Says this instead of the truth.</summary>
    public Power? Odd { get; set; }

    /// <summary>The next reading says off, whatever is true: one false answer.</summary>
    public bool Glitch { get; set; }

    /// <summary>
    /// The next reading says off, unless the last answer to that reader about that slot was false too: a device that lies twice in
    /// succession defeats every rule of the journal (docs/internals/safety.md), and is no single failure.
    /// </summary>
    public void LieOnce() => _once = true;

    /// <summary>The next reading is answered by another chassis that has the same address by mistake: that slot is dark there.</summary>
    public bool Stranger { get; set; }

    /// <summary>What each answer to a reading needs more for its way back than the question needed for its way there.</summary>
    public TimeSpan LateAnswers { get; set; }

    /// <summary>When it last said off of a blade that was on.</summary>
    public Instant LastLie { get; private set; } = new(long.MinValue / 2);

    /// <summary>When it last said off of a blade that was on, whyever.</summary>
    private Instant LastFalseOff { get; set; } = new(long.MinValue / 2);

    /// <summary>Time from SET to darkness.</summary>
    public TimeSpan OffLatency { get; set; } = TimeSpan.FromMilliseconds(20);

    /// <summary>Takes the place of <see cref="OffLatency"/> in drills, see <see cref="LateDrillCuts"/>; null = it does not.</summary>
    public TimeSpan? DrillLatency { get; set; }

    /// <summary>How long a BMC or a plug's meter still shows a host as running after it has lost its power.</summary>
    public TimeSpan ShowsOffAfter { get; set; }

    /// <summary>Whether a machine's device is unreachable now, for a reason that only its site knows.</summary>
    public Predicate<SimMachine>? IsUnreachable { get; set; }

    /// <summary>Holds SETs back until released (a SET that arrives late).</summary>
    public bool Holds { get; set; }

    /// <summary>Longest time that a held SET is held when it is not released by hand.</summary>
    public TimeSpan? HoldsFor { get; set; }

    /// <summary>Longest delay of each way of a question and its answer.</summary>
    public TimeSpan Delay { get; set; }

    /// <summary>It is reached through a fence agent that ends so much later than the chassis has answered.</summary>
    public TimeSpan SlowAgent { get; set; }

    /// <summary>A blade that was forced off switches itself on again after this.</summary>
    public TimeSpan? OnAgain { get; set; }

    /// <summary>The first two slots are wired the wrong way round.</summary>
    public bool Swapped { get; set; }

    /// <summary>The GUID that its BMCs have instead of their hosts' UUIDs; null = they have those.</summary>
    public string? ForeignGuid { get; set; }

    /// <summary>Whether a member gets prompt and true answers about a host, and its commands for that host take effect.</summary>
    public bool Shows(SimMember reader, SimMember host)
    {
        var isFaulty = Silent || Ignores || Mute || Holds || Odd is not null || Delay + LateAnswers + SlowAgent > TimeSpan.Zero;
        var isUnreachable = host.Machine.BmcIsDead || IsUnreachable?.Invoke(host.Machine) == true || !world.Network.ReachesChassis(reader);
        return !isFaulty && !isUnreachable && host.Machine.Supply.HasMains;
    }

    /// <summary>Held SETs arrive now.</summary>
    public void ReleaseHeld()
    {
        Holds = false;
        foreach (var set in _held.ToArray()) set();
        _held.Clear();
    }

    /// <summary>Its management module restarts.</summary>
    /// <param name="keepsBoots">It has kept its count of boots: then older stamps are void; else its clock begins again under the same count.</param>
    public void Restart(bool keepsBoots)
    {
        if (keepsBoots) _boots++;
        _started = world.Time.Now;
    }

    /// <summary>A power is cut by a member's SET, whatever the journal says: for those who check the checks.</summary>
    public void Cut(SimMachine machine, SimMember by) => Hit(machine, by);

    /// <summary>All faults end; what was held arrives.</summary>
    public void Heal()
    {
        (Silent, Ignores, Mute, Glitch, _once, Stranger, Odd, OnAgain, HoldsFor) = (false, false, false, false, false, false, null, null, null);
        (OffLatency, Delay, LateAnswers, SlowAgent) = (TimeSpan.FromMilliseconds(20), TimeSpan.Zero, TimeSpan.Zero, TimeSpan.Zero);
        ReleaseHeld();
    }

    /// <summary>
    /// When that member last had a reason to take the blade for off though it was on. Who fell asleep over a false answer takes that up as
    /// it wakes: a life that was read off is over, however long ago that was. One that it heard the truth after excuses no later sleep.
    /// </summary>
    internal Instant SaidOff(SimMember by, SimMachine target) =>
        _lied.Contains((by, target)) && by.Machine.WokeAt > LastFalseOff && by.Machine.FrozeAt - LastFalseOff <= Patience * 2 ? by.Machine.WokeAt : LastFalseOff;

    /// <summary>Reads a slot.</summary>
    internal void Read(SimMember by, SimMachine target, Action<PowerReading> told)
    {
        if (!Hears(by, target)) { Later(by, Patience, () => told(PowerReading.Unknown("no answer"))); return; }
        var (there, back) = (Way + world.UpTo(Delay), Way + world.UpTo(Delay) + LateAnswers);
        PowerReading? read = null;
        var asked = by.Machine.Now;
        // The answer says how it was when the question arrived, not when the answer does.
        if (there + back <= Patience) world.Time.After(there, () =>
        {
            if (Stranger)
            {
                (Stranger, LastLie, LastFalseOff) = (false, world.Time.Now, world.Time.Now);
                read = new PowerReading(Power.Off, "another chassis", "presence 1, power LED 0");
                return;
            }
            var lies = Glitch || (_once && !_lied.Contains((by, target)));
            var power = Odd ?? (lies ? Power.Off : PowerOf(Slot(target)));
            if (lies) (LastLie, Glitch, _once) = (world.Time.Now, false, false);
            if (power == Power.Off && target.Powered) LastFalseOff = world.Time.Now;
            if (power == Power.Off && Slot(target).Powered) _lied.Add((by, target));
            else _lied.Remove((by, target));
            read = new PowerReading(power, Name, $"presence 1, power LED {(power == Power.Off ? 0 : power == Power.On ? 2 : 1)}");
        });
        Later(by, there + back <= Patience ? there + back + SlowAgent : Patience, () =>
        {
            if (read is not null) Heard(by);
            told(read ?? PowerReading.Unknown("no answer"));
        });
    }

    /// <summary>Forces a slot off, under a stamp.</summary>
    internal void Set(SimMember by, SimMachine target, ChassisStamp? stamp, Action<PowerCommandEnded> told)
    {
        if (stamp is null) { Later(by, TimeSpan.Zero, () => told(new(true, true, "not sent: the chassis has not been heard yet"))); return; }
        // A frozen executor's stamp is old when it wakes; the driver does not send it.
        if (by.Machine.Now - stamp.TakenAt > OwnWindow)
        {
            Later(by, TimeSpan.Zero, () => told(new(true, true, $"not sent: the stamp is older than {OwnWindow.TotalSeconds:0} s")));
            return;
        }

        if (!Hears(by, target)) { Later(by, Patience, () => told(new(false, false, "no answer"))); return; }
        bool Takes() => stamp.Boots == _boots && (EngineTime - stamp.Time).Duration() <= OwnWindow;
        void Effect()
        {
            if (!Takes()) return;
            if (!Ignores) world.Time.After(OffLatency, () => Hit(Slot(target), by));
        }
        if (Holds)
        {
            _held.Add(Effect);
            if (HoldsFor is { } longest) world.Time.After(world.UpTo(longest), () => { if (_held.Remove(Effect)) Effect(); });
            Later(by, Patience, () => told(new(false, false, "no answer")));
            return;
        }
        var (there, back) = (Way + world.UpTo(Delay), Way + world.UpTo(Delay));
        var took = false;
        world.Time.After(there, () =>
        {
            took = Takes();
            if (took && !Ignores && !Swapped && DrillLatency is { } late && _lateCuts.TryAdd(target, late, () => Hit(target, by))) return;
            if (took && !Ignores) _strikes[Slot(target)] = world.Time.Now + OffLatency;
            Effect();
        });
        var answered = !Mute && there + back <= Patience;
        Later(by, answered ? there + back + SlowAgent : Patience, () =>
        {
            if (answered) Heard(by);
            told(new(answered, answered && !took, !answered ? "no answer" : took ? "accepted" : "outside the time window"));
        });
    }

    /// <summary>An order to switch it off came in time and was taken, and its power is still to be cut by it.</summary>
    internal bool IsAboutToStrike(SimMachine machine) =>
        (_strikes.TryGetValue(machine, out var at) && at > world.Time.Now) || _lateCuts.IsPending(machine);

    /// <summary>Switches a slot on.</summary>
    internal void On(SimMember by, SimMachine target, Action<PowerCommandEnded> told)
    {
        if (!Hears(by, target)) { Later(by, Patience, () => told(new(false, false, "no answer"))); return; }
        world.Time.After(TimeSpan.FromMilliseconds(5), () => SwitchOn(Slot(target)));
        Later(by, TimeSpan.FromMilliseconds(5), () => told(new(true, false, "accepted")));
    }

    /// <summary>Whether the configured plug is the host's; null = that cannot be said. An outlet can only show that it is on.</summary>
    internal bool? IsPlugOf(SimMember by, SimMachine target, IReadOnlyList<string> macs, bool isKnownToRun)
    {
        if (!Hears(by, target)) return null;
        Heard(by);
        if (Kind.IsOutlet()) return isKnownToRun ? true : null;
        return macs.Contains(Slot(target).Hardware.Card);
    }

    /// <summary>The power state that a periodic check reads.</summary>
    internal Power ShownInCheck(SimMember by, SimMachine target) => Hears(by, target) ? Odd ?? PowerOf(Slot(target)) : Power.Unknown;

    /// <summary>The stamp for a member's next power-off commands. That of a chassis needs an earlier answer.</summary>
    internal ChassisStamp? StampFor(SimMember by) =>
        Kind == DeviceKind.Chassis ? by.Fencers.Engine?.At(by.Machine.Now) : new(_boots, EngineTime, by.Machine.Now);

    /// <summary>Its name in a story.</summary>
    internal string Name => Kind.ToString().ToLowerInvariant();

    /// <summary>
    /// The IPMI driver begins within 20 s and is killed after 31 s. An HTTP driver begins within 60 s, and ends after 30 s.
    /// </summary>
    private TimeSpan OwnWindow => Kind switch
    {
        DeviceKind.Bmc => TimeSpan.FromSeconds(51),
        DeviceKind.Plug => TimeSpan.FromSeconds(90),
        _ => Window,
    };

    private TimeSpan EngineTime => world.Time.Now - _started;

    private SimMachine Slot(SimMachine target) => Swapped && target.Slot <= 2 ? world.Hosts[2 - target.Slot].Machine : target;

    private bool Hears(SimMember by, SimMachine target)
    {
        if (Silent || !world.Network.ReachesChassis(by)) return false;
        if (target.BmcIsDead && this == world.Chassis) return false;
        if (IsUnreachable?.Invoke(target) == true) return false;
        return Kind switch
        {
            DeviceKind.Bmc => target.Supply.RunsBmc,
            DeviceKind.Plug => target.Supply.HasMains,
            _ => world.Hosts.Any(host => host.Machine.Supply.HasMains),
        };
    }

    private Power PowerOf(SimMachine machine)
    {
        var isLate = !machine.Powered && world.Time.Now - machine.DarkAt < ShowsOffAfter;
        if (isLate) return Kind.IsOutlet() && !machine.Supply.IsOutletOn ? Power.Unknown : Power.On;
        if (!Kind.IsOutlet()) return machine.Powered ? Power.On : Power.Off;
        if (!machine.Supply.IsOutletOn) return Power.Off;
        return Kind == DeviceKind.Plug && !machine.Powered ? Power.NoLoad : Power.On;
    }

    private void Heard(SimMember by)
    {
        if (Kind == DeviceKind.Chassis) by.Fencers.Engine = new ChassisStamp(_boots, EngineTime, by.Machine.Now);
    }

    private void Hit(SimMachine machine, SimMember by)
    {
        var wasRunning = machine.Powered && !(Kind.IsOutlet() && machine.Supply.HasSecondCord);
        if (wasRunning && Swapped && world.Journal.State.Host(Slot(machine).Name).Drill is not null)
            world.Audit.Power.HitByDrill(machine, by);
        else if (wasRunning) world.Audit.PoweredOff(machine, by, Name);
        if (Kind.IsOutlet()) machine.Supply.SetOutlet(isOn: false);
        else machine.PowerOff(fence: true);
        if (wasRunning && OnAgain is { } after) world.Time.After(after, () => SwitchOn(machine));
    }

    private void SwitchOn(SimMachine machine)
    {
        if (Kind.IsOutlet()) machine.Supply.SetOutlet(isOn: true);
        else if (machine.Supply.IsLive) machine.PowerOn();
    }

    private void Later(SimMember by, TimeSpan delay, Action told)
    {
        var life = by.Life;
        world.Time.After(delay, () => { if (life == by.Life) told(); });
    }
}

/// <summary>The chassis' clock at one moment, as a member knows it.</summary>
/// <param name="Boots">Its count of boots.</param>
/// <param name="Time">Its time.</param>
/// <param name="TakenAt">When that was, on the member's own clock.</param>
public sealed record ChassisStamp(long Boots, TimeSpan Time, Instant TakenAt)
{
    /// <summary>The same, told at another moment of the member's clock.</summary>
    public ChassisStamp At(Instant now) => this with { Time = Time + (now - TakenAt), TakenAt = now };
}
