using System.Diagnostics;
using System.Globalization;
using System.Text;
using ActorHa.Lab.Demo;
using ActorHa.Ports.Api;

namespace ActorHa.Lab.Benches;

/// <summary>
/// Times commands and pages as a site gets more guests, and then a failover. The guests are paused QEMU processes without disks, and only
/// the first hundred run.
/// </summary>
internal sealed class GuestsBench(RunningSite site, LabPaths paths, BenchOptions options, DashboardViewers dashboards)
{
    private const string Host = "rainbowdash";
    private const int Running = 100;
    private static readonly int[] Sizes = [10, 100, 1000];
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private int _guests;
    private int _changes;

    public async Task<BenchResult> RunAsync()
    {
        // The emulated guests would take a processor away.
        foreach (var vm in SiteFiles.Vms) await OrderAsync(ApiContract.Vm, new VmCommand(vm, VmAction.Stop, null, "bench"));
        using var browser = await dashboards.SignInAsync(Host);
        List<GuestsColumn> columns = [];
        foreach (var size in Sizes)
        {
            await GrowAsync(size);
            columns.Add(new(size, await TimeAllAsync(browser)));
            Bench.Progress($"{size} guests are measured");
        }
        return new GuestsResult(options.Runs, columns, Running, await FailOverAsync());
    }

    private static IEnumerable<string> Names(int from, int count) => Enumerable.Range(from, count).Select(number => $"idle{number}");

    private async Task OrderAsync<T>(string path, T command)
    {
        var answer = await site.PostAsync(Host, path, command);
        if (!answer.Accepted) throw new LabException(answer.Because);
    }

    /// <summary>The survivor is on standby meanwhile, so that all guests start on the host that is to fail.</summary>
    private async Task GrowAsync(int size)
    {
        var names = Names(_guests, size - _guests).ToList();
        var guests = names.Select(name => $$"""
            cluster.vms.{{name}} {
              memory = 1M
              hosts = [applejack, rainbowdash]
              definition = ["-machine", "isapc", "-m", "2", "-S", "-nodefaults", "-display", "none"]
            }

            """);
        var now = (await site.GetAsync<ConfigDto>(Host, ApiContract.Config))!;
        var text = $"{now.Text}\n{string.Concat(guests)}cluster.policies.starts-at-once = {Running}\n";
        var stopped = names.Except(Names(0, Running)).ToList();
        await OrderAsync(ApiContract.Standby, new StandbyCommand(Host, On: true, "bench"));
        await OrderAsync(ApiContract.ConfigApply, new ApplyConfigCommand(text, now.Number, "bench") { KeepStopped = stopped });
        _guests = size;
        await AwaitActiveAsync("applejack");
        await OrderAsync(ApiContract.Standby, new StandbyCommand(Host, On: false, "bench"));
    }

    private async Task<List<Row>> TimeAllAsync(HttpClient browser) =>
    [
        await TimeAsync("status", () => ActorhaAsync("status")),
        await TimeAsync("forecast", () => ActorhaAsync("forecast")),
        await TimeAsync("history", () => ActorhaAsync("history")),
        await TimeAsync("vm set", () => ActorhaAsync("vm", "set", "idle0", $"priority={++_changes}")),
        await TimeAsync("config apply", () => ActorhaAsync("config", "apply", EditedFile, "--yes"), before: EditAsync),
        await TimeAsync("vm add", () => ActorhaAsync("vm", "add", NewDomain, "--yes"), before: DefineAsync),
        await TimeAsync("overview page", () => browser.GetStringAsync("/")),
        await TimeAsync("history page", () => browser.GetStringAsync("/history")),
        await TimeAsync("guest page", () => browser.GetStringAsync("/guest?vm=idle0")),
        await TimeAsync("metrics", () => browser.GetStringAsync("/metrics")),
    ];

    private async Task<Row> TimeAsync(string what, Func<Task> action, Func<Task>? before = null)
    {
        List<double> times = [];
        for (var run = 0; run < options.Runs; run++)
        {
            if (before is not null) await before();
            var began = Stopwatch.GetTimestamp();
            await action();
            times.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
        }
        return Row.Of(what, times);
    }

    private string EditedFile => Path.Combine(paths.Shared, "edited.conf");

    private string NewDomain => $"new{_changes}";

    private async Task EditAsync() =>
        await File.WriteAllTextAsync(EditedFile, $"{await ActorhaAsync("config", "show")}\ncluster.vms.idle1.priority = {++_changes}\n");

    private async Task DefineAsync()
    {
        _changes++;
        var file = Path.Combine(paths.Shared, "new.xml");
        await File.WriteAllTextAsync(file, $"""
            <domain type='qemu'><name>{NewDomain}</name><memory unit='MiB'>16</memory><os><type arch='x86_64' machine='q35'>hvm</type></os>
              <devices><controller type='usb' model='none'/><memballoon model='none'/></devices></domain>
            """);
        await site.Lab.AskAsync("inside", Host, "virsh", "define", file);
        async Task<bool> IsListedAsync() =>
            (await site.StatusAsync(Host))?.Members.Single(m => m.Name == Host).Unmanaged?.Any(guest => guest.Name == NewDomain) == true;
        await site.AwaitAsync($"{NewDomain} to be listed", IsListedAsync, Patience);
    }

    /// <summary>Runs the command that lies beside the agent, on the host. Its exit code 4 only says that an alarm stands.</summary>
    private async Task<string> ActorhaAsync(params string[] words)
    {
        var init = (await site.Lab.StatusAsync())[Host].Process("init")!.Pid;
        string[] program = options.Agent is { } agent
            ? [Path.Combine(Path.GetDirectoryName(agent)!, "actorha")]
            : ["dotnet", Path.Combine(AppContext.BaseDirectory, "actorha.dll")];
        string[] inside = ["nsenter", $"--target={init}", "--net", "--mount", "--pid", "--uts"];
        return Tool.Run(null, [.. inside, "sh", "-c", "\"$@\" || [ $? = 4 ]", "sh", .. program, .. words]);
    }

    /// <summary>The milliseconds from the proof until the journal has the last order to start.</summary>
    private async Task<double> FailOverAsync()
    {
        var before = (await site.StatusAsync(Host))!.Index;
        await site.Lab.PowerOffAsync("applejack");
        await AwaitActiveAsync(Host);
        var history = await site.HistoryAsync(Host, before);
        IEnumerable<HistoryEntryDto> With(string happened) =>
            history.Where(entry => entry.Events.Any(e => e.Contains($"\"{happened}\"", StringComparison.Ordinal)));
        return (With("VmStarting").Last().Learned!.Value - With("HostFenced").Single().When).TotalMilliseconds;
    }

    private Task AwaitActiveAsync(string host) => site.AwaitAsync(
        $"the guests to run on {host}",
        async () =>
        {
            // The status of so many guests takes processor time from the agent that is measured.
            await Task.Delay(TimeSpan.FromSeconds(5));
            var active = (await site.StatusAsync(site.Third))?.Vms.Where(vm => vm.State == VmState.Active && vm.Host == host) ?? [];
            return active.Count() == Math.Min(_guests, Running);
        },
        Patience);
}

/// <summary>The times of commands and pages with so many guests.</summary>
public sealed record GuestsColumn(int Guests, IReadOnlyList<Row> Times);

/// <summary>What <see cref="GuestsBench"/> has found.</summary>
public sealed record GuestsResult(int Runs, IReadOnlyList<GuestsColumn> Columns, int Starts, double StartsOrderedMs) : BenchResult
{
    /// <inheritdoc/>
    public override string ToText()
    {
        var text = new StringBuilder($"median of {Runs} runs, ms\n");
        text.AppendLine(Line("guests", Columns.Select(column => (double)column.Guests)));
        foreach (var row in Columns.SelectMany(column => column.Times).GroupBy(row => row.Phase))
            text.AppendLine(Line(row.Key, row.Select(times => times.Median)));
        text.AppendLine(CultureInfo.InvariantCulture, $"{Starts} starts were ordered {StartsOrderedMs:0} ms after the proof");
        return text.ToString();
    }

    private static string Line(string head, IEnumerable<double> cells) =>
        $"{head,-14}{string.Concat(cells.Select(cell => string.Create(CultureInfo.InvariantCulture, $"{cell,7:0}")))}";
}
