using System.Globalization;
using System.Text.Json;
using ActorHa.Lab.Demo;

namespace ActorHa.Lab.Benches;

/// <summary>Measures on a site of its own; prints what was measured, asserts nothing but that no VM ran twice.</summary>
public static class Bench
{
    /// <summary>Usage, one line per bench.</summary>
    public static readonly string Usage = $"""
        usage: bench failover [--runs N] [--fault {string.Join('|', FailoverBench.Faults)}] [--three-hosts] [--probes N] [--json]
                              [--driver {string.Join('|', SiteDescription.Drivers)}] [--device {string.Join('|', Devices.LabDevices.Kinds)}]
                              [--unmanaged N]
               bench move [--runs N] [--driver {string.Join('|', SiteDescription.Drivers)}] [--json]
               bench first-failover [--settle 30s] [--json]
               bench rest [--for 60s] [--settle 3m] [--unmanaged N] [--watchdogs] [--json]
               bench guests [--runs 3] [--json]
               bench journal [--entries 100000] [--runs 3] [--json]
               bench busy [--for 10m] [--json]
               each also takes [--agent FILE] [--light-witness] [--viewers N] [--timers KEY=TIME,…] [--etcd-batch 60s]
        """;

    private const string Config = "--config {etc}/actorha.conf";

    private static readonly JsonSerializerOptions Indented = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        NumberHandling = System.Text.Json.Serialization.JsonNumberHandling.AllowNamedFloatingPointLiterals,
    };

    /// <summary><c>bench WHAT [options]</c>. Exit code 1: a VM ran twice.</summary>
    /// <exception cref="LabException">The words are not understood, or the site failed.</exception>
    public static async Task<int> RunAsync(LabPaths paths, IReadOnlyList<string> words, TextWriter output)
    {
        var options = BenchOptions.Parse(words);
        var site = new SiteDescription { Name = paths.DerivedName(), Driver = options.Driver, LightWitness = options.LightWitness };
        if (options.ThreeHosts) site = site.WithThreeHosts();
        site = site with { Device = options.Device, Services = options.Probes > 0, HostsSign = true, HasFileDefaults = true };
        if (options.EtcdBatch is { } batch) site = site with { Etcd = site.Etcd with { BatchInterval = batch } };
        if (options.Agent is { } agent)
            site = site with { AgentCommand = $"{(agent.EndsWith(".dll", StringComparison.Ordinal) ? "dotnet " : "")}{agent} {Config}" };
        if (options.What == "first-failover") site = site with { AgentCommand = FirstFailoverBench.Recording(site.AgentCommand) };
        if (options.Watchdogs) site = WithWatchdogs(site);
        if (options.Viewers > 0 || options.What == "guests") site = site with { Dashboards = LabDashboards.For(site, isSecure: true) };
        try
        {
            var running = await RunningSite.UpAsync(site, paths, Progress);
            if (options.Timers is { } timers) await running.ConfigureAsync($"cluster.timers {{ {timers} }}\n");
            var built = SiteDescription.Parse(await File.ReadAllTextAsync(paths.Site), paths.Site);
            await using var viewers = new DashboardViewers(built, paths);
            if (options.Viewers > 0) await viewers.StartAsync(options.Viewers);
            using var probes = new ProbeLoad(site);
            if (options.Probes > ProbeLoad.Own) await probes.StartAsync(running, options.Probes);
            if (options.Unmanaged > 0) await UnmanagedGuests.StartAsync(running, options.Unmanaged);
            var result = await MeasureAsync(options, running, paths, viewers);
            if (options.Probes > ProbeLoad.Own) Progress(await probes.SummaryAsync(running));
            if (options.Viewers > 0) Progress(viewers.Summary);
            result = result with { Clean = (await running.Lab.RefereeAsync()).Clean };
            if (options.Json) await output.WriteLineAsync(JsonSerializer.Serialize<object>(result, Indented));
            else await output.WriteAsync($"{result.ToText()}referee: {(result.Clean ? "no VM ran twice" : "FAILED")}\n");
            return result.Clean ? 0 : 1;
        }
        finally
        {
            await LabBuilder.DownAsync(site.Name, _ => { });
        }
    }

    /// <summary>For whoever waits: on the error output, for the result may be JSON.</summary>
    internal static void Progress(string text) => Console.Error.WriteLine($"  {text}");

    /// <summary>Only the tests' agent can use the lab's watchdog, so the agent that is measured runs on the witness alone.</summary>
    private static SiteDescription WithWatchdogs(SiteDescription site) => site with
    {
        DrilledWatchdogs = ["applejack", "rainbowdash"],
        WitnessAgentCommand = site.AgentCommand,
        AgentCommand = $"dotnet {{artifacts}}/actorha-faulty-agent.dll {Config}",
    };

    private static async Task<BenchResult> MeasureAsync(
        BenchOptions options, RunningSite site, LabPaths paths, DashboardViewers dashboards) => options.What switch
        {
            "guests" => await new GuestsBench(site, paths, options, dashboards).RunAsync(),
            "journal" => await new JournalBench(site, paths, options).RunAsync(),
            "move" => await MoveBench.RunAsync(site, paths, options),
            "failover" => await FailoverBench.RunAsync(site, options),
            "first-failover" => await FirstFailoverBench.RunAsync(site, paths, options.Settle ?? TimeSpan.FromSeconds(30)),
            "rest" => await RestBench.RunAsync(site, options.For ?? TimeSpan.FromMinutes(1), options.Settle),
            _ => await BusyBench.RunAsync(site, options.For ?? TimeSpan.FromMinutes(10)),
        };
}

/// <summary>What a bench found.</summary>
public abstract record BenchResult
{
    /// <summary>No VM was ever seen running twice.</summary>
    public bool Clean { get; init; }

    /// <summary>For people; ends with a line break.</summary>
    public abstract string ToText();
}

/// <summary>The words of a bench.</summary>
/// <param name="What">The bench; see <see cref="Bench.Usage"/>.</param>
/// <param name="Runs">How often.</param>
/// <param name="Fault">Which fault.</param>
/// <param name="For">How long; null = its own default.</param>
/// <param name="Json">Print JSON.</param>
public sealed record BenchOptions(string What, int Runs, string Fault, TimeSpan? For, bool Json)
{
    /// <summary>What the site's VMs run with.</summary>
    public string Driver { get; init; } = SiteDescription.Drivers[0];

    /// <summary>The driver of the hosts' fence devices.</summary>
    public string Device { get; init; } = Devices.LabDevices.Kinds[0];

    /// <summary>See <see cref="SiteDescription.WithThreeHosts"/>.</summary>
    public bool ThreeHosts { get; init; }

    /// <summary>The agent's program; null = the one beside the lab.</summary>
    public string? Agent { get; init; }

    /// <summary>See <see cref="SiteDescription.LightWitness"/>.</summary>
    public bool LightWitness { get; init; }

    /// <summary>The hosts have drilled watchdogs.</summary>
    public bool Watchdogs { get; init; }

    /// <summary>How many pages of the dashboard are open, and how many more clients stall; 0 = the members have no dashboard.</summary>
    public int Viewers { get; init; }

    /// <summary>How many probes the VMs have: at least those of <see cref="SiteDescription.Services"/>, or 0 for none.</summary>
    public int Probes { get; init; }

    /// <summary>The length to which the journal is filled.</summary>
    public int Entries { get; init; } = 100_000;

    /// <summary>How many unmanaged guests run on the host that takes over.</summary>
    public int Unmanaged { get; init; }

    /// <summary>Keys of <c>cluster.timers</c>, in HOCON; null = those of a new site.</summary>
    public string? Timers { get; init; }

    /// <summary>See <see cref="EtcdSettings.BatchInterval"/>; null = that of the unit.</summary>
    public string? EtcdBatch { get; init; }

    /// <summary>How long the agents run before the measurement; null = the bench's own default.</summary>
    public TimeSpan? Settle { get; init; }

    /// <summary>Reads the words behind <c>bench</c>.</summary>
    /// <exception cref="LabException">They are not understood.</exception>
    public static BenchOptions Parse(IReadOnlyList<string> words)
    {
        var options = new BenchOptions(words.Count > 0 ? words[0] : "", 20, "power", null, false);
        if (options.What == "journal") options = options with { Runs = 3, LightWitness = true };
        else if (options.What == "guests") options = options with { Runs = 3, Driver = "libvirt" };
        else if (options.What is not ("failover" or "first-failover" or "move" or "rest" or "busy")) throw new LabException(Bench.Usage);
        for (var rest = words.Skip(1).ToList(); rest.Count > 0;)
        {
            (options, var taken) = (options.What, rest) switch
            {
                (_, ["--json", ..]) => (options with { Json = true }, 1),
                (_, ["--light-witness", ..]) => (options with { LightWitness = true }, 1),
                (_, ["--timers", var timers, ..]) => (options with { Timers = timers }, 2),
                (_, ["--etcd-batch", var interval, ..]) => (options with { EtcdBatch = interval }, 2),
                (_, ["--viewers", var n, ..]) when int.TryParse(n, CultureInfo.InvariantCulture, out var viewers) && viewers > 0 =>
                    (options with { Viewers = viewers }, 2),
                (_, ["--agent", var file, ..]) when File.Exists(file) => (options with { Agent = Path.GetFullPath(file) }, 2),
                ("rest" or "first-failover", ["--settle", var time, ..]) when Time(time) is { } t => (options with { Settle = t }, 2),
                ("rest", ["--watchdogs", ..]) => (options with { Watchdogs = true }, 1),
                ("failover" or "move" or "journal" or "guests", ["--runs", var n, ..])
                    when int.TryParse(n, CultureInfo.InvariantCulture, out var runs) && runs > 0 =>
                    (options with { Runs = runs }, 2),
                ("failover", ["--probes", var n, ..]) when int.TryParse(n, CultureInfo.InvariantCulture, out var probes) && probes > 0 =>
                    (options with { Probes = probes }, 2),
                ("failover" or "rest", ["--unmanaged", var n, ..]) when int.TryParse(n, CultureInfo.InvariantCulture, out var guests)
                    && guests > 0 =>
                    (options with { Unmanaged = guests }, 2),
                ("journal", ["--entries", var n, ..]) when int.TryParse(n, CultureInfo.InvariantCulture, out var entries) =>
                    (options with { Entries = entries }, 2),
                ("failover", ["--three-hosts", ..]) => (options with { ThreeHosts = true }, 1),
                ("failover", ["--fault", var fault, ..]) when FailoverBench.Faults.Contains(fault) => (options with { Fault = fault }, 2),
                ("failover" or "move", ["--driver", var driver, ..]) when SiteDescription.Drivers.Contains(driver) =>
                    (options with { Driver = driver }, 2),
                ("failover", ["--device", var kind, ..]) when Devices.LabDevices.Kinds.Contains(kind) =>
                    (options with { Device = kind }, 2),
                ("rest" or "busy", ["--for", var time, ..]) when Time(time) is { } t => (options with { For = t }, 2),
                _ => throw new LabException($"'{string.Join(' ', rest)}' is not understood\n{Bench.Usage}"),
            };
            rest.RemoveRange(0, taken);
        }
        return options;
    }

    private static TimeSpan? Time(string text) =>
        text.Length > 1 && int.TryParse(text[..^1], CultureInfo.InvariantCulture, out var n) && n > 0
            ? text[^1] switch { 's' => TimeSpan.FromSeconds(n), 'm' => TimeSpan.FromMinutes(n), _ => null }
            : null;
}
