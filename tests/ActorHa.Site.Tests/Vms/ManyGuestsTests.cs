using System.Diagnostics;
using ActorHa.Lab;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>Every member serves the dashboard on its loopback.</summary>
public sealed class ManyGuestsSite : SiteUnderTest
{
    public SiteDescription Description { get; private set; } = new();

    protected override string Agent => Path.Combine(Needs.Artifacts!, "actorha-agent.dll");

    protected override SiteDescription Describe(SiteDescription site) =>
        Description = site with { Dashboards = LabDashboards.For(site, isSecure: false) };
}

/// <summary>A thousand QEMU processes take 16 GiB.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class LargeSiteFactAttribute : FactAttribute
{
    public LargeSiteFactAttribute() =>
        Skip = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes < 20L << 30 ? "needs 20 GiB of memory" : Needs.Missing("");
}

/// <summary>Prints how long a large site takes to answer. Each guest is a real QEMU with nothing to boot.</summary>
[Trait("Length", "Long")]
public sealed class ManyGuestsTests(ManyGuestsSite site, ITestOutputHelper output) : SiteTests<ManyGuestsSite>(site, output)
{
    private static readonly string[] Commands = ["status", "vm list", "forecast"];

    [LargeSiteFact]
    public async Task A_thousand_guests_run_and_the_commands_and_the_dashboard_answer()
    {
        await MeasureAsync(100);
        await MeasureAsync(1000);
        var listed = await Running.GetAsync<GuestListDto>("witness", ApiContract.Guests);
        Assert.Equal(1000, listed?.Guests.Count);
    }

    private async Task MeasureAsync(int count)
    {
        // The firmware only halts. One that looks for something to boot keeps both processors busy, a thousand times over.
        var firmware = Path.Combine(Site.Paths.Dir, "halt.bin");
        await File.WriteAllBytesAsync(firmware, [.. Enumerable.Repeat((byte)0xF4, 65536)]);
        var vm = $$"""
            { memory = 2M, definition = ["-machine", "microvm,pit=off,pic=off,rtc=off,acpi=off", "-bios", "{{firmware}}", "-m", "2"
              "-accel", "tcg,tb-size=1", "-nodefaults", "-display", "none"] }
            """;
        var vms = Enumerable.Range(0, count - SiteFiles.Vms.Count).Select(n => $"cluster.vms.vm{n} {vm}\n");
        const string room = "cluster.hosts { applejack.memory = 4G, rainbowdash.memory = 4G }\ncluster.policies.starts-at-once = 32\n";
        await Site.ConfigureAsync($"{await File.ReadAllTextAsync(Site.Paths.ClusterConf)}\n{room}{string.Concat(vms)}");
        await Running.AwaitAsync($"{count} VMs to run", async () =>
        {
            await Task.Delay(TimeSpan.FromSeconds(2));
            return (await Running.StatusAsync("witness"))?.Vms.Count(vm => vm.State == VmState.Active) == count;
        }, TimeSpan.FromMinutes(20));

        Dictionary<string, TimeSpan> times = [];
        foreach (var command in Commands)
        {
            var line = $"dotnet {Needs.Artifacts}/actorha.dll --timeout 60s {command} >/dev/null || [ $? -eq 4 ]";
            times[command] = await MedianAsync(() => Lab.AskAsync("inside", "witness", "bash", "-c", line));
        }
        using var forwarder = new DashboardForwarder(Site.Description);
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        client.DefaultRequestHeaders.Authorization = new("Bearer", LabDashboards.Password);
        times["the first page"] = await MedianAsync(() => client.GetStringAsync(Site.Description.Dashboards!.UrlOf("witness")));
        foreach (var (what, time) in times) Say($"{count} guests, {what}: {time.TotalMilliseconds:0} ms");
    }

    /// <summary>Each try comes after the dashboard has forgotten the page that it made for the one before.</summary>
    private static async Task<TimeSpan> MedianAsync(Func<Task> ask)
    {
        List<TimeSpan> times = [];
        for (var i = 0; i < 5; i++)
        {
            await Task.Delay(TimeSpan.FromSeconds(0.6));
            var began = Stopwatch.GetTimestamp();
            await ask();
            times.Add(Stopwatch.GetElapsedTime(began));
        }
        return times.Order().ElementAt(times.Count / 2);
    }
}
