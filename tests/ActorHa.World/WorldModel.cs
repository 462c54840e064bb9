using System.Collections.Immutable;
using System.Globalization;
using ActorHa.Core;
using ActorHa.Core.Wire;

namespace ActorHa.World;

/// <summary>
/// A small world: two to six hosts, perhaps a witness, a chassis, in virtual time, with the state machines that ship. The checks look at
/// the world (which processes may write, who cut whose power), never into anybody's records.
/// </summary>
public sealed class WorldModel
{
    private readonly Random _random;
    private readonly Dictionary<MemberName, HashSet<string>> _said = [];
    private readonly WireName[] _wire;
    private static readonly TimeSpan Noting = TimeSpan.FromMilliseconds(200);

    /// <summary>A world from a seed; nothing has power yet.</summary>
    public WorldModel(int seed = 1, Cadence? cadence = null, SiteSize? size = null)
    {
        SiteSize = size ?? SiteSize.Two;
        _random = new Random(seed);
        Cadence = cadence ?? Cadence.Steady;
        Turns = Cadence == Cadence.Steady ? null : new Random(seed);
        Time = new VirtualTime();
        Network = new Network(this, _random);
        Audit = new Audit(this);
        Outages = new Outages(this);
        Storage = new SimStorage(this);
        Guests = new SimGuestHealth(this);
        Inventory = new SimInventory(this);
        Outside = new SimOutside(this);
        Journal = new SimJournal(this);
        Recovery = new SimRecovery(this);
        FenceLevels = [new(this)];
        Corosync = new SimCorosync(this);
        Hosts = [.. SiteSize.Hosts.Select((name, i) => new SimMember(this, name, slot: i + 1, i))];
        Members = [.. Hosts, .. SiteSize.Witnesses.Select(name => new SimMember(this, name, slot: 0, Hosts.Length))];
        _wire = [.. Members.Select(m => WireName.Of(m.Name))];
        Time.After(Noting, Note);
    }

    /// <summary>Its hosts, witness and voters.</summary>
    public SiteSize SiteSize { get; }

    /// <summary>The number of members.</summary>
    public int Size => SiteSize.Members;

    /// <summary>The number of etcd voters.</summary>
    public int Voters => SiteSize.Voters;

    /// <summary>Dice of their own, so that all else stays what it was: whose turn it is where letters have waited; null = the oldest letter's.</summary>
    internal Random? Turns { get; }

    /// <summary>The shells' rhythm.</summary>
    public Cadence Cadence { get; }

    /// <summary>The clock.</summary>
    public VirtualTime Time { get; }

    /// <summary>The links.</summary>
    public Network Network { get; }

    /// <summary>The journal.</summary>
    public SimJournal Journal { get; }

    /// <summary>The commands for a cluster that has lost its majority.</summary>
    public SimRecovery Recovery { get; }

    /// <summary>After how many entries the hosts take a checkpoint; null = they take none.</summary>
    public int? CheckpointEvery { get; set; }

    /// <summary>The fence devices, by level.</summary>
    public List<SimFenceLevel> FenceLevels { get; }

    /// <summary>The first fence level, which is a chassis unless <see cref="UseDevices"/> says otherwise.</summary>
    public SimFenceLevel Chassis => FenceLevels[0];

    /// <summary>The shared storage.</summary>
    public SimStorage Storage { get; }

    /// <summary>Unmanaged guests, and destroyed VMs.</summary>
    public SimInventory Inventory { get; }

    /// <summary>A server that is no member.</summary>
    public SimOutside Outside { get; }

    /// <summary>Called with each message that one of an agent's actors takes.</summary>
    public Action<object>? OnMessage { get; set; }

    /// <summary>Whether guests answer.</summary>
    public SimGuestHealth Guests { get; }

    /// <summary>The hypervisor's own quorum.</summary>
    public SimCorosync Corosync { get; }

    /// <summary>
    /// Its drivers report their hypervisors' tasks, and migrate live. Otherwise they do neither, like a driver that has only
    /// <c>IHypervisor</c>.
    /// </summary>
    public bool Operations { get; set; }

    /// <summary>How long our live migrations copy.</summary>
    public TimeSpan CopyTakes { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>VMs whose guest writes memory faster than the network carries it.</summary>
    public HashSet<VmName> BusyGuests { get; } = [];

    /// <summary>Whether the target of a plain QEMU migration confirms in time, and is resumed before the hand-over.</summary>
    public bool ResumesDirectly { get; set; } = true;

    /// <summary>VMs that cannot be migrated live.</summary>
    public HashSet<VmName> HostDevices { get; } = [];

    /// <summary>The ends of tunnels that agent processes hold open.</summary>
    internal HashSet<(int Member, int Life, VmName Vm, long Migration)> Tunnels { get; } = [];

    /// <summary>Tasks of people so far.</summary>
    public int TasksBegun { get; internal set; }

    /// <summary>The checks.</summary>
    public Audit Audit { get; }

    /// <summary>How long VMs were away.</summary>
    public Outages Outages { get; }

    /// <summary>All members.</summary>
    public ImmutableArray<SimMember> Members { get; }

    /// <summary>The members that run VMs. They come first among the members.</summary>
    public ImmutableArray<SimMember> Hosts { get; }

    /// <summary>Where operators run their commands: the witness, or else the last host; never a lost member.</summary>
    public SimMember Admin => Members.Last(member => member.Journal == Journal);

    /// <summary>Whether only the hosts have the CA's key from the beginning.</summary>
    public bool HostsSign { get; set; }

    /// <summary>Whether the agents carry out rotations. A simulated join hands out no keys, so not where members come and go.</summary>
    public bool Rotates { get; set; }

    /// <summary>Time a machine needs to boot.</summary>
    public TimeSpan BootTime { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>Hosts that could come back from sleep.</summary>
    public HashSet<MemberName> CanSleep { get; } = [];

    /// <summary>Dice of their own for the members' copies of the journal; null = they have none.</summary>
    public Random? Copies { get; set; }

    /// <summary>Wall clock, for the record.</summary>
    public DateTimeOffset Wall => DateTimeOffset.UnixEpoch.AddYears(50) + TimeSpan.FromTicks(Time.Now.Ticks);

    /// <summary>The story so far.</summary>
    public List<string> Story { get; } = [];

    /// <summary>Fences that cut a power: for the counts.</summary>
    public List<(MemberName Host, Instant At)> Hits { get; } = [];

    /// <summary>Starts of VM processes: when, where.</summary>
    public List<(Instant At, MemberName Host, VmName Vm)> Starts { get; } = [];

    /// <summary>Called before and after each step of the protocol, with what it is about.</summary>
    public Action<SimMember, StepKind, bool, string>? OnStep { get; set; }

    /// <summary>A member.</summary>
    public SimMember Member(MemberName name)
    {
        foreach (var m in Members)
            if (m.Name == name) return m;
        throw new KeyNotFoundException($"there is no member {name}");
    }

    /// <summary>A member.</summary>
    public SimMember this[string name] => Member(new MemberName(name));

    /// <summary>Another host than this one. The salt chooses among several.</summary>
    public SimMember OtherHost(SimMember host, int salt) => Hosts[(host.Number + 1 + (salt % (Hosts.Length - 1))) % Hosts.Length];

    /// <summary>The members' common secret and format.</summary>
    internal BeatCodec Codec { get; } = new("ppnrw", "a key for the simulator"u8);

    /// <summary>Beats whose mind is older count as missing.</summary>
    internal uint StuckMs { get; } = WireIds.Milliseconds(new Timers().MindTimeout);

    /// <summary>Runs on; a breach ends it.</summary>
    /// <exception cref="BreachException">An invariant was broken.</exception>
    public void Run(double seconds) => Time.Run(TimeSpan.FromSeconds(seconds), Audit.Throw);

    /// <summary>Boots all and applies a configuration; runs until all is quiet.</summary>
    public void Boot(ClusterConfig config, double settle = 90)
    {
        foreach (var m in Members) m.Machine.PowerOn();
        Run(5);
        Admin.Command(new ApplyConfig("text", "sha", config, 0, "operator"));
        Time.After(TimeSpan.FromSeconds(2), () => PastDrills.Record(this));
        Run(settle);
    }

    /// <summary>Whether a run begins with the record of each outlet's drill. Set it before the boot.</summary>
    public bool AreOutletsDrilled { get; set; } = true;

    /// <summary>Installs these fence levels. Call it once, before the boot.</summary>
    public void UseDevices(IReadOnlyList<DeviceKind> levels)
    {
        Chassis.Kind = levels[0];
        FenceLevels.AddRange(levels.Skip(1).Select(kind => new SimFenceLevel(this) { Kind = kind }));
    }

    /// <summary>Cuts all links between two members, both ways or one way.</summary>
    public void Cut(string from, string to, bool oneWay = false)
    {
        Network.Cut(this[from], this[to]);
        Network.CutSecond(this[from], this[to]);
        if (!oneWay) Cut(to, from, oneWay: true);
    }

    /// <summary>Cuts a member from the chassis.</summary>
    public void CutChassis(string member) => Network.CutChassis(this[member]);

    /// <summary>Cuts a member from all others, not from the chassis' reach.</summary>
    public void Isolate(string name)
    {
        foreach (var m in Members.Where(m => m.Name.Value != name)) Cut(name, m.Name.Value);
        CutChassis(name);
    }

    /// <summary>Heals all links.</summary>
    public void Heal() => Network.Heal();

    /// <summary>A VM's process ends: killed, or by its guest.</summary>
    public static void EndVm(SimMember host, SimProcess process, bool byGuest)
    {
        host.Machine.End(process.Vm);
        host.Supervisors.Ended(process, byGuest);
    }

    /// <summary>Hosts on which a VM runs, whoever started it.</summary>
    public ImmutableArray<string> RunsOn(string vm) => [.. Members.Where(m => m.Machine.Powered && m.Machine.Processes.Exists(p => p.Vm.Value == vm)).Select(m => m.Name.Value)];

    /// <summary>The processes that a host's report names.</summary>
    internal IEnumerable<SimProcess> ProcessesIn(HostReported report) =>
        Member(report.Host).Machine.Processes.Where(process => report.Running.Any(vm => vm.Pid == process.Pid));

    /// <summary>The hypervisor of a VM; empty if the cluster does not have it.</summary>
    public string DriverOf(VmName vm) => Journal.State.Config.Vms.GetValueOrDefault(vm)?.Driver ?? "";

    /// <summary>Whether people can start and destroy the VM through its hypervisor.</summary>
    public bool HasOtherStarters(VmName vm) => DriverOf(vm) == "libvirt" || IsOnProxmox(vm);

    /// <summary>Whether it is a VM or a container of Proxmox VE.</summary>
    public bool IsOnProxmox(VmName vm) => DriverOf(vm) == "proxmox" || IsContainer(vm);

    /// <summary>Whether it is a container.</summary>
    public bool IsContainer(VmName vm) => DriverOf(vm) == "proxmox-lxc";

    /// <summary>A line of the story.</summary>
    public void Say(string who, string what) => Story.Add(string.Create(CultureInfo.InvariantCulture, $"{Time.Now.Seconds,8:0.00} {who,-11} {what}"));

    /// <summary>Whether something of that chance happens.</summary>
    public bool Chance(double chance) => _random.NextDouble() < chance;

    /// <summary>One of several, by chance.</summary>
    public T Pick<T>(params ReadOnlySpan<T> of) => of[_random.Next(of.Length)];

    /// <summary>A time up to this; nothing is drawn where it is zero.</summary>
    public TimeSpan UpTo(TimeSpan longest) => longest == TimeSpan.Zero ? TimeSpan.Zero : TimeSpan.FromTicks(_random.NextInt64(longest.Ticks));

    private void Note()
    {
        foreach (var m in Members)
            if (m.IsHost) m.Note();
        Time.After(Noting, Note);
    }

    internal TimeSpan Latency() => Network.Latency();

    internal TimeSpan Jitter(TimeSpan period) => TimeSpan.FromTicks(_random.NextInt64(Math.Min(period.Ticks, TimeSpan.TicksPerSecond)));

    internal TimeSpan StartTakes() => Cadence == Cadence.Steady ? TimeSpan.FromMilliseconds(30) : TimeSpan.FromMilliseconds(5) + UpTo(TimeSpan.FromMilliseconds(40));

    internal WireName Wire(SimMember member) => _wire[member.Number];

    /// <summary>Does a step of the protocol, unless what happens before it ends or stops its doer.</summary>
    internal void Step(SimMember by, StepKind kind, string what, Action act)
    {
        if (OnStep is not { } look) { act(); return; }
        var life = by.Life;
        look(by, kind, true, what);
        if (life == by.Life) by.Machine.OnRunning(() => { if (life == by.Life) act(); });
    }

    /// <summary>A step of the protocol is done.</summary>
    internal void Stepped(SimMember by, StepKind kind, string what) => OnStep?.Invoke(by, kind, false, what);

    internal void Refused(MemberName by, ImmutableArray<Refusal> refusals)
    {
        var now = refusals.Where(r => r.Alarm).Select(r => r.Because).ToHashSet();
        var before = _said.GetValueOrDefault(by) ?? [];
        _said[by] = now;
        foreach (var because in now.Where(b => !before.Contains(b))) Say(by.Value, $"! {because}");
        Audit.Reasons.Refused(by, refusals);
    }

    internal void Committed(SimMember sender, ClusterState before, JournalEntry entry)
    {
        Audit.Committed(sender, before, entry);
        if (entry.Events.OfType<ConfigurationApplied>().Any()) Inventory.FollowRenames(before, Journal.State);
        Say(entry.Who.Value, entry.Because);
        foreach (var m in Members)
        {
            if (m.WatchSilent) continue;
            if (!m.WatchConfused) { Time.After(Latency(), () => m.Tell(new JournalWoken())); continue; }
            for (var times = _random.Next(4); times > 0; times--) Time.After(Latency() + UpTo(TimeSpan.FromSeconds(4)), () => m.Tell(new JournalWoken()));
        }
    }
}

/// <summary>An invariant was broken in the world; the message holds the story.</summary>
public sealed class BreachException(string message) : Exception(message);
