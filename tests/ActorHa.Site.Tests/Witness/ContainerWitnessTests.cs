using System.Text.RegularExpressions;
using ActorHa.Lab;
using ActorHa.Lab.Demo;
using ActorHa.Ports.Api;
using ActorHa.Setup.Joining;
using Xunit.Abstractions;
using static ActorHa.Site.Tests.Podman;

namespace ActorHa.Site.Tests;

/// <summary>Two Debian 12 hosts with the package and IPMI, and the witness's image in podman, without root or capabilities.</summary>
[Trait("Length", "Long")]
[Trait("Part", "witness")]
public sealed class ContainerWitnessTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string First = "applejack", Second = "rainbowdash";

    private readonly LabPaths _paths = new ShippedSite().Paths;
    private readonly string _store = Directory.CreateTempSubdirectory("podman-").FullName;

    private SiteDescription Description =>
        new() { Name = _paths.DerivedName(), Systemd = true, Unconfigured = true, Root = PackageTests.Root, Device = "ipmi" };

    private LabClient Lab => new(_paths.Dir);

    private RunningSite Site => new(Lab, _paths);

    private MemberConsole Hosts => new(Lab, Say, "actorha");

    private NetworkShell Shell => new(Description, "witness", Say);

    private Podman Witness => new(Shell, _store);

    private string MemberFiles => $"{_store}/store/volumes/{Container}/_data/member/etc";

    public async Task InitializeAsync()
    {
        await LabBuilder.DownAsync(Description.Name, Say);
        await LabBuilder.UpAsync(Description, _paths, fresh: true, Say);
        File.Copy(PackageTests.Package!, $"{_paths.Shared}/actorha.deb", overwrite: true);
        await Task.WhenAll(InstallAsync(First), InstallAsync(Second), Witness.RunAsync($"load --quiet --input {Image}"));

        async Task InstallAsync(string host)
        {
            await Hosts.BootedAsync(host);
            var install = $"DEBIAN_FRONTEND=noninteractive apt-get install -yqq {_paths.Shared}/actorha.deb ipmitool";
            Assert.Equal(0, (await Hosts.ExecuteAsync(host, install)).Code);
        }
    }

    public async Task DisposeAsync()
    {
        await Witness.TryAsync($"logs {Container}");
        await Witness.TryAsync("rm --force --all");
        await LabBuilder.DownAsync(Description.Name, Say);
        Directory.Delete(_store, recursive: true);
    }

    [PackageFact(NeedsImage = true)]
    public async Task The_container_joins_votes_in_a_failover_and_keeps_its_membership_in_its_volume()
    {
        var command = await SetUpAsync();
        await KillServicesAsync();
        await Hosts.RunAsync(First, "secrets rotate --yes");
        await RecreateAsync(command);
        await WriteBundleAsync();
        await ReplaceAsync();
        await FailOverAsync();
        await RecoverAsync();
        await LeaveAsync();
    }

    /// <summary>The flags are those of QEMU's processor kvm64.</summary>
    [PackageFact(NeedsImage = true)]
    public async Task The_container_names_what_an_old_processor_lacks()
    {
        var cpuinfo = $"{_store}/cpuinfo";
        await File.WriteAllTextAsync(cpuinfo, "processor\t: 0\nflags\t\t: fpu cx8 cmov mmx fxsr sse sse2 syscall nx lm pni cx16\n");
        var refusal = await Witness.RefusedAsync($"--network host -v {cpuinfo}:/proc/cpuinfo:ro");
        Assert.Contains("lacks: ssse3 sse4_1 sse4_2 popcnt", refusal);
        Assert.Contains("x86-64-v2-AES", refusal);
    }

    private static string RunCommandIn(string printed) => Regex.Match(printed, "docker run.*\n.*").Value;

    private static string RemoveCommandIn(string printed) => Regex.Match(printed, "(?<=docker )rm .*").Value;

    private async Task<string> SetUpAsync()
    {
        await Hosts.ShellAsync(First, $"echo {Description.Chassis.Password} >/run/password");
        var members = string.Join(' ', Description.Members.Select(member => $"--{member.Role} {member.Name}={member.Address}"));
        await File.AppendAllTextAsync(_paths.ClusterConf, "\ncluster.timers.suspect-after = 10s\n");
        var printed = await Hosts.RunAsync(
            First, $"init --yes --config {_paths.ClusterConf} {members} --fence-password-file /run/password --dashboard yes");
        var tokens = MemberConsole.Tokens(printed);
        var wrong = JoinToken.Parse(tokens[1]) with { Secret = new byte[JoinToken.SecretBytes] };
        const string Other = "--network host -v other:/data -e ACTORHA_TOKEN";
        Assert.Contains("no volume", await Witness.RefusedAsync($"--network host -e ACTORHA_TOKEN={tokens[1]}"));
        Assert.Contains("does not know this token", await Witness.RefusedAsync($"{Other}={wrong.ToText()}"));
        Assert.Contains("the token of a host", await Witness.RefusedAsync($"{Other}={tokens[0]}"));
        // As on a bridge, it reaches the host, but from another address than the witness's.
        var elsewhere = new Podman(new NetworkShell(Description, Description.Chassis.Name, Say), _store);
        Assert.Contains("with --network host", await elsewhere.RefusedAsync($"{Other}={tokens[1]}"));

        await Hosts.RunAsync(Second, $"join {tokens[0]}");
        await JoinAsync(RunCommandIn(printed));
        await Witness.RunAsync($"stop {Container}");
        Assert.Contains("has been used already", await Witness.RefusedAsync($"{Other}={tokens[1]}"));
        await Witness.RunAsync($"start {Container}");
        await UntilAsync("protection", async () => (await Hosts.TryAsync(First, "protect --yes")).Code == 0);
        await AwaitMailAsync(First);
        await UntilAsync("the witness to read both BMCs", async () =>
            (await Site.SiteAsync(First))?.Members.Single(m => m.Name == "witness").Word?.Checks is [{ Ready: true }, { Ready: true }]);
        Figures.Report($"the witness's image has {new FileInfo(Image!).Length / 1_000_000} MB");
        Figures.Report($"its resident MiB: {await Witness.MemoryAsync()}");
        return RunCommandIn(printed);
    }

    private async Task JoinAsync(string command)
    {
        await Witness.StartAsync(command);
        await AwaitLogAsync("witness has joined");
        await UntilAsync("health", Witness.IsHealthyAsync);
        Assert.Matches(@"Uid:\t7411\t(?s).*CapEff:\t0{16}", await Witness.ExecAsync("cat /proc/1/status"));
    }

    private async Task KillServicesAsync()
    {
        foreach (var program in (string[])["etcd", "actorha-agent"])
        {
            await Witness.ExecAsync($"sh -c 'kill -KILL $(pidof {program})'");
            await AwaitLogAsync($"{program}: it has exited with code 137");
            await UntilAsync("health", Witness.IsHealthyAsync);
        }
    }

    /// <summary>Meanwhile its token has become void, its certificate is due, and a member that it knew has left.</summary>
    private async Task RecreateAsync(string command)
    {
        await UntilAsync("health", Witness.IsHealthyAsync);
        await Witness.RunAsync($"stop {Container}");
        Assert.Equal("0", await Witness.RunAsync($"wait {Container}"));
        Assert.EndsWith("actorha-etcd: it has stopped", await Witness.LogAsync());
        await Witness.RunAsync($"rm {Container}");
        var authority = $"{_paths.Disk(First)}/upper/etc/actorha/tls/ca";
        await Shell.RunAsync($$"""
            cd {{MemberFiles}}
            openssl x509 -x509toreq -copy_extensions copy -in etcd/member.crt -key etcd/member.key |
              openssl x509 -req -copy_extensions copy -CA {{authority}}.crt -CAkey {{authority}}.key -days 30 >tls/member.crt
            echo 'member.peers.gone { heartbeat = "192.168.41.19:7411", etcd = none }' >>peers.conf
            """);
        await Witness.StartAsync(command);
        await AwaitLogAsync("this member's certificate was renewed");
        await AwaitLogAsync("actorha-agent: it has stopped");
        await UntilAsync("health", Witness.IsHealthyAsync);
        Assert.DoesNotContain("gone", await File.ReadAllTextAsync($"{MemberFiles}/peers.conf"));
    }

    private async Task WriteBundleAsync()
    {
        var (_, findings) = await Witness.TryAsync($"exec {Container} actorha doctor --bundle /tmp/bundle.tar.gz");
        Assert.DoesNotContain("  witness:", findings);
        Assert.DoesNotContain("versions differ", findings);
        var log = await Witness.ExecAsync("cat /tmp/bundle.tar.gz | tar -xzO --wildcards '*services.log'");
        Assert.Contains("certificate was renewed", log);
    }

    /// <summary>The volume is lost.</summary>
    private async Task ReplaceAsync()
    {
        await Witness.RunAsync($"volume rm --force {Container}");
        (int Code, string Text) result = (1, "");
        await UntilAsync("a new token", async () => (result = await Hosts.TryAsync(First, "member replace witness --yes")).Code == 0);
        await Witness.RunAsync(RemoveCommandIn(result.Text));
        await JoinAsync(RunCommandIn(result.Text));
    }

    private async Task FailOverAsync()
    {
        await Lab.PowerOffAsync(First);
        await AwaitMailAsync(Second);
        var report = await Lab.RefereeAsync();
        Assert.True(report.Clean, report.ToText());
    }

    /// <summary>The first host is off already. The old container then joins again, by the commands that the last host prints.</summary>
    private async Task RecoverAsync()
    {
        await Witness.RunAsync($"stop {Container}");
        await UntilAsync("the advice", async () => (await Site.StatusAsync(Second))?.RecoveryAdvice is not null);
        var terminal = new RootTerminal(Lab, Say);
        var (code, screen) = await terminal.TypeAsync(Second, "actorha cluster recover", question => question.Split(' ')[1]);
        // The exit code is 4, because monitor may not fail over, and tickets does not fit.
        Assert.True(code == 4, screen);

        await Witness.RunAsync($"start {Container}");
        await AwaitLogAsync("for a new token, run actorha member replace");
        Assert.StartsWith("witness is no longer a member", (await Witness.TryAsync($"exec {Container} actorha status")).Text);
        var printed = await Hosts.RunAsync(Second, "member replace witness --yes");
        await Witness.RunAsync(RemoveCommandIn(printed));
        await JoinAsync(RunCommandIn(printed));
        await AwaitLogAsync("the cluster has gone on without this volume");
        await AwaitMailAsync(Second);
    }

    private async Task LeaveAsync()
    {
        await Lab.PowerOffAsync(Second);
        await UntilAsync("the health check to fail without a majority", async () => !await Witness.IsHealthyAsync());
        Assert.Contains("can be removed", await Witness.ExecAsync("actorha member remove witness --force --yes"));
    }

    private Task AwaitMailAsync(string host) => UntilAsync($"mail to run on {host}", async () =>
        (await Site.StatusAsync(host))?.Vms.Any(vm => vm is { Name: "mail", State: VmState.Active } && vm.Host == host) == true);

    private Task AwaitLogAsync(string text) =>
        UntilAsync(text, async () => (await Witness.TryAsync($"logs {Container} 2>&1 | grep -F \"{text}\"")).Code == 0);

    /// <summary>Each look starts programs, so they are a second apart.</summary>
    private static Task UntilAsync(string what, Func<Task<bool>> condition) => RunningSite.AwaitConditionAsync(what, async () =>
    {
        await Task.Delay(TimeSpan.FromSeconds(1));
        return await condition();
    }, TimeSpan.FromMinutes(5));

    private void Say(string text)
    {
        output.WriteLine(text);
        File.AppendAllText($"{_paths.Dir}.console", text + "\n");
    }
}
