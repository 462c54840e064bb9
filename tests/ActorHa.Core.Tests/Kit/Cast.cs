using System.Collections.Immutable;
using ActorHa.World;

namespace ActorHa.Core.Tests;

/// <summary>The members and VMs of the tests, and short forms of their events.</summary>
internal static class Cast
{
    public static readonly MemberName A = new("applejack");
    public static readonly MemberName B = new("rainbowdash");
    public static readonly MemberName W = new("witness");

    public static readonly VmName Mail = new("mail");
    public static readonly VmName Lists = new("lists");
    public static readonly VmName Tickets = new("tickets");
    public static readonly VmName MonitorVm = new("monitor");

    public static readonly Proof AProof = new("modular-server", ["power LED 0", "power LED 0"]);

    public static readonly HypervisorTask Backup = new(OperationKind.Backup, "ann", "task1");

    /// <summary>A member's agent starts in another version.</summary>
    public static AgentStarted Starts(MemberName member, Version version) => new(member, AgentRun.Of(version, "other"), $"{version}");

    /// <summary>As in the simulated world: <c>@one@two</c> names two disks.</summary>
    public static DiskSet DisksOf(VmName vm, VmConfig config) =>
        config.Definition.StartsWith('@') ? new(config.Definition[1..].Split('@')) : DiskSet.Empty;

    /// <summary>The site at rest with VMs of this driver, for which both hosts have looked.</summary>
    public static Case SiteOf(string driver, params (VmName Vm, string Definition)[] definitions) =>
        Case.TheSite(Defined(driver, definitions)).And(new HostReported(A, I(1), []), new HostReported(B, I(1), []));

    /// <summary>All VMs get this driver, and those named these definitions.</summary>
    public static Action<Site.Builder> Defined(string driver, params (VmName Vm, string Definition)[] definitions) => b =>
    {
        foreach (var (vm, definition) in definitions) b.Vms[vm] = b.Vms.GetValueOrDefault(vm, b.Vms[Mail]) with { Definition = definition };
        foreach (var (vm, config) in b.Vms.ToList()) b.Vms[vm] = config with { Driver = driver };
    };

    /// <summary>An operator applies a file that differs from each before.</summary>
    public static ApplyConfig FileWith(Case c, Action<Site.Builder> change) => new("text", $"at {c.Index}", Site.Config(change), null, "operator");

    public static Incarnation I(long number) => new(number);

    public static Epoch E(long number) => new(number);

    public static TimeSpan Sec(double seconds) => TimeSpan.FromSeconds(seconds);

    public static Instant At(double seconds) => new((long)(seconds * TimeSpan.TicksPerSecond));

    public static AgentRun RunOf(MemberName member, int run = 1) => AgentRun.Of(Readers.Today, $"{member}/run{run}");

    public static BootId BootOf(MemberName member, int life = 1) => new($"0000000{life}-0000-4000-8000-00000000000{(member == A ? 'a' : member == B ? 'b' : 'c')}");

    public static HostJoined Joins(MemberName host, int life = 1, string canSleep = "") =>
        new(host, I(life), BootOf(host, life), [$"02:00:00:00:00:0{(host == A ? 1 : 2)}"], canSleep);

    /// <summary>A host that has joined passes the drill of its watchdog, which has a timeout of 10 s.</summary>
    public static Event[] PassesWatchdogDrill(MemberName host) =>
    [
        new WatchdogDrillBegan(host, I(1), W, RunOf(W), RunOf(host), "operator"),
        new WatchdogLeftUnfed(host, new("/dev/watchdog0", "iTCO_wdt", Sec(10), Sec(10), Joins(host).Macs)),
        new WatchdogDrillTimed(host, Sec(10)),
        new WatchdogDrillEnded(host, WatchdogDrillOutcome.Passed),
    ];

    public static HostAdmitted Admits(MemberName host, int life = 1) => new(host, I(life));

    public static ConfigurationApplied Configures(Action<Site.Builder>? change = null, long number = 1) =>
        new(number, $"sha{number}", $"text {number}", Site.Config(change), "operator");

    public static FenceRequested Asks(MemberName host, MemberName asker, long request = 5, int life = 1, string? person = null) =>
        new(E(request), host, I(life), asker, person);

    public static FenceSwitching Switches(MemberName host, MemberName executor, long request = 5, int run = 1) =>
        new(E(request), host, executor, RunOf(executor, run));

    public static HostFenced Fenced(MemberName host, long request = 5, int life = 1) => new(E(request), host, I(life), AProof);

    public static PeerView Hears(
        Verdict verdict,
        Instant? heard,
        Instant? hearsUs = null,
        Power power = Power.Unknown,
        bool direct = true,
        bool ever = true) => new()
        {
            Verdict = verdict,
            Evidence = $"evidence of {verdict}",
            EverHeard = ever,
            HeardAt = heard,
            HearsUs = hearsUs,
            Direct = direct,
            Power = power,
            ConfigNumber = 1,
        };

    /// <summary>The evidence after rounds of probes, in each of which the voter has kept up (+) or not (-).</summary>
    public static VoterEvidence EvidenceAfter(string rounds) =>
        rounds.Aggregate(VoterEvidence.None, (seen, round) => seen.After(round == '+'));

    /// <summary>Every member's etcd has been seen to work.</summary>
    public static Dictionary<MemberName, VoterEvidence> SoundVoters(ClusterState s) =>
        s.Config.Hosts.Keys.Union(s.Config.Witnesses).Union([A, B, W]).ToDictionary(voter => voter, _ => EvidenceAfter("+++"));

    public static FencerReport Reports(long switching, FencerOutcome outcome, bool allAnswered = true, int level = 0, Proof? proof = null) =>
        new(switching, level, outcome, 1, allAnswered, proof ?? (outcome == FencerOutcome.Proven ? AProof : null), "as the device says");
}
