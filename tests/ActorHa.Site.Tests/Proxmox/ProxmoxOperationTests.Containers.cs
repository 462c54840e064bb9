using System.Diagnostics;
using System.Globalization;
using ActorHa.Ports.Api;
using ActorHa.ProxmoxStandIn;

namespace ActorHa.Site.Tests;

// Real LXC containers beside the site's VMs. Their roots are folders that both hosts have.
public sealed partial class ProxmoxOperationTests
{
    private const string WithLxc = ProxmoxSite.Programs + " " + ContainerPrograms.Needs, Wiki = "300";

    private string Volumes => Site.Node(A).Store;

    [SiteFact(WithLxc)]
    [Trait("Length", "Long")]
    public async Task A_container_is_adopted_and_each_button_works_and_is_no_failure()
    {
        var run = await AddContainerAsync();
        foreach (var stop in (string[])["shutdown", "stop"])
        {
            await DoAsync(A, "api", Ann, stop, Wiki);
            await IsStoppedAsync("wiki");
            await RestartsAsync("api", Ann, "start", Wiki);
        }

        await HistoryHasAsync($"wiki was stopped by {Ann} on {A}");
        await RestartsAsync("api", Ann, "reboot", Wiki);
        await Site.RunAsync(A, "pct", "exec", Wiki, "--", "/bin/bash", "-c", "kill -INT 1");
        run = await WritesAsync(A, not: run);
        await HistoryHasAsync("after a reboot by its guest");
        await DoAsync(A, "api", Ann, "snapshot", Wiki, "before");
        foreach (var mode in (string[])["snapshot", "suspend"]) await DoAsync(A, "vzdump", Wiki, "--mode", mode);
        Assert.Equal(run, await WritesAsync(A));
        await RestartsAsync("vzdump", Wiki, "--mode", "stop");
        await RestartsAsync("api", Ann, "rollback", Wiki, "before", "--start", "1");
        await DoAsync(A, "/usr/bin/touch", $"/run/qemu-server/ct-{Wiki}.migration-fails");
        Assert.Contains("migration aborted", (await Site.RunAsync(A, "api", Ann, "migrate", Wiki, B, "--restart")).Said);
        run = await WritesAsync(A, not: run);
        await DoAsync(A, "/bin/rm", $"/run/qemu-server/ct-{Wiki}.migration-fails");
        await DoAsync(A, "api", Ann, "migrate", Wiki, B, "--restart");
        await WritesAsync(B);
        await NothingWasRestartedAsync();
        await NobodyFencedAsync();
        await FinishWithContainerAsync();

        async Task RestartsAsync(params string[] words)
        {
            await DoAsync(A, words);
            run = await WritesAsync(A, not: run);
        }
    }

    [SiteFact(WithLxc)]
    [Trait("Length", "Long")]
    public async Task A_container_fails_over_with_the_vms_after_a_pull_and_from_a_frozen_host()
    {
        await AddContainerAsync();
        foreach (var fault in (Func<string, Task>[])[Lab.PowerOffAsync, Lab.FreezeAsync])
        {
            Assert.Contains("wiki", await ActorhaAsync("witness", "forecast || true"));
            await fault(A);
            await IsActiveAsync("mail", B);
            await WritesAsync(B);
            await AwaitAsync($"{A} to take guests", async () => (await Running.PostAsync(
                "witness", ApiContract.Vm, new VmCommand("wiki", VmAction.Move, A, "test"))).Accepted);
            await WritesAsync(A);
            await Site.MoveAsync("mail", A);
        }

        await HistoryHasAsync("wiki will be restarted: it is a container");
        Assert.DoesNotContain(await EventsAsync("witness"), e => e.Name == "VmFailed");
        await FinishWithContainerAsync();
    }

    [SiteFact(WithLxc)]
    [Trait("Length", "Long")]
    public async Task A_container_outlives_its_monitor_and_is_restarted_when_its_probe_fails()
    {
        var run = await AddContainerAsync();
        await DoAsync(A, "/bin/bash", "-c", $"kill -KILL $(</sys/fs/cgroup/lxc.monitor/{Wiki}/cgroup.procs)");
        await AwaitAsync("the alarm", async () => (await ActorhaAsync(A, "status || true")).Contains("lxc-start"));
        Assert.Equal(run, await WritesAsync(A));
        // Proxmox takes it for stopped, and would start a second one.
        await DoAsync(A, "pct", "migrate", Wiki, B);
        // The reason depends on whether the hosts have finished their search after that migration.
        var refused = await Site.RunAsync(B, "pct", "start", Wiki);
        Assert.NotEqual(0, refused.Code);
        Assert.Matches($"does not let wiki start here: wiki (is on {A}|is busy with a migration|waits for .* search)", refused.Said);
        await DoAsync(B, "pct", "migrate", Wiki, A);
        Assert.Equal(run, await WritesAsync(A));
        Assert.Contains("it is a container", await ActorhaAsync("witness", "vm move --live wiki 2>&1 || true"));
        await ActorhaAsync("witness", "vm move wiki");
        run = await WritesAsync(B);

        const string Probe = """{ exec = ["/usr/bin/test", "!", "-e", "/dev/ill"], interval = 1s, misses = 3 }""";
        await Site.ConfigureAsync($"{await ActorhaAsync(B, "config show")}\ncluster.vms.wiki.health.probes.inside {Probe}\n");
        await AwaitAsync("its probe to answer", async () => (await EventsAsync("witness")).Any(e => e.Name == "GuestAnswered"));
        // What looks like a VM's process inside a container is none.
        var disguise = $"exec -a kvm /bin/bash -c 'sleep 12; touch /dev/ill' -id {Mail} -name mail";
        await DoAsync(B, "pct", "exec", Wiki, "--", "/bin/bash", "-c", disguise);
        run = await WritesAsync(B, not: run);
        Assert.DoesNotContain(await EventsAsync("witness"), e => e.Name == "VmStrayFound");

        await ActorhaAsync("witness", "cluster stop --yes");
        await AwaitAsync("it to stop", async () => (await Site.RunAsync(B, "pct", "status", Wiki)).Said == "status: stopped");
        await ActorhaAsync("witness", "cluster start");
        await AwaitAsync("it to start", () => Task.FromResult(Writes()[^1][1] != run));
        await FinishWithContainerAsync();
    }

    [SiteFact(WithLxc)]
    [Trait("Length", "Long")]
    public async Task A_hundred_idle_containers_are_protected_and_their_cost_is_printed()
    {
        await Site.ConfigureAsync($"{await ActorhaAsync(B, "config show")}\ncluster.hosts {{ {A}.memory = 4G, {B}.memory = 4G }}\n");
        Site.ShareSnippets(Volumes);
        var before = await ProcessorUseAsync();
        for (var id = 400; id < 500; id++) await CreateContainerAsync($"{id}", $"ct{id}", "idle");
        await AwaitAsync("all to be listed", async () =>
            (await Running.StatusAsync(B))!.Members.Single(m => m.Name == A).Unmanaged?.Count(guest => guest.Running) == 100);
        await ActorhaAsync(A, "vm add --all --yes >/dev/null");
        await AwaitAsync("all to be active", async () => (await Running.StatusAsync(B))!.Vms.Count(v => v.State == VmState.Active) == 104);
        // The agent would take four minutes to tag them.
        foreach (var file in Enumerable.Range(400, 100).Select(id => Site.Node(A).ConfigurationOf($"{id}", A, "lxc")))
            if (!(await File.ReadAllTextAsync(file)).Contains("tags:")) await File.AppendAllTextAsync(file, "tags: actorha\n");
        var after = await ProcessorUseAsync();
        // The heartbeats are the same work both times, so they show how much the machine's speed has changed in between.
        foreach (var (host, (without, with)) in new[] { A, B }.Zip(before.Zip(after)))
            Say($"% of a processor for the agent of {host}: {without.All:0.00} without containers, {with.All:0.00} with 100 on {A}; its "
                + $"heartbeats {without.Beats:0.00} and {with.Beats:0.00}; "
                + $"added at equal speed {with.All - (without.All * with.Beats / without.Beats):0.00}");
        await NothingWasRestartedAsync();
        await RenewAsync();
    }

    /// <summary>Over two minutes, after one in which the runtime compiles.</summary>
    private async Task<(double All, double Beats)[]> ProcessorUseAsync()
    {
        var status = await Lab.StatusAsync();
        await Task.Delay(TimeSpan.FromMinutes(1));
        var first = Used();
        await Task.Delay(TimeSpan.FromMinutes(2));
        return [.. Used().Zip(first, (now, then) => (100 * (now.All - then.All) / 2, 100 * (now.Beats - then.Beats) / 2))];

        (double All, double Beats)[] Used() => [.. new[] { A, B }.Select(host => status[host].Process("agent")!.Pid).Select(pid =>
            (Process.GetProcessById(pid).TotalProcessorTime.TotalMinutes, Directory.GetDirectories($"/proc/{pid}/task").Sum(BeatMinutes)))];
    }

    private static double BeatMinutes(string thread)
    {
        try
        {
            if (File.ReadAllText($"{thread}/comm") is not ("beat\n" or "hear\n")) return 0;
            return long.Parse(File.ReadAllText($"{thread}/schedstat").Split(' ')[0], CultureInfo.InvariantCulture) / 60e9;
        }
        catch (IOException)
        {
            // Other threads come and go.
            return 0;
        }
    }

    private async Task CreateContainerAsync(string id, string name, params string[] files)
    {
        Site.ShareSnippets(Volumes);
        ContainerPrograms.MakeRoot(Site.Node(A).Snippets, RootOf(id), files);
        await File.WriteAllTextAsync(Site.Node(A).ConfigurationOf(id, A, "lxc"), $"""
            hookscript: local:snippets/actorha-hook
            hostname: {name}
            memory: 16
            rootfs: nas:{id}/subvol-{id}-disk-0.subvol

            """);
        await DoAsync(A, "api", Ann, "start", id);
    }

    /// <summary>Creates a running container, protects it without a restart, and returns its run.</summary>
    private async Task<string> AddContainerAsync()
    {
        await CreateContainerAsync(Wiki, "wiki");
        await AwaitAsync("wiki to be named", async () =>
            (await Running.StatusAsync(B))!.Members.Single(m => m.Name == A).Unmanaged is [{ Name: "wiki", Running: true }]);
        Assert.Contains("wiki is protected", await ActorhaAsync("witness", $"vm add {Wiki} --yes"));
        var run = await WritesAsync(A);
        Assert.Equal(run, Writes()[0][1]);
        return run;
    }

    /// <summary>Waits until the container is active there without an open operation, and writes; returns its run.</summary>
    private async Task<string> WritesAsync(string host, string not = "")
    {
        var before = Writes().Count;
        await AwaitAsync($"wiki to write on {host}", async () =>
            Writes() is [.., [var node, var run, _, _]] all && all.Count > before && node == host && run != not
            && await Site.VmAsync("wiki") is { State: VmState.Active, Wanted: true, Move: null } now && now.Host == host
            && await IsSettledAsync("wiki"));
        return Writes()[^1][1];
    }

    private string RootOf(string id) => $"{Volumes}/images/{id}/subvol-{id}-disk-0.subvol";

    private List<string[]> Writes() => [.. File.ReadAllLines($"{RootOf(Wiki)}/log").Select(line => line.Split(' '))];

    /// <summary>Each run counts on from the lines that it has found, so two at once would write one number twice.</summary>
    private async Task FinishWithContainerAsync()
    {
        foreach (var line in await LinesAsync()) Say(line);
        Assert.All(Writes().Index(), line => Assert.Equal($"{line.Index + 1}", line.Item[2]));
        Assert.Equal("", Site.Refused);
        await RenewAsync();
    }
}
