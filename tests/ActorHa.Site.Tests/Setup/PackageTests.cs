using System.Diagnostics;
using System.Runtime.InteropServices;
using ActorHa.Lab;
using ActorHa.Lab.Demo;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>Three clean Debian systems under systemd, with only QEMU added, and the real package.</summary>
[Trait("Length", "Long")]
[Trait("Part", "package-12")]
[Trait("Part", "package-13")]
public sealed class PackageTests(ITestOutputHelper output) : IAsyncLifetime
{
    private static readonly TimeSpan Generous = TimeSpan.FromMinutes(3);
    private static readonly string[] Members = ["applejack", "rainbowdash", "witness"];

    private readonly LabPaths _paths = new ShippedSite().Paths;
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private LabClient _lab = null!;
    private RunningSite _site = null!;
    private MemberConsole _console = null!;

    internal static string? Package => Environment.GetEnvironmentVariable("ACTORHA_PACKAGE");

    internal static string? Root => Environment.GetEnvironmentVariable("ACTORHA_ROOT");

    private string AptRepository => Path.Combine(_paths.Shared, "release");

    private string Deb => Path.Combine(_paths.Shared, "actorha.deb");

    public async Task InitializeAsync()
    {
        var site = new SiteDescription { Name = _paths.DerivedName(), Systemd = true, Unconfigured = true, Root = Root };
        await LabBuilder.DownAsync(site.Name, Say);
        _lab = await LabBuilder.UpAsync(site, _paths, fresh: true, Say);
        (_site, _console) = (new RunningSite(_lab, _paths), new MemberConsole(_lab, Say, "actorha"));
        File.Copy(Package!, Deb, overwrite: true);
        foreach (var member in Members) await _console.BootedAsync(member);
        await _console.ShellAsync("applejack", $"echo {site.Chassis.Password} >/run/password");
    }

    public Task DisposeAsync() => LabBuilder.DownAsync(_paths.DerivedName(), Say);

    [PackageFact]
    public async Task By_the_manual_a_cluster_is_installed_recovers_from_a_power_pull_and_is_purged_under_running_VMs()
    {
        await Task.WhenAll(Members.Select(member => AptAsync(member, $"install {Deb}")));
        await SetUpAsync();
        await _console.RunAsync("witness", "status");
        await FailOverAsync();
        await AssertHistoryIsWrittenAsync("rainbowdash");

        await _lab.PowerOnAsync("applejack");
        await _site.AwaitReadyAsync(Say, Generous);
        var before = await VmProcessesAsync();
        Assert.Contains("actorha member remove witness", (await _console.ExecuteAsync("witness", "apt-get -y purge actorha")).Text);
        await _console.RunAsync("witness", "unprotect --yes");
        foreach (var member in Members)
        {
            await _site.AwaitAsync("quorum", async () => await _site.StatusAsync(member) is { Quorate: true }, Generous);
            await _console.RunAsync(member, $"member remove {member} --yes");
            await AptAsync(member, "purge actorha");
            Assert.Equal("", await _console.ShellAsync(member, "find /etc /usr /var/lib -name '*actorha*'"));
        }

        Assert.Equal(before, await VmProcessesAsync());
    }

    [PackageFact]
    public async Task Members_that_were_installed_by_hand_move_to_the_package_one_by_one_under_running_VMs_and_still_fail_over()
    {
        var (dotnet, programs) = (Path.Combine(_paths.Shared, "dotnet"), Path.Combine(_paths.Shared, "programs"));
        var runtime = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", ".."));
        const string copy = """rm -rf "$1" "$2"; mkdir "$1"; cp -a "$3/dotnet" "$3/host" "$3/shared" "$1"; cp -a "$4" "$2" """;
        using (var copying = Process.Start("sh", ["-ec", copy, "copy", dotnet, programs, runtime, Needs.Artifacts!]))
            await copying.WaitForExitAsync();
        await Task.WhenAll(Members.Select(async member =>
        {
            await _console.ShellAsync(member, "systemctl mask etcd.service");
            await AptAsync(member, "install etcd-server");
            await _console.ShellAsync(member, $"""
                ln -s {dotnet}/dotnet /usr/bin/dotnet
                cp -r {programs} /opt/actorha
                cp -a {_paths.Etc(member)}/installed/. /etc/
                chown -R etcd /etc/actorha/etcd
                systemctl daemon-reload
                systemctl enable --now --no-block actorha-etcd actorha-agent
                """);
        }));
        await _site.AwaitAsync("quorum", async () => await _site.StatusAsync("witness") is { Quorate: true }, Generous);
        var configuration = new ApplyConfigCommand(await File.ReadAllTextAsync(_paths.ClusterConf), 0, "test");
        Assert.True((await _site.PostAsync("witness", ApiContract.ConfigApply, configuration)).Accepted);
        await _site.AwaitReadyAsync(Say, Generous);
        var before = await VmProcessesAsync();

        foreach (var member in Members)
        {
            await AptAsync(member, $"install {Deb}");
            await _console.RunAsync(member, "init --adopt --yes");
            await _console.ShellAsync(member, "! grep -rl /opt/actorha /etc/systemd/system");
            await _console.ShellAsync(member, "rm -r /opt/actorha /usr/bin/dotnet");
            await _site.AwaitReadyAsync(Say, Generous);
            var agent = await _console.ShellAsync(member, "readlink /proc/$(systemctl show -P MainPID actorha-agent)/exe");
            Assert.Equal("/usr/lib/actorha/actorha-agent", agent);
        }

        // Now that all members can, they replace the CA that was made by hand.
        const string rotated = "cd /etc/actorha/tls; test ! -e next.json && openssl x509 -in ca.crt -noout -subject || true";
        foreach (var member in Members)
            await _site.AwaitAsync("a new CA", async () => (await _console.ShellAsync(member, rotated)).Contains("hosts only"), Generous);
        await _site.AwaitReadyAsync(Say, Generous);
        Assert.Equal(before, await VmProcessesAsync());
        await FailOverAsync();
    }

    [PackageFact(NeedsLastRelease = true)]
    [Trait("Part", "upgrade")]
    public async Task A_cluster_of_the_last_release_is_upgraded_from_the_repository_under_running_VMs_and_still_fails_over()
    {
        await SetUpLastReleaseAsync();
        var stored = new StoredData(_site, _console);
        await stored.WriteAsync(await File.ReadAllTextAsync(_paths.ClusterConf));
        var before = await VmProcessesAsync();
        foreach (var member in Members) await UpgradeAsync(member);
        Assert.Equal(before, await VmProcessesAsync());
        await stored.AssertJournalAndHistoryAsync();
        await FailOverAsync();
        await _lab.PowerOffAsync("witness");
        await stored.AssertBackupAsync();
    }

    /// <summary>Sets a cluster up from the last release's package, and makes a repository with the new package.</summary>
    private async Task SetUpLastReleaseAsync()
    {
        var old = Path.Combine(_paths.Shared, "old.deb");
        File.Copy(ReleasedVersion.Package!, old, overwrite: true);
        const string release = """
            export GNUPGHOME=$(mktemp -d)
            trap 'gpgconf --kill all; rm -rf "$GNUPGHOME"' EXIT
            gpg --quiet --batch --passphrase '' --quick-generate-key test@example.org ed25519 sign never
            rm -rf "$2"; "$1/ops/release" --key test@example.org --out "$2" "$3"
            """;
        using (var making = Process.Start("sh", ["-ec", release, "release", ReleasedVersion.Repository!, AptRepository, Deb]))
            await making.WaitForExitAsync();
        await Task.WhenAll(Members.Select(member => AptAsync(member, $"install {old}")));
        await SetUpAsync();
    }

    private async Task UpgradeAsync(string member)
    {
        var version = $"{Core.Readers.Today}";
        await _console.ShellAsync(member, $"""
            cp -r {AptRepository} /srv; rm -f /etc/apt/sources.list.d/*
            echo 'deb [signed-by=/srv/release/actorha.gpg] file:/srv/release stable main' >/etc/apt/sources.list
            """);
        await AptAsync(member, "update");
        await AptAsync(member, "install actorha");
        await _site.AwaitAsync($"{member} to run {version}", async () =>
            (await _site.SiteAsync(Members[0]))?.Members is { } all && all.All(m => m.Word is not null)
            && all.Any(m => (m.Name, m.Version) == (member, version)), Generous);
        await _site.AwaitReadyAsync(Say, Generous);
    }

    private async Task SetUpAsync()
    {
        var tokens = MemberConsole.Tokens(await _console.RunAsync("applejack", $"{SetupTests.Init} --witness-fences yes"));
        await _console.RunAsync("rainbowdash", $"join {tokens[0]}");
        await _console.RunAsync("witness", $"join {tokens[1]}");
        await _site.AwaitAsync("doctor to find nothing", async () => (await _console.TryAsync("witness", "doctor")).Code == 0, Generous);
        await _console.RunAsync("applejack", $"config apply --yes {_paths.ClusterConf}");
        await _site.AwaitAsync("protection", async () => (await _console.TryAsync("witness", "protect --yes")).Code == 0, Generous);
        await _site.AwaitReadyAsync(Say, Generous);
    }

    private void Say(string text) => output.WriteLine($"{_clock.Elapsed.TotalSeconds,7:0.0} s  {text}");

    private async Task AptAsync(string member, string words)
    {
        var (code, text) = await _console.ExecuteAsync(
            member, $"DEBIAN_FRONTEND=noninteractive apt-get -y -qq -o Dpkg::Use-Pty=0 --no-install-recommends {words}");
        Assert.True(code == 0, text);
    }

    private async Task FailOverAsync()
    {
        await _lab.PowerOffAsync("applejack");
        await _site.AwaitAsync("mail to run on rainbowdash", async () => (await _site.StatusAsync("rainbowdash"))?.Vms
            .Any(vm => vm is { Name: "mail", State: VmState.Active, Host: "rainbowdash" }) == true, Generous);
        var report = await _lab.RefereeAsync();
        Assert.True(report.Clean, report.ToText());
    }

    /// <summary>Only the package has a trimmed copy of a library that the history database needs.</summary>
    private async Task AssertHistoryIsWrittenAsync(string host)
    {
        Task<string> LogAsync() => File.ReadAllTextAsync(Path.Combine(_paths.Logs(host), "agent.log"));
        const string snapshot = "the history database holds the state";
        await _site.AwaitAsync("a snapshot", async () => (await LogAsync()).Contains(snapshot, StringComparison.Ordinal), Generous);
        Assert.DoesNotContain("history cannot be written", await LogAsync());
    }

    private async Task<int[]> VmProcessesAsync()
    {
        var all = (await _lab.StatusAsync()).Hosts.SelectMany(host => host.Processes);
        int[] pids = [.. all.Where(p => p.Role.StartsWith("vm:", StringComparison.Ordinal)).Select(p => p.Pid).Order()];
        Assert.Equal(SiteFiles.Vms.Count, pids.Length);
        return pids;
    }
}

/// <summary>A site test that also needs the package and a Debian to boot.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class PackageFactAttribute : FactAttribute
{
    /// <summary>Skips it where those are missing.</summary>
    public PackageFactAttribute() => Skip = Needs.Missing()
        ?? (PackageTests.Package is null || PackageTests.Root is null ? "needs a package: run ops/test --long package-12 tutorials" : null);

    /// <summary>Whether it needs the last release's package too.</summary>
    public bool NeedsLastRelease
    {
        get;
        set
        {
            field = value;
            if (value) Skip ??= ReleasedVersion.Missing;
        }
    }

    /// <summary>Whether it needs the machine of ops/zfs too.</summary>
    public bool NeedsZfs
    {
        get;
        set
        {
            field = value;
            if (value) Skip ??= ZfsSite.WhyNot;
        }
    }

    /// <summary>Whether it needs the witness's image too.</summary>
    public bool NeedsImage
    {
        get;
        set
        {
            field = value;
            if (value && Podman.Image is null) Skip = "needs an image: run ops/test --long witness";
        }
    }
}
