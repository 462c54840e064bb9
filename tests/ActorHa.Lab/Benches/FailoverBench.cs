using System.Globalization;
using System.Text;
using ActorHa.Lab.Demo;
using ActorHa.Ports.Api;

namespace ActorHa.Lab.Benches;

/// <summary>Makes the same fault again and again and measures the recovery in its phases.</summary>
public static class FailoverBench
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    /// <summary>
    /// <c>power</c>: applejack's plug is pulled; <c>leader</c>: the same while its etcd leads; <c>freeze</c>: all its
    /// processes stand still; <c>cut</c>: all its links are cut, also that to the chassis; <c>vm</c>: the process of a VM is
    /// killed.
    /// </summary>
    public static readonly IReadOnlyList<string> Faults = ["power", "leader", "freeze", "cut", "vm"];

    /// <summary>Measures.</summary>
    public static async Task<FailoverResult> RunAsync(RunningSite site, BenchOptions options, Func<Task>? beforeFault = null)
    {
        await RunningSite.AwaitWarmUpAsync();
        var phases = new Dictionary<string, List<double>>();
        var began = System.Diagnostics.Stopwatch.GetTimestamp();
        for (var i = 1; i <= options.Runs; i++)
        {
            await site.AwaitAsync("all to be protected and running", site.IsReadyAsync, Patience);
            var run = options.Fault == "vm" ? await KillVmAsync(site) : await LoseHostAsync(site, options.Fault, beforeFault);
            // Only the chassis records its queries, so other devices lack two phases. Only probes show when a guest answers.
            run = [.. run.Where(phase => !double.IsNaN(phase.Ms))];
            foreach (var (phase, ms) in run)
            {
                if (!phases.TryGetValue(phase, out var list)) phases[phase] = list = [];
                list.Add(ms);
            }
            Bench.Progress(string.Create(CultureInfo.InvariantCulture, $"run {i} of {options.Runs}: {string.Join(", ", run.Select(p => $"{p.Phase} {p.Ms:0}"))}"));
        }
        var took = System.Diagnostics.Stopwatch.GetElapsedTime(began);
        return new FailoverResult(options.Fault, options.Runs, took.TotalSeconds / options.Runs, [.. phases.Select(p => Row.Of(p.Key, p.Value))]);
    }

    private static async Task<IReadOnlyList<(string Phase, double Ms)>> LoseHostAsync(RunningSite site, string fault, Func<Task>? before)
    {
        var lab = site.Lab;
        // At once before the pull: the witness's agent takes leadership back when it looks again.
        if (fault == "leader") Bench.Progress((await lab.LeadAsync("applejack")).Text);
        else if ((await site.SiteAsync(site.Third))?.Members.Any(m => m is { Name: "applejack", Word.Etcd.Leads: true }) == true)
            Bench.Progress("applejack has recently led etcd, so this run may wait for an election");
        if (before is not null) await before();
        var after = (await site.StatusAsync("rainbowdash"))!.Index;
        var reply = fault switch
        {
            "freeze" => await lab.FreezeAsync("applejack"),
            "cut" => await lab.IsolateAsync("applejack", alsoFromChassis: true),
            _ => await lab.PowerOffAsync("applejack"),
        };
        // A host that ActorHa powers off is soon heard again, so its last heartbeat is looked up during the silence.
        var lastBeat = fault is "freeze" or "cut" ? LastBeatAsync(site, wait: new Core.Timers().LookAfter) : null;
        var r = await Recovery.AwaitAsync(site, reply.AtMs, after, TimeSpan.FromSeconds(60));
        var answers = await Recovery.AnswersAsync(site, reply.AtMs, after, Patience);
        var sinceBeat = reply.AtMs + r.Started - await (lastBeat ?? LastBeatAsync(site, wait: TimeSpan.Zero));
        await RestoreAsync(site);
        return
        [
            ("fault made", reply.Milliseconds), ("noticed", r.Noticed), ("committed", r.Committed), ("proven off", r.Proven),
            ("started", r.Started), ("started, all", r.AllStarted), ("guest alive", r.GuestAlive), ("guest answers", answers),
            ("asked → decided", r.Decided), ("asked → journal", r.Journalled), ("beat → started", sinceBeat),
        ];
    }

    /// <summary>
    /// When the lost host was last heard, by the lab's clock. The timers count from there, and the fault comes up to a beat later. The
    /// quickest of several answers is the most exact.
    /// </summary>
    private static async Task<double> LastBeatAsync(RunningSite site, TimeSpan wait)
    {
        await Task.Delay(wait);
        var earliest = double.MaxValue;
        for (var i = 0; i < 10; i++)
        {
            var age = (await site.StatusAsync("rainbowdash"))!.Members.Single(m => m.Name == "applejack").BeatAgeMs;
            earliest = Math.Min(earliest, Guests.LabClock.Now - (age ?? double.NaN));
        }
        return earliest;
    }

    /// <summary>Back to the beginning: applejack with all its VMs, its fences forgotten.</summary>
    private static async Task RestoreAsync(RunningSite site)
    {
        await site.Lab.HealAsync();
        await site.Lab.PowerOnAsync("applejack");
        // On a busy machine the chassis may have answered too late: then the host is rightly kept out for set-lifetime.
        await site.AwaitAsync("applejack to rejoin", site.IsReadyAsync, Patience + new Core.Timers().SetLifetime);
        var away = (await site.StatusAsync(site.Third))!.Vms.Where(vm => vm.Wanted && vm.Host != "applejack").Select(vm => vm.Name);
        foreach (var vm in away)
        {
            var move = new VmCommand(vm, VmAction.Move, "applejack", "bench") { Live = false };
            await site.PostAsync(site.Third, ApiContract.Vm, move);
            async Task<bool> IsBackAsync() =>
                (await site.StatusAsync(site.Third))?.Vms.Single(v => v.Name == vm) is { Host: "applejack", State: VmState.Active };
            await site.AwaitAsync($"{vm} to be back", IsBackAsync, Patience);
        }
        await site.PostAsync(site.Third, ApiContract.HostRelease, new HostReleaseCommand("applejack", "bench"));
    }

    private static async Task<IReadOnlyList<(string Phase, double Ms)>> KillVmAsync(RunningSite site)
    {
        async Task<int?> PidAsync() => (await site.Lab.StatusAsync())["applejack"].Process("vm:mail")?.Pid;
        var before = await PidAsync();
        var reply = await site.Lab.KillAsync("applejack", "vm:mail");
        // The referee joins two processes of one epoch into one run: here the process table itself is asked, every few ms.
        var again = 0d;
        await site.AwaitAsync("mail to start again", async () =>
        {
            for (var i = 0; i < 100; i++)
            {
                if (await PidAsync() is { } pid && pid != before) { again = Guests.LabClock.Now; return true; }
                await Task.Delay(5);
            }
            return false;
        }, Patience);
        await site.AwaitAsync("all to run", site.IsReadyAsync, Patience);
        // The failures are forgotten, as an operator would have them forgotten.
        await site.PostAsync(site.Third, ApiContract.Vm, new VmCommand("mail", VmAction.Start, null, "bench"));
        return [("started again", again - reply.AtMs)];
    }
}

/// <summary>Recoveries.</summary>
/// <param name="Fault">What was done.</param>
/// <param name="Runs">How often.</param>
/// <param name="SecondsPerRun">How long a run took, with the restoring.</param>
/// <param name="Phases">Distributions, ms since the fault.</param>
public sealed record FailoverResult(string Fault, int Runs, double SecondsPerRun, IReadOnlyList<Row> Phases) : BenchResult
{
    /// <inheritdoc/>
    public override string ToText()
    {
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"{Fault}: {Runs} runs of {SecondsPerRun:0} s each, ms since the fault\n");
        text.Append(CultureInfo.InvariantCulture, $"{"phase",-16} {"min",7} {"first",7} {"median",7} {"p95",7} {"max",7}\n");
        foreach (var row in Phases)
            text.Append(
                CultureInfo.InvariantCulture,
                $"{row.Phase,-16} {row.Min,7:0} {row.First,7:0} {row.Median,7:0} {row.P95,7:0} {row.Max,7:0}\n");
        return text.ToString();
    }
}

/// <summary>A distribution, and the value that was measured first.</summary>
public sealed record Row(string Phase, int Count, double Min, double Median, double P95, double Max, double First)
{
    /// <summary>Of values; the nearest rank counts.</summary>
    public static Row Of(string phase, IReadOnlyList<double> values)
    {
        var sorted = values.Where(v => !double.IsNaN(v)).Order().ToList();
        double Rank(double p) => sorted.Count == 0 ? double.NaN : sorted[Math.Clamp((int)Math.Ceiling(p * sorted.Count) - 1, 0, sorted.Count - 1)];
        return new Row(phase, sorted.Count, Rank(0), Rank(0.5), Rank(0.95), Rank(1), values.Count == 0 ? double.NaN : values[0]);
    }
}
