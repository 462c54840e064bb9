using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// Checks the guarantees of docs/internals/safety.md against the world: power, boots, processes and disks. This class only passes on
/// what happens, and collects the findings. The checks are in the subclasses of <see cref="GuaranteeAudit"/>.
/// </summary>
public sealed class Audit
{
    private readonly WorldModel _world;
    private readonly AuditPart[] _parts;
    private readonly List<string> _breaches = [];
    private readonly Dictionary<Exemption, int> _exemptions = [];

    internal Audit(WorldModel world)
    {
        _world = world;
        _parts =
        [
            Counts = new(world),
            Appends = new(world),
            Responsibility = new(world),
            FailedHosts = new(world),
            SingleWriter = new(world),
            Assignments = new(world),
            Power = new(world),
            FenceBrake = new(world),
            new ReadmissionAudit(world),
            Recovery = new(world),
            Reasons = new(world),
            Data = new(world),
            Choices = new(world),
            OnlyCopies = new(world),
            Stops = new(world),
            Health = new(world),
            Commands = new(world),
            Placement = new(world),
            FenceNeed = new(world),
            new VersionAudit(world),
            Replay = new(world),
            // These come last, so that the checks see the world as it was when the entry was committed.
            new Reactions(world),
            Knowledge = new(world),
            Restores = new(world),
        ];
    }

    /// <summary>
    /// In this process, a finding about records alone (I2, I7, replay) ends no run, and is kept in <see cref="Noted"/>. A mutant must be
    /// caught by what it does to the world.
    /// </summary>
    public static bool RecordsAreNoted { get; set; }

    /// <summary>The first finding about records, if those end no run.</summary>
    public string? Noted { get; private set; }

    /// <summary>The findings so far.</summary>
    public IReadOnlyList<string> Breaches => _breaches;

    /// <summary>How often each exemption was used.</summary>
    public IReadOnlyDictionary<Exemption, int> Exemptions => _exemptions;

    /// <summary>An exemption that this run does not grant. A story needs an exemption if it then has a finding.</summary>
    public Exemption? Withheld { get; set; }

    /// <summary>How many actions and entries were checked.</summary>
    public long Checks { get; internal set; }

    /// <inheritdoc cref="RunCounts"/>
    public RunCounts Counts { get; }

    /// <inheritdoc cref="World.Responsibility"/>
    public Responsibility Responsibility { get; }

    /// <inheritdoc cref="AgentKnowledge"/>
    public AgentKnowledge Knowledge { get; }

    /// <inheritdoc cref="PlacementAudit"/>
    public PlacementAudit Placement { get; }

    /// <inheritdoc cref="ReplayAudit"/>
    public ReplayAudit Replay { get; }

    internal Appends Appends { get; }
    internal FailedHosts FailedHosts { get; }
    internal Restores Restores { get; }
    internal SingleWriterAudit SingleWriter { get; }
    internal AssignmentAudit Assignments { get; }
    internal PowerAudit Power { get; }
    internal FenceBrakeAudit FenceBrake { get; }
    internal RecoveryAudit Recovery { get; }
    internal ReasonAudit Reasons { get; }
    internal NewestDataAudit Data { get; }

    internal ChosenCopyAudit Choices { get; }
    internal OnlyCopyAudit OnlyCopies { get; }
    internal StopAudit Stops { get; }
    internal HealthAudit Health { get; }
    internal CommandAudit Commands { get; }
    internal FenceNeedAudit FenceNeed { get; }

    /// <summary>Records a finding.</summary>
    public void Breach(string guarantee, string what)
    {
        var line = FormattableString.Invariant($"{guarantee} at {_world.Time.Now.Seconds:0.00}: {what}");
        if (RecordsAreNoted && guarantee is "I2" or "I7" or "replay") Noted ??= line;
        else _breaches.Add(line);
    }

    /// <summary>Returns the condition, and counts a use of the exemption if it holds. Ask it last, where a finding would follow.</summary>
    public bool Exempt(Exemption exemption, bool when = true)
    {
        if (!when || exemption == Withheld) return false;
        _exemptions[exemption] = _exemptions.GetValueOrDefault(exemption) + 1;
        return true;
    }

    /// <summary>Ends the run if anything was found.</summary>
    /// <exception cref="BreachException">Something was.</exception>
    public void Throw()
    {
        if (_breaches.Count > 0) throw new BreachException(string.Join("\n", [.. _breaches, .. _world.Story]));
    }

    internal void Committed(SimMember by, ClusterState before, JournalEntry entry)
    {
        Checks++;
        foreach (var part in _parts) part.OnEntry(before, by, entry);
        var s = before;
        foreach (var e in entry.Events)
        {
            foreach (var part in _parts) part.OnEvent(s, by, entry, e);
            s = e.Apply(s, entry.Index);
        }
    }

    /// <summary>The journal was restored or recovered, and has lost its newest entries.</summary>
    internal void EntriesLost()
    {
        foreach (var part in _parts) part.OnEntriesLost();
    }

    /// <summary>Notes a host's condition. It is called several times a second.</summary>
    internal void Note(SimMember host, bool isHealthy)
    {
        Knowledge.Note(host, isHealthy);
        Data.Note(host);
        Commands.Note(host);
        Health.Note(host);
        FenceNeed.Note(host);
    }

    internal void AppendSent(SimMember by, long index)
    {
        Recovery.AppendSent(by, Appends.IsRepeated(by, index));
        Appends.Sent(by, index);
    }

    internal void CommandGiven(SimMember at, Command command)
    {
        Data.CommandGiven(command);
        Choices.CommandGiven(command);
        Commands.Given(at, command);
        if (_world.Cadence == Cadence.Steady) return;
        var line = $"at {at.Name}: {command}";
        _world.Say("operator", line[..Math.Min(140, line.Length)]);
    }

    /// <summary>An agent tells its driver to start a VM, by the entry with the index <paramref name="order"/>.</summary>
    internal void StartOrdered(SimMember by, VmName vm, Epoch epoch, long order)
    {
        Checks++;
        Commands.Acts(by, $"starts {vm}");
        Recovery.Unblocked(vm);
        Assignments.StartOrdered(by, vm, epoch, order);
        SingleWriter.StartOrdered(by, vm, order);
    }

    /// <summary>A VM's process appears, whoever has started it.</summary>
    internal void Spawned(SimMachine machine, SimProcess process)
    {
        Recovery.Unblocked(process.Vm);
        OnlyCopies.Spawned(_world.Member(machine.Name), process);
        if (process.Guest.IsExecuting) Executes(machine, process);
        if (process.ByHand || process.ByRight) return;
        if (process.Guest.IsExecuting) _world.Starts.Add((_world.Time.Now, machine.Name, process.Vm));
        Assignments.Spawned(machine, process);
    }

    /// <summary>A guest begins to run: it boots, is resumed after a migration, or comes from saved memory.</summary>
    internal void Executes(SimMachine machine, SimProcess process)
    {
        Checks++;
        var isOurs = Responsibility.Covers(machine, process);
        SingleWriter.Executes(machine, process, isOurs);
        Data.Executes(machine, process, isOurs);
        Choices.Executes(machine, process, isOurs);
        Restores.Executes(process.Vm);
    }

    /// <summary>An agent tells its driver to stop a VM.</summary>
    internal void Stopped(SimMachine machine, VmName vm)
    {
        Checks++;
        Commands.Acts(_world.Member(machine.Name), $"stops {vm}");
        Recovery.Stopped(machine, vm);
    }

    internal void PowerOffSent(SimMember by, MemberName host, long order)
    {
        Checks++;
        Commands.Acts(by, $"powers {host} off");
        var isOfAPolicy = FenceNeed.IsOfAPolicy(order);
        Power.OffSent(by, _world.Member(host), order, isOfAPolicy);
        if (isOfAPolicy) FenceNeed.CommandSent(by, _world.Member(host), order);
    }

    internal void PowerOnSent(SimMember by, MemberName host, FenceOrder? order)
    {
        Checks++;
        Commands.Acts(by, $"powers {host} on");
        Power.OnSent(by, host, order);
    }

    /// <summary>A power-off command takes effect.</summary>
    internal void PoweredOff(SimMachine target, SimMember by, string device)
    {
        Checks++;
        Counts.PoweredOff(target);
        _world.Say(device, $"{target.Name} is powered off by a command of {by.Name}");
        if (_world.Journal.State.Host(target.Name).IsClosed) Commands.Acts(by, $"cuts the power of {target.Name} for a pending fence");
        Power.PoweredOff(target, by);
        FenceBrake.PoweredOff(target);
    }

    internal void WatchdogReset(SimMember host, TimeSpan couldFeedFor)
    {
        Checks++;
        Commands.WatchdogReset(host);
        Power.WatchdogReset(host, couldFeedFor);
    }
}
