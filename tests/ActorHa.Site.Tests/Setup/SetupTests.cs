using System.Diagnostics;
using System.Text.RegularExpressions;
using ActorHa.Lab;
using ActorHa.Lab.Demo;
using ActorHa.Ports.Api;
using Xunit.Abstractions;
using static ActorHa.Site.Tests.MemberConsole;

namespace ActorHa.Site.Tests;

/// <summary>Machines under systemd that have only the programs and units become a cluster by the commands of docs/install.md.</summary>
public sealed partial class SetupTests(ITestOutputHelper output) : IAsyncLifetime
{
    internal const string Init = "init --yes --name ppnrw --host applejack=192.168.41.11 --host rainbowdash=192.168.41.12 "
        + "--witness witness=192.168.41.13 --memory 512M --fence modular-server --fence-address 192.168.41.2 "
        + "--plug applejack=1 --plug rainbowdash=2 --fence-password-file /run/password";

    private static readonly TimeSpan Generous = TimeSpan.FromMinutes(3);

    private readonly LabPaths _paths = new ShippedSite().Paths;
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private LabClient _lab = null!;
    private RunningSite _site = null!;
    private MemberConsole _console = null!;

    public async Task InitializeAsync()
    {
        var site = new SiteDescription { Name = _paths.DerivedName(), Systemd = true, Unconfigured = true };
        site = site with { Members = [.. site.Members, new("spare", "192.168.41.14", Slot: null)] };
        await LabBuilder.DownAsync(site.Name, Say);
        _lab = await LabBuilder.UpAsync(site, _paths, fresh: true, Say);
        (_site, _console) = (new RunningSite(_lab, _paths), new MemberConsole(_lab, Say));
        foreach (var member in site.Members) await _console.BootedAsync(member.Name);
        await _console.ShellAsync("applejack", $"echo {site.Chassis.Password} >/run/password");
    }

    public Task DisposeAsync() => LabBuilder.DownAsync(_paths.DerivedName(), Say);

    [SiteFact]
    public async Task Three_commands_make_a_cluster_that_recovers_from_a_power_pull()
    {
        var said = await _console.RunAsync("applejack", $"{Init} --dashboard yes");
        var tokens = Tokens(said);
        await _console.RefusedAsync("applejack", "protect --yes");
        await Task.WhenAll(_console.RunAsync("rainbowdash", $"join {tokens[0]}"), _console.RunAsync("witness", $"join {tokens[1]}"));
        await _site.AwaitAsync("doctor to find nothing", async () => (await _console.TryAsync("witness", "doctor")).Code == 0, Generous);
        await _console.ShellAsync("witness", "cd /etc/actorha; test ! -e tls/ca.key; test ! -e ims.password");
        var quick = await File.ReadAllTextAsync(_paths.ClusterConf);
        await File.WriteAllTextAsync(_paths.ClusterConf, quick.Replace("cluster.policies.witness-fences = yes", ""));
        Assert.Contains("actorha_observing 1", await MetricsOfWitnessAsync(DashboardPassword(said)));

        await ApplyLabVmsAsync();
        Assert.DoesNotContain(
            (await _lab.StatusAsync()).Hosts.SelectMany(h => h.Processes), p => p.Role.StartsWith("vm:", StringComparison.Ordinal));
        await _console.RunAsync("witness", "protect --yes");
        await _site.AwaitReadyAsync(Say, Generous);
        Assert.Contains("still owns", await _console.RefusedAsync("applejack", "member remove applejack --yes"));
        Assert.Contains("cannot protect", await _console.RefusedAsync("witness", "member remove witness --yes"));
        Assert.Contains("actorha member remove witness", await _console.RefusedAsync("witness", "member can-uninstall"));

        await _lab.PowerOffAsync("applejack");
        await _site.AwaitAsync("mail to run on rainbowdash", () => RunsOnAsync("rainbowdash"), Generous);
        var report = await _lab.RefereeAsync();
        Assert.True(report.Clean, report.ToText());
    }

    [SiteFact]
    [Trait("Length", "Long")]
    public async Task A_set_up_that_is_refused_or_interrupted_at_any_step_is_finished_by_the_same_command()
    {
        Assert.Contains("this machine has", await _console.RefusedAsync("spare", Init.Replace("modular-server", "none")));
        Assert.Equal("", await _console.ShellAsync("spare", "ls /etc/actorha"));
        foreach (var step in new[] { "Starting etcd", "Starting the agent" }) await InterruptAsync("applejack", Init, step);
        var tokens = Tokens(await _console.RunAsync("applejack", Init));
        Assert.Equal("1", await _console.ShellAsync("applejack", "grep -c STATE=existing /etc/actorha/etcd.env"));

        Assert.Contains("not a whole token", await _console.RefusedAsync("witness", $"join {tokens[1][..^2]}"));
        Assert.Contains("is to have the address", await _console.RefusedAsync("witness", $"join {tokens[0]}"));
        Assert.Equal("", await _console.ShellAsync("witness", "ls /etc/actorha"));
        foreach (var step in new[] { "Joining", "Starting etcd", "Starting the agent" })
            await InterruptAsync("rainbowdash", $"join {tokens[0]}", step);
        await _console.RunAsync("rainbowdash", $"join {tokens[0]}");
        Assert.Contains("already", await _console.RunAsync("rainbowdash", $"join {tokens[0]}"));

        var newer = Tokens(await _console.RunAsync("applejack", "member add witness"))[0];
        Assert.Contains("does not know this token", await _console.RefusedAsync("witness", $"join {tokens[1]}"));
        await _console.RunAsync("witness", $"join {newer}");
        Assert.Contains("is a member already", await _console.RefusedAsync("applejack", "member add witness"));
        Assert.Equal(3, Regex.Count(await _console.RunAsync("witness", "member list --json"), "\"voter\""));
    }

    [SiteFact]
    [Trait("Length", "Long")]
    public async Task Members_are_replaced_added_and_removed_under_running_VMs_and_all_leave_in_the_end()
    {
        await ProtectAsync("");
        var before = await VmProcessesAsync();

        Assert.Contains("still running", await _console.RefusedAsync("rainbowdash", "member replace witness 192.168.41.14 --yes"));
        await _lab.PowerOffAsync("witness");
        await SeesAsync("rainbowdash", "witness", "silent");
        Assert.Contains("no majority", await _console.RefusedAsync("applejack", "member remove applejack --yes"));
        var token = Tokens(await _console.RunAsync("rainbowdash", "member replace witness 192.168.41.14 --yes"))[0];
        await _console.RunAsync("spare", $"join {token}");
        foreach (var host in new[] { "applejack", "rainbowdash" }) await SeesAsync(host, "witness", "alive");

        // The old witness comes back, leaves, and joins under another name.
        await _lab.PowerOnAsync("witness");
        await _console.BootedAsync("witness");
        await StaysOutAsync("witness", successor: "spare");
        await _console.RunAsync("witness", "member remove witness --yes");
        token = Tokens(await _console.RunAsync("applejack", "member add second 192.168.41.13 --witness"))[0];
        await _console.RunAsync("witness", $"join {token}");
        foreach (var member in new[] { "applejack", "rainbowdash", "spare" }) await SeesAsync(member, "second", "alive");
        Assert.Contains("run the command on", await _console.RefusedAsync("witness", "member remove second --yes"));
        Assert.Contains("no longer work", await _console.RunAsync("applejack", "member remove second --yes"));
        await _console.RunAsync("witness", "member remove second --yes");
        await _site.AwaitAsync("mail to be active", () => RunsOnAsync("applejack"), Generous);
        Assert.Equal(before, await VmProcessesAsync());

        await _console.RunAsync("applejack", "unprotect --yes");
        foreach (var (machine, name) in new[] { ("spare", "witness"), ("rainbowdash", "rainbowdash"), ("applejack", "applejack") })
        {
            await _site.AwaitAsync("quorum", async () => await _site.StatusAsync(machine) is { Quorate: true }, Generous);
            await _console.RunAsync(machine, $"member remove {name} --yes");
            await _console.RunAsync(machine, "member can-uninstall");
        }

        Assert.Equal(before, await VmProcessesAsync());
    }

    [SiteFact]
    [Trait("Length", "Long")]
    public async Task A_wrong_password_is_named_by_each_command_and_its_correction_needs_no_restart()
    {
        await _console.ShellAsync("applejack", "sed -i 's/$/ /' /run/password");
        var said = await _console.RunAsync("applejack", $"{Init} --disable-sleep yes");
        Assert.Contains("it ends with a space", said.Split("Left to do on applejack")[1]);
        Assert.Contains("it ends with a space", await _console.RunAsync("rainbowdash", $"join {Tokens(said)[0]}"));
        await _console.ShellAsync("rainbowdash", "test -e /etc/actorha/disable-sleep");
        await _console.ShellAsync("applejack", "sed -i 's/ $//' /etc/actorha/ims.password");
        var token = Tokens(await _console.RunAsync("applejack", "member add Witness"))[0];
        Assert.DoesNotContain("Left to do", await _console.RunAsync("witness", $"join {token}"));

        const string named = "rainbowdash: the password in /etc/actorha/ims.password looks wrong";
        async Task<bool> IsNamedAsync() => (await _console.TryAsync("witness", "doctor")).Text.Contains(named, StringComparison.Ordinal);
        await _site.AwaitAsync("doctor to name the file", IsNamedAsync, Generous);
        await _console.ShellAsync("rainbowdash", "sed -i 's/ $//' /etc/actorha/ims.password");
        await _site.AwaitAsync("doctor to find nothing", async () => (await _console.TryAsync("witness", "doctor")).Code == 0, Generous);
    }

    private async Task StaysOutAsync(string machine, string successor)
    {
        var before = (await _site.StatusAsync(successor))!.Index;
        await AlarmAsync(machine, "was removed or replaced");
        Assert.Equal(0, (await _site.StatusAsync(machine))!.Index);
        Assert.DoesNotContain((await _site.HistoryAsync(successor, before)).SelectMany(entry => entry.Events), IsStartOfWitness);
        await SeesAsync(successor, "applejack", "alive");

        static bool IsStartOfWitness(string text) => Fact.Parse(0, text) is { Name: "AgentStarted", Host: "witness" };
    }

    /// <summary>As Prometheus would fetch them from another machine, trusting the CA of that dashboard.</summary>
    private async Task<string> MetricsOfWitnessAsync(string password)
    {
        var authority = await _console.ShellAsync("witness", "cat /var/lib/actorha/dashboard-ca.crt || true");
        await _console.ShellAsync("applejack", $"echo '{authority}' >/run/witness-ca.crt");
        var request = $"GET /metrics HTTP/1.0\\r\\nAuthorization: Basic $(printf any:{password} | base64)\\r\\n\\r\\n";
        const string server = "-CAfile /run/witness-ca.crt -verify_return_error -verify_ip 192.168.41.13 -connect 192.168.41.13:7443";
        return await _console.ShellAsync("applejack", $"printf \"{request}\" | openssl s_client -quiet {server} || true");
    }

    private static string DashboardPassword(string said) => said.Split("password is ")[1].Split('.')[0];

    private void Say(string text) => output.WriteLine($"{_clock.Elapsed.TotalSeconds,7:0.0} s  {text}");

    private async Task InterruptAsync(string member, string command, string step)
    {
        var (code, text) = await _console.TryAsync(member, command, interruptAt: step);
        Assert.True(code != 0 && text.Contains("run the same command again", StringComparison.Ordinal), text);
    }

    /// <summary>The lab's own configuration has the same members and chassis, and adds the VMs.</summary>
    private Task<string> ApplyLabVmsAsync() => _console.RunAsync("applejack", $"config apply --yes {_paths.ClusterConf}");

    private async Task<bool> RunsOnAsync(string host) =>
        (await _site.StatusAsync(host))?.Vms.Any(vm => vm is { Name: "mail", State: VmState.Active } && vm.Host == host) == true;

    private Task SeesAsync(string member, string other, string verdict) => _site.AwaitAsync(
        $"{member} to see {other} {verdict}",
        async () => await _site.StatusAsync(member) is { Quorate: true } s && s.Members.Any(m => (m.Name, m.Verdict) == (other, verdict)),
        Generous);

    private async Task<int[]> VmProcessesAsync() =>
    [
        .. (await _lab.StatusAsync())["applejack"].Processes
            .Where(p => p.Role.StartsWith("vm:", StringComparison.Ordinal)).Select(p => p.Pid).Order(),
    ];
}
