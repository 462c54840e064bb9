using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// One member: the very state machines that ship, with a shell of virtual time around them instead of mailboxes, sockets
/// and drivers. Letters among its actors are taken one after the other; a starved agent takes them late, a frozen machine's
/// wait until it wakes (see <see cref="Mail"/>), a dead agent's are gone.
/// </summary>
public sealed partial class SimMember : ILetterBox
{
    private readonly WorldModel _world;
    private readonly Mail _letters;
    private readonly Dictionary<long, Action<AnswerCommand>> _asked = [];
    private static readonly DecisionTick Tick = new();
    private SimTimer? _turn;
    private bool _draining;
    private bool _unwell;
    private bool _hasStoredReports;
    private Instant _busyUntil;
    private Instant _probeAt;
    private SendQuorumProbe? _probe;
    private BootId? _firstOf;
    private int _runs;
    private long _tickets;

    internal SimMember(WorldModel world, MemberName name, int slot, int number)
    {
        (_world, Number, IsHost, _letters) = (world, number, slot > 0, new Mail(world.Turns));
        Machine = new SimMachine(world, name, slot);
        Heart = new SimHeart(world, this);
        Links = new SimLinks(world, this);
        Fencers = new SimFencers(world, this);
        Supervisors = new SimSupervisors(world, this);
        Health = new SimHealthJob(world, this);
        Hypervisor = new SimHypervisor(world, this);
        Storage = new SimStorageDriver(world, this);
        Watchdog = new SimWatchdog(world, this);
        Copy = new SimCopy(world, this);
        Secrets = new SimSecrets(world, this);
    }

    /// <summary>Its name.</summary>
    public MemberName Name => Machine.Name;

    /// <summary>Its place among the members.</summary>
    public int Number { get; }

    /// <summary>Its machine.</summary>
    public SimMachine Machine { get; }

    /// <summary>Whether it runs VMs.</summary>
    public bool IsHost { get; }

    /// <summary>Whether it has an etcd member.</summary>
    public bool IsVoter => Number < _world.Voters;

    /// <summary>Its beats and what it hears of others.</summary>
    internal SimHeart Heart { get; }

    internal SimLinks Links { get; }

    /// <summary>Its fencers.</summary>
    internal SimFencers Fencers { get; }

    /// <summary>Its supervisors of VMs.</summary>
    internal SimSupervisors Supervisors { get; }

    /// <summary>Its monitor of guests.</summary>
    internal SimHealthJob Health { get; }

    /// <summary>Its hypervisor's tasks and hook.</summary>
    public SimHypervisor Hypervisor { get; }

    /// <summary>Its storage drivers.</summary>
    public SimStorageDriver Storage { get; }

    /// <summary>Its watchdog; it does nothing where none is configured.</summary>
    public SimWatchdog Watchdog { get; }

    /// <summary>The peers whose heartbeats arrive, also before it has read the journal.</summary>
    public IEnumerable<MemberName> Senders => Heart.Senders;

    /// <summary>Its copy of the journal.</summary>
    public SimCopy Copy { get; }

    /// <summary>The store that it uses: the world's, unless a recovery has left it behind.</summary>
    public SimJournal Journal { get => field ?? _world.Journal; internal set; }

    /// <summary>The highest head on its own disk.</summary>
    internal JournalHead? Seen { get; set; }

    /// <summary>The hosts with another CA, as its disk has them.</summary>
    internal ImmutableArray<MemberName> OtherAuthority { get; set; } = [];

    /// <summary>Its keys.</summary>
    public SimSecrets Secrets { get; }

    /// <summary>Its etcd member answers (it is a process of its own).</summary>
    public bool EtcdUp { get; set; } = true;

    /// <summary>Its mind does not turn, its beats go on.</summary>
    public bool MindStuck { get; set; }

    /// <summary>Its watch on the journal says nothing.</summary>
    public bool WatchSilent { get; set; }

    /// <summary>Its watch of the journal misses news, tells others late, and some more than once.</summary>
    public bool WatchConfused { get; set; }

    /// <summary>When another member last got a heartbeat of it, or an answer of its etcd.</summary>
    public Instant LastSignAt { get; internal set; }

    /// <summary>It hears no datagram.</summary>
    public bool Deaf { get; set; }

    /// <summary>Its agent has announced that it stops, and is to be back by then.</summary>
    internal Instant StopsUntil { get; set; }

    /// <summary>Longest time that its agent needs for one letter: a starved processor.</summary>
    public TimeSpan Lag { get; set; }

    /// <summary>Longest lateness of its beats.</summary>
    public TimeSpan BeatLag { get; set; }

    /// <summary>Does not come up by itself when it dies (nobody restarts it).</summary>
    public bool AgentHeldDown { get; set; }

    /// <summary>ActorHa is set up on it. Until it joins, a machine runs no agent and has no hook.</summary>
    public bool IsInstalled { get; set; } = true;

    /// <summary>Whether the configuration in force names it.</summary>
    public bool IsConfigured => !IsHost || _world.Journal.State.Config.Hosts.ContainsKey(Name);

    /// <summary>Its mind; null while the agent is down.</summary>
    public DecisionEngine? Mind { get; private set; }

    /// <summary>Number of this agent's life: whatever was meant for another is dropped.</summary>
    internal int Life { get; private set; }

    /// <summary>The version that its next agent process declares. The rules are always today's.</summary>
    public Version InstalledVersion { get; set; } = Readers.Today;

    /// <summary>The version that its latest agent process has declared.</summary>
    internal Version AgentVersion { get => field ?? InstalledVersion; private set; }

    /// <summary>This agent process.</summary>
    internal AgentRun Run => RunOf(_runs, AgentVersion);

    /// <summary>The name of a member's first, second, … agent process.</summary>
    public static AgentRun RunOf(int number, Version? version = null) => AgentRun.Of(version ?? Readers.Today, $"run{number}");

    /// <summary>When this agent began.</summary>
    internal Instant Began { get; private set; }

    /// <summary>Whether it is the first one of this boot.</summary>
    internal bool IsFirst { get; private set; }

    /// <summary>How long the letter at hand has waited.</summary>
    internal TimeSpan Waited { get; private set; }

    /// <summary>When the mind last turned, on its own clock.</summary>
    internal Instant? Turned { get; private set; }

    /// <summary>When it was last found unable to defend itself.</summary>
    internal Instant Unwell { get; private set; }

    /// <summary>Since when its agent is away, or its mind stuck.</summary>
    internal Instant? AwaySince { get; private set; }

    /// <summary>The newest entry of a line that it has on its own disk as seen; 0 = it has seen nothing of that line.</summary>
    public long SeenIn(long line) => Seen is { } head && head.Lineage == line ? head.Index : 0;

    /// <summary>Notes whether it could defend itself.</summary>
    internal void Note()
    {
        // Who hung, or was cut off, as its agent ended was heard last before that: by less than suspicion, or its grace begins anew.
        AwaySince = Mind is null || MindStuck ? AwaySince ?? _world.Time.Now - (_unwell ? _world.Journal.State.Config.Timers.SuspectAfter : TimeSpan.Zero) : null;
        _unwell = Wellness.Now(_world, this) is not null;
        if (_unwell) Unwell = _world.Time.Now;
        Watchdog.Note();
        _world.Audit.Note(this, !_unwell);
    }

    /// <summary>Hooks of tests: called before an effect of the mind is carried out; false = the agent dies there.</summary>
    public Func<QuorumEffect, bool>? Gate { get; set; }

    /// <summary>Answers to commands, newest last.</summary>
    public List<AnswerCommand> Answers { get; } = [];

    /// <summary><c>actorha join</c> is run on it.</summary>
    public void Join()
    {
        IsInstalled = true;
        StartAgent();
    }

    /// <summary>The agent process starts.</summary>
    public void StartAgent()
    {
        if (Mind is not null || AgentHeldDown || !IsInstalled || !Machine.Runs || !Machine.Booted) return;
        var now = Machine.Now;
        Life++;
        _runs++;
        _probeAt = now;
        AgentVersion = InstalledVersion;
        var inheritedFeedUntil = Watchdog.Begin();
        (Turned, Began, IsFirst, _firstOf) = (null, _world.Time.Now, _firstOf != Machine.Boot, Machine.Boot);
        Mind = new DecisionEngine(new View
        {
            Self = Name,
            Run = Run,
            IsHost = IsHost,
            Boot = Machine.Boot,
            Macs = IsHost ? Machine.Hardware.Macs : [],
            Hardware = new(Machine.Hardware.Uuid, "", HasBattery: false),
            CanSleep = _world.CanSleep.Contains(Name) ? "sleep targets are not masked" : "",
            DisksOf = (_, config) => _world.Storage.DisksOf(config.Definition),
            CanMigrate = IsHost && _world.Operations,
            InheritedFeedUntil = inheritedFeedUntil,
            Keys = Secrets,
            Growth = _world.CheckpointEvery is { } entries ? new() { MaxEntries = entries } : new(),
            Started = now,
            Now = now,
        }, Seen, OtherAuthority);
        var cadence = _world.Cadence;
        Heart.Begin();
        Links.Begin();
        if (cadence.Watch is { } watch) Every(() => watch, Heart.Tick);
        if (cadence.Mind is { } mind) Every(() => mind, due => Post(this, Tick, due));
        else (_turn = Reminder(this, Tick)).Set(TimeSpan.Zero);
        Every(() => cadence.Beat + _world.UpTo(BeatLag), () =>
        {
            Heart.Beat();
            ProbeVoters();
        });
        if (_world.Rotates) Every(() => TimeSpan.FromSeconds(1), _ => { if (Secrets.Step() is { } step) Ask(step, _ => { }); });
        Supervisors.Begin();
        Storage.Begin();
        Health.Begin();
        Fencers.Begin();
        Copy.Offer();
        _world.Recovery.Started(this);
    }

    /// <summary>As <c>EtcdHealthMonitor</c>, but without the reports that no rule needs.</summary>
    private void ProbeVoters()
    {
        if (Mind is null || Machine.Now < _probeAt) return;
        _probeAt = Machine.Now + SilentVoters.ProbeEvery;
        var unanswered = SimForecast.SilentVotersOf(_world, this);
        var gathersEvidence = VoterEvidence.IsNeededBy(Mind.State, Name);
        var keptUp = _world.Members.Where(voter => gathersEvidence && voter.IsVoter)
            .ToDictionary(voter => voter.Name, voter => !unanswered.Contains(voter.Name) && voter.Journal.KeepsUp(voter));
        var isNews = keptUp.Count + Mind.View.VoterEvidence.Count > 0 || !unanswered.Order().SequenceEqual(Mind.View.SilentVoters.Keys);
        if (isNews) Tell(new VotersProbed([.. unanswered], keptUp));
    }

    /// <summary>The agent process dies; VM processes stay.</summary>
    public void KillAgent()
    {
        Mind = null;
        MindStuck = false;
        Life++;
        _letters.Clear();
        _hasStoredReports = false;
        Heart.End();
        Fencers.End();
        Supervisors.End();
        Watchdog.Closed();
    }

    /// <summary>The agent dies and is started again.</summary>
    public void CrashAgent(TimeSpan back)
    {
        KillAgent();
        var boot = Machine.Boot;
        _world.Time.After(back, () => Machine.OnRunning(() => { if (Machine.Boot == boot) StartAgent(); }));
    }

    /// <summary>The machine wakes: what waited happens.</summary>
    internal void Wake()
    {
        Heart.Wake();
        Drain();
    }

    /// <summary>An operator's command at this member.</summary>
    public void Command(Command command)
    {
        _world.Audit.CommandGiven(this, command);
        var given = _world.Time.Now;
        Ask(command, answer =>
        {
            // A real agent forwards these too, so the operator sees no refusal.
            if (answer.Because.StartsWith("only hosts use the fence devices", StringComparison.Ordinal) && FencerFor(command) is { } fencer)
            {
                _world.Audit.Commands.Answered(this, command, given, answer);
                fencer.Command(command);
                return;
            }

            Answers.Add(answer);
            if (!answer.Accepted) _world.Say(Name.Value, $"refused: {answer.Because}");
            _world.Audit.Commands.Answered(this, command, given, answer);
            if (answer.Because.StartsWith("a witness may not", StringComparison.Ordinal))
                _world.Hosts.FirstOrDefault(host => host is { Machine.Runs: true, Mind.View.Quorate: true })?.Command(command);
        });
    }

    /// <summary>A hook's or an operator's request. The answer never comes if the agent dies.</summary>
    internal void Ask(Command command, Action<AnswerCommand> then)
    {
        _asked[++_tickets] = then;
        Tell(new CommandReceived(_tickets, command));
    }

    private SimMember? FencerFor(Command command)
    {
        var target = (command as PowerHost)?.Host ?? (command as DrillHost)?.Host;
        return _world.Hosts.FirstOrDefault(host => host is { Machine.Runs: true, Mind.View.Quorate: true } && host.Name != target);
    }

    /// <summary>A message to the mind.</summary>
    public void Tell(QuorumMessage message) => Post(this, message);

    /// <summary>The mind takes a letter.</summary>
    void ILetterBox.Take(object message)
    {
        if (Mind is null || MindStuck) return;
        if (message is VmStatusReported report) StoreReport(Mind, report);
        else RunEngine(Mind, message);
    }

    /// <summary>As in <c>QuorumActor</c>, the reports that are waiting in the mailbox share one run of the engine.</summary>
    private void StoreReport(DecisionEngine engine, VmStatusReported report)
    {
        engine.Store(report, Machine.Now);
        if (_hasStoredReports) return;
        _hasStoredReports = true;
        Tell(new ReportsStored());
    }

    private void RunEngine(DecisionEngine engine, object message)
    {
        var life = Life;
        var rests = message is DecisionTick && _world.Cadence.Mind is null;
        if (rests && engine.NextTurn > Machine.Now && Waited <= View.TooLate) { _turn!.Set(engine.NextTurn.Value - Machine.Now); return; }
        _hasStoredReports = false;
        if (message is AppendSettled { Fate: AppendFate.Committed }) _world.Audit.Appends.Acknowledged(this);
        var isOfAWrite = _probe is { MayOnlyRead: false };
        if (message is QuorumProbeSettled { Accepted: true, Sent: var sent } && isOfAWrite) _world.Audit.Appends.Accepted(this, sent);
        IReadOnlyList<QuorumEffect> effects;
        try
        {
            effects = engine.Receive((QuorumMessage)message, Machine.Now, _world.Wall + Machine.WallError, Waited);
        }
        catch (InvariantException e)
        {
            // The agent stops rather than write it; here it is the finding.
            _world.Audit.Breach("I2", e.Message);
            return;
        }
        Turned = Machine.Now;
        if (rests) _turn!.Set(engine.NextTurn!.Value - Machine.Now);
        foreach (var effect in effects)
        {
            if (life != Life) return;
            Perform(effect);
        }
    }
}
