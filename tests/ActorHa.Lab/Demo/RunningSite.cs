using System.Net.Http.Json;
using System.Net.Sockets;
using ActorHa.Lab.Guests;
using ActorHa.Ports.Api;

namespace ActorHa.Lab.Demo;

/// <summary>A lab with agents in it, as an operator sees it: through each member's local interface, reached from outside through
/// its process table.</summary>
public sealed class RunningSite(LabClient lab, LabPaths paths)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    /// <summary>A query without an answer is repeated by its caller. A command is not, so its limit only ends a hang.</summary>
    private static readonly TimeSpan QueryLimit = TimeSpan.FromSeconds(20), CommandLimit = TimeSpan.FromMinutes(5);

    /// <summary>Ends a set-up that hangs. A busy machine takes many times as long as an idle one.</summary>
    private static readonly TimeSpan SetupLimit = TimeSpan.FromMinutes(5);

    /// <summary>The lab.</summary>
    public LabClient Lab => lab;

    /// <summary>The member that is asked and given commands: the witness, or the host in its place.</summary>
    public string Third { get; private init; } = "witness";

    /// <summary>The member that applies configurations. A witness may not where the hosts sign.</summary>
    private string Configurer { get; init; } = "witness";

    /// <summary>See <see cref="SiteDescription.Services"/>.</summary>
    public bool HasProbes { get; private init; }

    /// <summary>Builds a lab, applies its configuration, and waits until all is protected and running.</summary>
    public static async Task<RunningSite> UpAsync(SiteDescription site, LabPaths paths, Action<string> progress, TimeSpan? patience = null)
    {
        var third = site.Members.Any(member => member.Name == SiteDescription.ThirdHost) ? SiteDescription.ThirdHost : "witness";
        var lab = await LabBuilder.UpAsync(site, paths, fresh: true, progress);
        var configurer = site.Configurer ?? (site.HostsSign ? "rainbowdash" : third);
        var running = new RunningSite(lab, paths) { Third = third, Configurer = configurer, HasProbes = site.Services };
        async Task<bool> IsQuorateAsync() =>
            await running.StatusAsync(third) is { Quorate: true } && await running.StatusAsync(configurer) is { Quorate: true };
        await running.AwaitAsync("the agents to be quorate", IsQuorateAsync, patience ?? SetupLimit);
        if (!await running.IsConfiguredAsync())
        {
            var text = await File.ReadAllTextAsync(paths.ClusterConf);
            // Neither a smart plug nor a fence agent identifies its host.
            var hasFenceAgent = text.Contains("driver = fence-agent", StringComparison.Ordinal);
            var hasPlugs = hasFenceAgent || new Devices.LabDevices(site, paths).AreSmartPlugs;
            var needsDrills = hasPlugs || site.DrilledWatchdogs.Count > 0;
            if (needsDrills) await running.ConfigureWithoutVmsAsync(site, text);
            if (hasPlugs) await running.DrillPlugsAsync(site, progress);
            foreach (var host in site.DrilledWatchdogs) progress(await running.DrillWatchdogAsync(host));
            var configuration = new ApplyConfigCommand(text, needsDrills ? 1 : 0, "lab");
            var answer = await running.PostAsync(configurer, ApiContract.ConfigApply, configuration);
            // Who has built the site may have applied one already, at another member and a moment ago.
            var isConfigured = answer.Accepted || await running.IsConfiguredAsync();
            if (!isConfigured) throw new LabException($"the configuration is refused: {answer.Because}");
            progress($"configuration: {answer.Because}");
        }
        await running.AwaitReadyAsync(progress, patience ?? SetupLimit);
        return running;
    }

    /// <summary>
    /// Waits until the agents of a new site have heard each other for <c>suspect-after</c>. Before that, a member listens for another 2 s
    /// before it powers a host off, so the failover would not be that of a site in operation.
    /// </summary>
    public static Task AwaitWarmUpAsync() => Task.Delay(Core.SiteDefaults.SuspectAfter);

    /// <summary>Drills the watchdog of an empty host, and returns the result's text.</summary>
    /// <exception cref="LabException">It has not passed.</exception>
    private async Task<string> DrillWatchdogAsync(string host)
    {
        // One late heartbeat aborts a drill, which is likely while agents start on a busy machine.
        const int mostAttempts = 5;
        for (var attempt = 1; ; attempt++)
        {
            async Task<bool> AllAnswerAsync() => (await SiteAsync(Third))?.Members.Count(member => member.Word is not null) == 3;
            await AwaitAsync("all members to answer", AllAnswerAsync, SetupLimit);
            var end = await DrillWatchdogOnceAsync(host);
            if (end.Drill!.Grade == "good") return end.Because;
            var isAborted = end.Events.Any(e => e.Contains("\"aborted\"", StringComparison.OrdinalIgnoreCase));
            if (!isAborted || attempt == mostAttempts) throw new LabException(end.Because);
        }
    }

    private async Task<HistoryEntryDto> DrillWatchdogOnceAsync(string host)
    {
        var before = (await StatusAsync(Third))!.Index;
        var order = new FenceDrillCommand(host, "lab");
        await HoldBootForDrillAsync(host, () => AwaitAsync(
            $"a drill of {host} to begin", async () => (await PostAsync(Third, ApiContract.WatchdogDrill, order)).Accepted, SetupLimit));
        HistoryEntryDto? end = null;
        async Task<bool> HasEndedAsync() => (end = (await HistoryAsync(Third, before)).LastOrDefault(e => e.Drill?.Host == host)) != null;
        await AwaitAsync($"the drill of {host} to end", HasEndedAsync, SetupLimit);
        return end!;
    }

    /// <summary>Begins a watchdog drill, and keeps the host down until its reset is timed, as the firmware of a real one does.</summary>
    public async Task HoldBootForDrillAsync(string host, Func<Task> begin)
    {
        var before = (await StatusAsync(Third))!.Index;
        var hold = LabWatchdog.HoldOf(paths.Home(host));
        await File.WriteAllTextAsync(hold, "");
        await begin();
        async Task<bool> IsTimedAsync() =>
            (await HistoryAsync(Third, before)).Any(entry => entry.Command is "watchdog-timed" or "watchdog-drill-ended");
        await AwaitAsync($"the reset of {host} to be timed", IsTimedAsync, SetupLimit);
        File.Delete(hold);
    }

    private async Task ConfigureWithoutVmsAsync(SiteDescription site, string configuration)
    {
        var empty = new ApplyConfigCommand($"{configuration[..configuration.IndexOf("  vms {", StringComparison.Ordinal)]}}}\n", 0, "lab");
        empty = empty with { Text = empty.Text + new SiteFiles(site, paths).FencingConf() };
        if (await PostAsync(Configurer, ApiContract.ConfigApply, empty) is { Accepted: false } no) throw new LabException(no.Because);
    }

    private async Task DrillPlugsAsync(SiteDescription site, Action<string> progress)
    {
        var patience = TimeSpan.FromMinutes(2);
        foreach (var host in site.Members.Where(member => member.Slot is not null).Select(member => member.Name))
        {
            var drill = new FenceDrillCommand(host, "lab") { Force = true };
            await AwaitAsync(
                $"a drill of {host} to begin", async () => (await PostAsync(Third, ApiContract.FenceDrill, drill)).Accepted, patience);
            async Task<ProtectionDto?> ProtectionAsync() => (await StatusAsync(Third))?.Members.Single(m => m.Name == host).Protection;
            await AwaitAsync(
                $"{host} to pass its drill", async () => await ProtectionAsync() is { Ready: true, Drill: not null }, patience);
            progress($"{host} has passed its drill");
        }
    }

    private async Task<bool> IsConfiguredAsync() => await StatusAsync(Third) is { ConfigNumber: > 0 };

    /// <summary>Waits until every host is admitted and protected and every VM is active.</summary>
    public async Task AwaitReadyAsync(Action<string> progress, TimeSpan patience)
    {
        await AwaitAsync("all to be protected and running", async () => await IsReadyAsync(), patience);
        progress("all hosts can be fenced, all VMs are running");
    }

    /// <summary>All hosts are admitted and protected on every member's word; every VM is active and its guest speaks.</summary>
    public async Task<bool> IsReadyAsync() => await WhyNotReadyAsync() is null;

    /// <summary>The first thing that is missing; null when all is ready.</summary>
    private async Task<string?> WhyNotReadyAsync()
    {
        foreach (var member in new[] { "applejack", "rainbowdash", Third })
        {
            if (await StatusAsync(member) is not { } s) return $"the agent of {member} does not answer";
            if (!s.Quorate) return $"{member} is not quorate";
            var hosts = s.Members.Where(m => m.Role == "host").ToList();
            if (hosts.Count != (Third == SiteDescription.ThirdHost ? 3 : 2)) return $"{member} knows {hosts.Count} host(s)";
            if (hosts.Find(h => !h.Admitted || h.Verdict != "alive" || h.Protection?.Ready != true) is { } host)
                return $"{member} says of {host.Name}: {(host.Admitted ? "admitted" : "not admitted")}, {host.Verdict}, {(host.Protection?.Ready == true ? "can be fenced" : $"cannot be fenced ({host.Protection?.Detail})")}";
            if (s.Vms.Count == 0) return $"{member} knows no VM";
            var expected = s.Vms.Where(v => v.Wanted || SiteFiles.Vms.Contains(v.Name));
            if (expected.FirstOrDefault(v => v.State != VmState.Active || v.Guest?.Answers == false) is { } vm)
                return $"{member} says of {vm.Name}: {vm.State} {vm.Reason}";
        }
        var report = await lab.RefereeAsync();
        foreach (var vm in SiteFiles.Vms)
        {
            var runs = report.Vms.FirstOrDefault(v => v.Vm == vm)?.Runs ?? [];
            if (runs.Any(r => r.FirstWordMs is not null && report.NowMs - r.ToMs < 2000)) continue;
            return runs.MaxBy(r => r.ToMs) is { } last
                ? $"the guest of {vm} has no output: on {last.Host}, first seen {Ago(last.FromMs)}, last seen {Ago(last.ToMs)}, {(last.FirstWordMs is { } word ? $"first output {Ago(word)}" : "no output yet")}"
                : $"no process of {vm} was seen";
        }
        return null;

        string Ago(double ms) => $"{(report.NowMs - ms) / 1000:0.0} s ago";
    }

    /// <summary>A member's status; null when its agent does not answer.</summary>
    public Task<StatusDto?> StatusAsync(string member) => GetAsync<StatusDto>(member, ApiContract.Status);

    /// <summary>What all members say of themselves, asked of one; null when its agent does not answer.</summary>
    public Task<SiteDto?> SiteAsync(string member) => GetAsync<SiteDto>(member, ApiContract.Site);

    /// <summary>A member's history behind an index.</summary>
    public async Task<IReadOnlyList<HistoryEntryDto>> HistoryAsync(string member, long after) =>
        (await GetAsync<HistoryDto>(member, $"{ApiContract.History}?after={after}&limit=1000"))?.Entries ?? [];

    /// <summary>Gives a command to a member.</summary>
    public async Task<CommandResult> PostAsync<T>(string member, string path, T body)
    {
        using var client = await ClientAsync(member, CommandLimit) ?? throw new LabException($"{member} does not run");
        using var answer = await client.PostAsJsonAsync(path, body, ApiContract.Json);
        return answer.IsSuccessStatusCode
            ? (await answer.Content.ReadFromJsonAsync<CommandResult>(ApiContract.Json))!
            : throw new LabException($"{member}: {await answer.Content.ReadAsStringAsync()}");
    }

    /// <summary>Applies the lab's configuration with these lines added.</summary>
    /// <exception cref="LabException">It was refused.</exception>
    public async Task ConfigureAsync(string lines)
    {
        var command = new ApplyConfigCommand(await File.ReadAllTextAsync(paths.ClusterConf) + lines, 1, "bench");
        if (await PostAsync(Configurer, ApiContract.ConfigApply, command) is { Accepted: false } no) throw new LabException(no.Because);
    }

    /// <summary>Migrates a VM live, and waits until that is over.</summary>
    /// <exception cref="LabException">The move is refused or given up.</exception>
    public async Task MigrateAsync(string vm, string host)
    {
        var answer = await PostAsync(Third, ApiContract.Vm, new VmCommand(vm, VmAction.Move, host, "lab") { Live = true });
        if (!answer.Accepted) throw new LabException($"the move of {vm} is refused: {answer.Because}");
        VmDto? now = null;
        async Task<bool> IsOverAsync() => (now = (await StatusAsync(Third))?.Vms.Single(v => v.Name == vm)) is { Move: null };
        await AwaitAsync($"the move of {vm} to end", IsOverAsync, TimeSpan.FromSeconds(90));
        if (now!.Host != host) throw new LabException($"{vm} is on {now.Host}, not on {host}: {now.Reason}");
        await GuestMarks.AwaitNextAsync(paths.Dir, vm);
    }

    /// <summary>Waits for a condition.</summary>
    /// <exception cref="LabException">It did not come true in time.</exception>
    public static async Task AwaitConditionAsync(string what, Func<Task<bool>> condition, TimeSpan patience)
    {
        var end = LabClock.Now + patience.TotalMilliseconds;
        while (!await condition())
        {
            if (LabClock.Now > end) throw new LabException($"timed out after {patience.TotalSeconds:0} s while waiting for {what}");
            await Task.Delay(Poll);
        }
    }

    /// <summary>Waits for a condition; what was seen last is told when it does not come true.</summary>
    public async Task AwaitAsync(string what, Func<Task<bool>> condition, TimeSpan patience)
    {
        try
        {
            await AwaitConditionAsync(what, condition, patience);
        }
        catch (LabException e)
        {
            throw new LabException($"{e.Message} ({await DescribeStateAsync()})", e);
        }
    }

    /// <summary>The state of the site, for the message of a timeout.</summary>
    private async Task<string> DescribeStateAsync()
    {
        var members = (await lab.StatusAsync()).Hosts.Select(host => host.Name).ToList();
        var last = await StatusAsync(Third);
        foreach (var member in members) last ??= await StatusAsync(member);
        var vms = string.Join(", ", last?.Vms.Select(v => $"{v.Name} {v.State} {v.Host} {v.Reason}") ?? []);
        var alarms = string.Join("; ", last?.Alarms.Select(a => a.Because) ?? []);
        var failure = await LastFailureAsync(last?.Index ?? 0);

        // WhyNotReadyAsync asks for applejack and its guests, which the sites of the tutorials do not have.
        var canJudgeReadiness = members.Contains("applejack");
        var why = canJudgeReadiness ? await WhyNotReadyAsync() : last?.WhyUnhealthy();
        return $"{why ?? "no member reports a problem"}; journal at {last?.Index}; {vms}; {failure}{alarms}; "
            + $"logs in {paths.Dir}/hosts/*/log";
    }

    /// <summary>Why a VM failed last, by the journal's newest entries; empty when none did.</summary>
    private async Task<string> LastFailureAsync(long index)
    {
        var events = (await HistoryAsync(Third, Math.Max(0, index - 100))).SelectMany(entry => entry.Events);
        var failed = events.LastOrDefault(e => e.Contains("\"VmFailed\"", StringComparison.Ordinal));
        return failed is null ? "" : $"last failure: {failed}; ";
    }

    /// <summary>Any route of a member; null if its agent does not answer.</summary>
    public async Task<T?> GetAsync<T>(string member, string path) where T : class
    {
        try
        {
            using var client = await ClientAsync(member, QueryLimit);
            return client is null ? null : await client.GetFromJsonAsync<T>(path, ApiContract.Json);
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException or IOException or System.Text.Json.JsonException)
        {
            return null;
        }
    }

    private async Task<HttpClient?> ClientAsync(string member, TimeSpan limit)
    {
        if ((await lab.StatusAsync())[member].Process("init") is not { } init) return null;
        // The host's /run is its own: seen from outside below its first process.
        var socket = $"/proc/{init.Pid}/root{ApiContract.DefaultSocket}";
        var handler = new SocketsHttpHandler
        {
            ConnectCallback = async (_, cancel) =>
            {
                var s = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                await s.ConnectAsync(new UnixDomainSocketEndPoint(socket), cancel);
                return new NetworkStream(s, ownsSocket: true);
            },
        };
        return new HttpClient(handler) { BaseAddress = new Uri("http://agent"), Timeout = limit };
    }
}
