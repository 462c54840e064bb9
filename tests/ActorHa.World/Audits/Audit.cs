using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// The checks (I1–I5, I7 of the hard cases, and what every effect must trace to). They are made where something can break
/// them: at each process that appears, each SET that is sent or strikes, each entry, each start. What they compare with is
/// the world: power, boots, processes.
/// </summary>
public sealed partial class Audit(WorldModel world)
{
    private readonly List<string> _breaches = [];
    private readonly HashSet<(MemberName Host, BootId Boot)> _declaredOver = [];
    private readonly HashSet<(int Member, int Life, long Index)> _acknowledged = [];
    private readonly Dictionary<(int Member, int Life, VmName Vm), long> _used = [];
    private readonly Dictionary<(long Index, string Subject), (MemberName Who, Epoch Epoch)> _permissions = [];
    private Dictionary<(long Index, string Subject), (MemberName Who, Epoch Epoch)> _lost = [];
    private Instant _lostAt;
    private static readonly TimeSpan LateAfter = TimeSpan.FromSeconds(3);
    private readonly Dictionary<MemberName, int> _fences = [];
    private readonly long[] _sent = new long[world.Size];
    private readonly Instant[] _decidedAt = new Instant[world.Size];

    /// <summary>The checks that a fence was needed.</summary>
    internal FenceNeedAudit FenceNeed { get; } = new(world);

    /// <summary>Breaches so far.</summary>
    public IReadOnlyList<string> Breaches => _breaches;

    /// <summary>Checks made.</summary>
    public long Checks { get; private set; }

    /// <summary>Entries by their rule.</summary>
    public Dictionary<string, int> Rules { get; } = [];

    /// <summary>Events by their kind.</summary>
    public Dictionary<string, int> Events { get; } = [];

    /// <summary>Orders of operators that were recorded.</summary>
    public int Orders { get; private set; }

    /// <summary>Entries that were decided long before they were committed: nobody had answered, and they were sent again as they were.</summary>
    public int Late { get; private set; }

    /// <summary>Powers cut of hosts that their own watchdog had not reset before.</summary>
    public int HitsWithoutReset { get; private set; }

    /// <summary>
    /// What is only a matter of records (I2, I7, replay) ends no run and is kept in <see cref="Noted"/>: a mutant must be seen
    /// by what it does to the world. For a whole process.
    /// </summary>
    public static bool RecordsAreNoted { get; set; }

    /// <summary>The first finding about records, where they end no run.</summary>
    public string? Noted { get; private set; }

    /// <summary>A finding.</summary>
    public void Breach(string which, string what)
    {
        var line = string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{which} at {world.Time.Now.Seconds:0.00}: {what}");
        if (RecordsAreNoted && which is "I2" or "I7" or "replay") Noted ??= line;
        else _breaches.Add(line);
    }

    /// <summary>Ends the run when anything was found.</summary>
    /// <exception cref="BreachException">Something was.</exception>
    public void Throw()
    {
        if (_breaches.Count > 0) throw new BreachException(string.Join("\n", [.. _breaches, .. world.Story]));
    }

    /// <summary>Whether this life was declared over by a person while it lived: what it runs until it is killed is not our act.</summary>
    public bool IsDeclaredOver(SimMachine machine) => _declaredOver.Contains((machine.Name, machine.Boot));

    /// <summary>What one restored journal knows of the past is not compared with the past; nor is a life over that was declared so in what is lost.</summary>
    public void Forget()
    {
        (_lost, _lostAt) = (new(_permissions), world.Time.Now);
        _permissions.Clear();
        _declaredOver.Clear();
        _fences.Clear();
        ForgetDisks();
        ForgetPresence();
    }

    /// <summary>
    /// Whether an entry permits it: of the journal as it stands, or, for whose mind is stuck since before, of the line that was lost:
    /// it cannot know. (Who slept can, and must: decision 0034.) Against what such a one still does nobody is admitted for set-lifetime,
    /// and nothing starts before it has reported (rules 16 to 19).
    /// </summary>
    private bool IsPermitted(SimMember by, (long Index, string Subject) what, Epoch? epoch = null) =>
        (_permissions.TryGetValue(what, out var p)
            || (by.MindStuck && by.SeenIn(world.Journal.Line) == 0 && world.Time.Now - _lostAt < world.Journal.State.Config.Timers.SetLifetime && _lost.TryGetValue(what, out p)))
        && p.Who == by.Name && (epoch is null || p.Epoch == epoch);

    /// <summary>I1: a VM runs on at most one host. A copy started by hand is not our act.</summary>
    internal void Spawned(SimMachine machine, SimProcess process)
    {
        NoteOnlyCopy(process);
        if (process.Guest.IsExecuting) Executes(machine, process);
        if (process.ByHand || process.ByRight) return;
        if (process.Guest is { IsExecuting: true }) world.Starts.Add((world.Time.Now, machine.Name, process.Vm));
        Unarmed(machine, process);
    }

    /// <summary>I2: a start traces to an own entry that this very agent knows to be committed, once.</summary>
    internal void StartOrdered(SimMember by, VmName vm, Epoch epoch, long order)
    {
        Checks++;
        Acts(by, $"starts {vm}");
        _blocked.Remove(vm);
        if (!_acknowledged.Contains((by.Number, by.Life, order))) Breach("I2", $"{by.Name} starts {vm} by entry {order}, which it has only read and did not write");
        if (_used.GetValueOrDefault((by.Number, by.Life, vm)) >= order) Breach("I2", $"{by.Name} starts {vm} a second time by entry {order}");
        _used[(by.Number, by.Life, vm)] = order;
        // A copy by hand is not our act; to start another beside one that was known when the start was permitted is.
        if (world.Journal.State.Vm(vm).Stray is { } stray && stray.Index < order && world.Member(stray.Host).Machine is var there && there.Powered && there.Processes.Exists(p => p.Vm == vm && p.ByHand))
            Breach("I1", $"{by.Name} starts {vm}, of which a copy is known to run on {stray.Host}");
        KnownCopy(by, vm, order);
        if (!IsPermitted(by, (order, vm.Value), epoch)) Breach("I2", $"{by.Name} starts {vm} ({epoch}), which entry {order} does not permit");
    }

    /// <summary>I3: a SET traces to an own switching entry that this very agent knows to be committed.</summary>
    internal void SetSent(SimMember by, MemberName host, long order)
    {
        Checks++;
        Acts(by, $"powers {host} off");
        if (!_acknowledged.Contains((by.Number, by.Life, order))) Breach("I3", $"{by.Name} sends a power-off command for {host} by entry {order}, which it has only read and did not write");
        if (!IsPermitted(by, (order, host.Value))) Breach("I3", $"{by.Name} sends a power-off command for {host}, which entry {order} does not permit");
        // Judged when it is sent: one that was on its way for long may strike a host that has woken and is closed for this very reason.
        if (FenceNeed.IsOfAPolicy(order)) FenceNeed.CommandSent(by, world.Member(host), order);
        else if (world.Journal.State.Host(host).Request is { Reason: FenceReason.SilentHost } r && !GoesOnWithoutAgent(host, r) && Wellness.WhyNot(world, world.Member(host)) is null)
            Breach("I3", $"{by.Name} powers {host} off, which could answer the challenge, or of which only the agent is down");
        FirstSet(by, host, order);
    }

    /// <summary>I3 and I4: a SET that takes effect needs an open request about this boot, or a life that is not admitted yet.</summary>
    internal void Hit(SimMachine target, SimMember by, string device)
    {
        Checks++;
        world.Hits.Add((target.Name, world.Time.Now));
        if (world.Member(target.Name).Watchdog.Resets == 0) HitsWithoutReset++;
        world.Say(device, $"{target.Name} is powered off by a command of {by.Name}");
        var h = world.Journal.State.Host(target.Name);
        if (h.IsClosed) Acts(by, $"cuts the power of {target.Name} for a pending fence");
        // What was sent in a line that is lost strikes whom it strikes: no host is admitted before that is over (rule 19).
        if (h.Boot == target.Boot && h.Request?.Incarnation != h.Joined && h.IsLiving && (h.Admitted == h.Joined || world.Journal.State.Restored == 0 && target.Processes.Exists(p => !p.ByHand && !p.ByRight)))
            Breach("I3", $"{target.Name} was powered off by {by.Name} without an open request");
        var dark = world.Hosts.Count(m => m.Machine == target || m.Machine.CutByFence);
        if (dark * 2 > world.Hosts.Length) Breach("I4", $"{dark} of {world.Hosts.Length} hosts have been powered off by the cluster");
    }

    /// <summary>An append is on its way.</summary>
    internal void Sent(SimMember by, long index)
    {
        var isRepeated = _sent[by.Number] == index;
        if (!isRepeated) _decidedAt[by.Number] = world.Time.Now;
        NoteRoom(by, isRepeated);
        (_sent[by.Number], _sentAt[by.Number]) = (index, by.Machine.Now);
    }

    /// <summary>This agent has heard that its append was committed.</summary>
    internal void Acknowledged(SimMember by)
    {
        _acknowledged.Add((by.Number, by.Life, _sent[by.Number]));
        Accepted(by, _sentAt[by.Number]);
    }

    /// <summary>An operator's command: for the story.</summary>
    internal void Ordered(SimMember at, Command command)
    {
        if (command is ApplyConfig applied) Allowed(applied);
        NoteForce(command);
        if (world.Cadence != Cadence.Steady) world.Say("operator", $"at {at.Name}: {command}"[..Math.Min(140, $"at {at.Name}: {command}".Length)]);
    }

    /// <summary>I7: a refusal has a subject and a reason.</summary>
    internal void Refused(MemberName by, ImmutableArray<Refusal> refusals)
    {
        Checks++;
        foreach (var r in refusals)
            if (r.Because.Length == 0 || r.Subject.Length == 0) Breach("I7", $"{by} refuses without a reason");
    }

    /// <summary>An entry was committed.</summary>
    internal void Committed(SimMember sender, ClusterState before, JournalEntry entry)
    {
        Checks++;
        Wasted(sender, entry);
        foreach (var guest in world.Storage.Zfs.Guests) guest.Audit.Committed(entry);
        WrittenByMember(before, entry);
        if (entry.Because.Length == 0) Breach("I7", $"entry {entry.Index} has no reason");
        if (entry.Who != sender.Name) Breach("I2", $"{sender.Name} writes in the name of {entry.Who}");
        if (Invariants.Breach(before, entry, world.Journal.State) is { } breach) Breach(breach[..2], breach[4..]);
        var closed = world.Journal.State.Config.Hosts.Keys.Count(h =>
            world.Journal.State.Host(h) is { IsClosed: true, Joined.Number: > 0, Request: not { IsStalled: true } });
        if (closed > 1 && closed * 2 >= world.Hosts.Length)
            Breach("I4", $"{closed} of {world.Hosts.Length} hosts have a fence pending at once");
        Rules[entry.Command] = Rules.GetValueOrDefault(entry.Command) + 1;
        if (entry.Events.Any(IsOrder)) Orders++;
        if (world.Time.Now - _decidedAt[sender.Number] > LateAfter) Late++;
        var s = before;
        foreach (var e in entry.Events)
        {
            var kind = e.GetType().Name;
            Events[kind] = Events.GetValueOrDefault(kind) + 1;
            Look(s, sender, entry, e);
            LookAtDisks(s, sender, entry, e);
            LookAtRules(s, entry, e);
            LookAtPresence(s, entry, e);
            LookAtStops(s, entry, e);
            LookAtCommands(s, entry, e);
            LookAtReleases(s, e);
            FenceNeed.Committed(s, sender, entry, e, _decidedAt[sender.Number]);
            s = e.Apply(s, entry.Index);
        }
    }

    private static bool IsOrder(Event e) => e is VmWanted or VmMoveOrdered or VmOperationBegan or MaintenanceBegan or ConfigurationApplied
        or ClusterStopBegan
        or AgentStopAnnounced or HostLeaving or StandbyBegan or StandbyEnded or JournalRestored
        or FenceRequested { Reason: not FenceReason.SilentHost } or FenceReasonChanged { Operator: not null }
        or ProtectionBegan or ProtectionEnded;

    private void Look(ClusterState s, SimMember sender, JournalEntry entry, Event e)
    {
        switch (e)
        {
            case VmStarting t:
                _permissions[(entry.Index, t.Vm.Value)] = (entry.Who, t.Epoch);
                if (s.Vm(t.Vm).Owner?.Host != entry.Who) Breach("I2", $"{entry.Who} permits itself to start {t.Vm}, which it does not own");
                if (!s.Vm(t.Vm).Wanted) Breach("I2", $"{t.Vm} is started though an operator stopped it");
                if (s.Maintenance is not null) Breach("I2", $"{t.Vm} is started under maintenance");
                break;
            case VmStopping t when s.Maintenance is not null && !s.Host(entry.Who).Leaving:
                Breach("I2", $"{t.Vm} is stopped under maintenance");
                break;
            case VmStrayFound t when world.Member(t.Host).Machine.Processes.Exists(p => IsPermittedGuest(s, p, t.Vm))
                && s.Owns(t.Host, t.Vm):
                Breach("I2", $"{t.Host} is about to kill {t.Vm}, which it may run");
                break;
            // A journal that was put back may know the VM as it was before people took it out. Of two copies, one must go.
            case VmStrayFound t
                when s.Restored == 0 && world.RunsOn(t.Vm.Value).Length < 2
                    && world.Member(t.Host).Machine.Processes.Exists(
                        p => p.Vm == t.Vm && p.Pid == t.Pid && p is { ByRight: true, Guest.AwaitsHandMigration: false }):
                Breach("I2", $"{t.Host} is about to kill {t.Vm}, which was running before the cluster managed it");
                break;
            case VmStrayFound t:
                _copies.Add((t.Vm, t.Host, t.Pid, entry.Index));
                break;
            case FenceSwitching w:
                _permissions[(entry.Index, w.Host.Value)] = (entry.Who, w.Request);
                Unchallenged(s, entry, w);
                if (w.Executor != entry.Who) Breach("I3", $"{entry.Who} lets {w.Executor} send SETs");
                if (s.Maintenance is not null) Breach("I3", $"{w.Host} is to be powered off under maintenance");
                break;
            case FenceRequested q:
                Asked(s, sender, q);
                break;
            case ConfigurationApplied c:
                // What QEMU's own driver starts nobody else may run: people were to shut it down before.
                foreach (var m in world.Members)
                    m.Machine.Disown(p => p.ByRight && c.Config.Vms.GetValueOrDefault(p.Vm)?.HasOtherStarters == false);
                break;
            case AgentStopAnnounced a:
                // Whoever waits does so by its own clock.
                world.Member(a.Member).StopsUntil = world.Time.Now + (a.Within / world.Members.Max(m => m.Machine.ClockRate));
                break;
            case AgentStarted a:
                world.Member(a.Member).StopsUntil = default;
                break;
            case PowerOnOrdered o:
                _permissions[(entry.Index, o.Host.Value)] = (entry.Who, Epoch.None);
                Unrecovered(s, o.Host);
                break;
            case VmReleased r when s.Vm(r.Vm).Owner is { } owner && s.Vm(r.Vm).Epoch == r.Epoch:
                if (r.GaveUp) GivenUp(s, r.Vm);
                var left = world.Member(owner.Host).Machine;
                if (left.Powered && left.Boot == s.Host(owner.Host).Boot
                    && left.Processes.Exists(p => p.Vm == r.Vm && !p.ByHand && !p.Guest.IsInert))
                    Breach("I2", $"{r.Vm} is released by {owner.Host}, where its process still runs");
                break;
            case VmAssigned a:
                _failed.Remove(a.Vm);
                if (s.Vm(a.Vm).Epoch == Epoch.None) ExcuseUnreadableHosts(s, a);
                TookTheRoom(s, a.Apply(s, entry.Index), a);
                if (Running(a.Vm, null, except: a.Host) is { } other) Breach("I2", $"{a.Vm} is assigned to {a.Host} while it runs on {other.Name}");
                HasTheMemory(s, a.Apply(s, entry.Index), a);
                break;
            case VmWaiting waits:
                NotTried(s, sender, waits);
                break;
            case HostJoined j when j.Host != entry.Who:
                Breach("I2", $"{entry.Who} declares a new boot of {j.Host}");
                break;
            case HostReported r when r.Host != entry.Who:
                Breach("I2", $"{entry.Who} reports what runs on {r.Host}");
                break;
            case HostFenced f when s.Host(f.Host) is var h && h.Request?.Number == f.Request:
                var machine = world.Member(f.Host).Machine;
                var lives = machine.Powered && h.Boot == machine.Boot && h.Joined == f.Incarnation;
                // Neither a person's order nor an orderly shutdown is a fault of the host.
                var wasShutDown = f.WasShutDown && h.Leaving && !s.Vms.Keys.Any(vm => s.Owns(f.Host, vm));
                if (!h.Request.Reason.IsByPerson() && !wasShutDown) _fences[f.Host] = _fences.GetValueOrDefault(f.Host) + 1;
                if (f.Incarnation == Incarnation.None) machine.Disown();
                if (lives && f.Proof.Method == "person") _declaredOver.Add((f.Host, machine.Boot));
                else if (lives) Breach("I2", f.Proof.Method == "watchdog" ? $"{f.Host} counts as reset by its watchdog while that boot still runs" : $"{f.Host} is proven off while it has power");
                break;
            case HostReleased { By: "time" } r when (world.Time.Now - world.Member(r.Host).Machine.PoweredAt) * world.Member(r.Host).Machine.ClockRate < s.Config.Timers.FenceWindow:
                Breach("I5", $"the fences of {r.Host} are forgotten though it was not healthy for the whole window");
                break;
            case HostForgotten removed:
                _fences[removed.Host] = 0;
                break;
            case HostReleased r:
                _fences[r.Host] = 0;
                break;
            case HostAdmitted a when _fences.GetValueOrDefault(a.Host) >= s.Config.Policies.MaxFences:
                Breach("I5", $"{a.Host} is admitted after {_fences[a.Host]} fences");
                break;
        }
    }

    private static bool IsPermittedGuest(ClusterState s, SimProcess p, VmName vm) =>
        p.Vm == vm && p.Epoch == s.Vm(vm).Epoch && !p.Guest.IsInert;

    /// <summary>Memory of all that a host owns or has reported as running, counted here and not by the placer.</summary>
    private static long Used(ClusterState s, MemberName host)
    {
        var sum = Unmanaged(s, host);
        foreach (var (vm, config) in s.Config.Vms)
            if (s.Vm(vm).Owner is { } o && o.Host == host && o.Incarnation == s.Host(host).Joined) sum += config.MemoryMb;
        return sum;
    }

    /// <summary>Another machine on which a process of ours may write.</summary>
    private SimMachine? Running(VmName vm, SimProcess? besides, MemberName? except = null)
    {
        foreach (var m in world.Members)
        {
            if (!m.Machine.Powered || m.Name == except || IsDeclaredOver(m.Machine)) continue;
            foreach (var p in m.Machine.Processes)
                if (p.Vm == vm && !p.ByHand && p.Guest.IsExecuting && p.Guest != besides?.Guest) return m.Machine;
        }
        return null;
    }

    /// <summary>Who has read the same has the same state, and replaying gives it: from the start, and from the state as it was stored halfway.</summary>
    public void CompareStates()
    {
        Checks++;
        var states = new Dictionary<long, (long Line, string Hash)>();
        var s = ClusterState.Empty;
        // A state is all that its stored form says: who goes on from that comes to the same.
        var (half, stored) = (world.Journal.Count / 2, ClusterState.Empty);
        var read = world.Members.Where(m => m.Mind is { ReadOnly: null }).Select(m => m.Mind!.State.Index).ToHashSet();
        foreach (var entry in world.Journal.Entries)
        {
            s = s.Evolve(entry);
            stored = entry.Index == half ? JournalCodec.DecodeState(JournalCodec.Encode(s)) : stored.Evolve(entry);
            if (read.Contains(entry.Index) || entry.Index == world.Journal.Count) states[entry.Index] = (entry.Lineage, JournalCodec.Hash(s));
        }
        if (world.Journal.Count > 0 && states[world.Journal.Count].Hash != JournalCodec.Hash(world.Journal.State)) Breach("replay", "replaying from the start gives another state");
        if (JournalCodec.Hash(stored) != JournalCodec.Hash(s)) Breach("replay", $"replaying from the stored state after entry {half} gives another state");
        // Who was cut off since before an older journal was accepted has read entries of a line that was given up: other ones than stand under those numbers now.
        foreach (var m in world.Members.Where(m => m.Mind is { ReadOnly: null, State.Index: > 0 }))
            if (states.TryGetValue(m.Mind!.Head.Index, out var there) && there.Line == m.Mind.Head.Lineage && there.Hash != JournalCodec.Hash(m.Mind.State)) Breach("replay", $"{m.Name} has another state after entry {m.Mind.State.Index}");
    }
}
