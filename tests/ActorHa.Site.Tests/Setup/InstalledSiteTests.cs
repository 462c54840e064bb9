using System.Diagnostics;
using ActorHa.Lab;
using ActorHa.Lab.Demo;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>
/// The base of tests that follow the manual: three machines under systemd, with libvirt or the Proxmox VE stand-in, which become a cluster
/// by <c>init</c> and <c>join</c>.
/// </summary>
public abstract class InstalledSiteTests(ITestOutputHelper output) : IAsyncLifetime
{
    protected static readonly TimeSpan Generous = TimeSpan.FromMinutes(6);
    protected static readonly IReadOnlyList<string> Hosts = ["applejack", "rainbowdash"], Members = [.. Hosts, "witness"];
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private ProxmoxNodes? _proxmox;

    protected LabPaths Paths { get; } = new ShippedSite().Paths;

    protected LabClient Lab { get; private set; } = null!;

    protected RunningSite Site { get; private set; } = null!;

    private protected MemberConsole Terminal { get; private set; } = null!;

    public Task InitializeAsync() => LabBuilder.DownAsync(Paths.DerivedName(), Say);

    public Task DisposeAsync() => LabBuilder.DownAsync(Paths.DerivedName(), Say);

    protected void Say(string text)
    {
        var line = $"{_clock.Elapsed.TotalSeconds,7:0.0} s  {text}";
        output.WriteLine(line);
        File.AppendAllText($"{Paths.Dir}.console", line + "\n");
    }

    /// <summary>Boots the machines, and starts their hypervisor: <c>libvirt</c> or <c>proxmox</c>; <c>qemu</c> needs none.</summary>
    protected async Task BootAsync(string hypervisor, string device = "modular-server", bool hasCable = false)
    {
        File.Delete($"{Paths.Dir}.console");
        var site = new SiteDescription { Name = Paths.DerivedName(), Systemd = true, Unconfigured = true, Device = device };
        site = site with { DirectLink = hasCable };
        Lab = await LabBuilder.UpAsync(site, Paths, fresh: true, Say);
        (Site, Terminal) = (new RunningSite(Lab, Paths), new MemberConsole(Lab, Say));
        foreach (var member in Members) await Terminal.BootedAsync(member);
        await File.WriteAllTextAsync(Path.Combine(Paths.Shared, "password"), site.Chassis.Password);
        if (hypervisor == "qemu") return;
        if (hypervisor == "proxmox")
        {
            _proxmox = new ProxmoxNodes();
            _proxmox.Install(site);
            if (Directory.Exists($"{Paths.Shared}/images")) Directory.Delete($"{Paths.Shared}/images", recursive: true);
            var storage = $"dir: nas\n\tpath {Paths.Shared}\n\tshared 1\n\tcontent images\n";
            await File.WriteAllTextAsync(Path.Combine(_proxmox.Node(Hosts[0]).Store, "tree", "storage.cfg"), storage);
            foreach (var host in Hosts) await EnableAsync(host, "pve-cluster", $"{_proxmox.ProgramsOf(host)}/node");
            await _proxmox.ConfigureAsync();
            return;
        }

        await File.WriteAllTextAsync(Paths.ClusterConf, new SiteFiles(site with { Driver = "libvirt" }, Paths).ClusterConf());
        foreach (var host in Hosts)
        {
            new LibvirtFiles(Paths).Write(site.Members.Single(member => member.Name == host));
            await EnableAsync(host, "libvirtd", Path.Combine(Paths.Etc(host), "start-libvirtd"));
            await LibvirtAnswersAsync(host);
        }
    }

    /// <summary>Makes a protected cluster whose VMs are the lab's, and run on applejack.</summary>
    protected async Task ProtectAsync(string moreKeys = "")
    {
        await File.AppendAllTextAsync(Paths.ClusterConf, $$"""

            cluster.timers.set-lifetime = 155s
            cluster.hosts { applejack.memory = 2G, rainbowdash.memory = 2G }
            cluster.vms.monitor { failover = yes, hosts = [applejack, rainbowdash] }
            {{moreKeys}}

            """);
        await FoundAsync("applejack", $"--config {Paths.ClusterConf} --fence-password-file {Paths.Shared}/password");
        await Terminal.RunAsync("applejack", "protect --yes");
        foreach (var vm in SiteFiles.Vms) await Terminal.RunAsync("applejack", $"vm start {vm}");
        await Site.AwaitReadyAsync(Say, Generous);
    }

    /// <summary>Runs <c>init</c> on one host, and <c>join</c> on the other members.</summary>
    /// <param name="first">That host.</param>
    /// <param name="options">Options of <c>init</c>.</param>
    /// <param name="firstNumber">The last part of applejack's address. The other members have the next two.</param>
    protected async Task<string> FoundAsync(string first, string options, int firstNumber = 11)
    {
        var addresses = Members.Select((name, i) => $"--{(Hosts.Contains(name) ? "host" : "witness")} {name}=192.168.41.{firstNumber + i}");
        var said = await Terminal.RunAsync(first, $"init --yes {string.Join(' ', addresses)} {options}");
        await UseStandInAsync(first);
        foreach (var (member, token) in Members.Except([first]).Zip(MemberConsole.Tokens(said))) await JoinAsync(member, token);
        return said;
    }

    protected async Task JoinAsync(string member, string token)
    {
        await Terminal.RunAsync(member, $"join {token}");
        await UseStandInAsync(member);
    }

    protected async Task<bool> HasProxmoxQuorumAsync(string host) =>
        (await Terminal.ShellAsync(host, $"{_proxmox!.ProgramsOf(host)}/pvecm status")).Contains("Yes", StringComparison.Ordinal);

    protected Task LibvirtAnswersAsync(string host) =>
        Site.AwaitAsync("libvirtd to answer", async () => (await Terminal.ExecuteAsync(host, "virsh -q list")).Code == 0, Generous);

    protected Task StatusAsync(string member, string what, Func<StatusDto, bool> condition) =>
        Site.AwaitAsync($"{member}: {what}", async () => await Site.StatusAsync(member) is { } status && condition(status), Generous);

    protected async Task PowerOnAsync(params IReadOnlyList<string> members)
    {
        foreach (var member in members) Say((await Lab.PowerOnAsync(member)).Text);
        if (_proxmox is not null && members.Contains("witness")) File.Delete(_proxmox.Node(Hosts[0]).QDeviceDead);
        foreach (var member in members) await Terminal.BootedAsync(member);
    }

    protected async Task PowerOffAsync(params IReadOnlyList<string> members)
    {
        foreach (var member in members) Say((await Lab.PowerOffAsync(member)).Text);
        if (_proxmox is not null && members.Contains("witness")) await File.WriteAllTextAsync(_proxmox.Node(Hosts[0]).QDeviceDead, "");
    }

    /// <summary>The IDs of the guests' processes on a host.</summary>
    protected async Task<int[]> GuestProcessesAsync(string host) =>
    [
        .. (await Lab.StatusAsync())[host].Processes
            .Where(process => process.Role.StartsWith("vm:", StringComparison.Ordinal)).Select(process => process.Pid).Order(),
    ];

    /// <summary>The history has no start of a real guest after this entry, and all of them are on applejack again.</summary>
    protected async Task AssertGuestsUndisturbedAsync(long since)
    {
        var history = await Site.GetAsync<HistoryDto>("rainbowdash", $"{ApiContract.History}?after={since}&limit=1000");
        var starts = history!.Entries.SelectMany(entry => entry.Events).Where(e => e.Contains("VmStarting", StringComparison.Ordinal));
        Assert.All(starts, start => Assert.Contains(SelfTestRequest.Guest, start));
        Assert.DoesNotContain(history.Entries, entry => entry.Command == "undo");
        var vms = (await Site.StatusAsync("rainbowdash"))!.Vms.Where(vm => vm is { State: VmState.Active, Host: "applejack" });
        Assert.Equal(SiteFiles.Vms.Order(), vms.Select(vm => vm.Name));
        await AssertOneWriterAsync();
    }

    protected async Task AssertOneWriterAsync()
    {
        var report = await Lab.RefereeAsync();
        Assert.True(report.Clean, report.ToText());
    }

    private Task<string> EnableAsync(string host, string unit, string script) => Terminal.ShellAsync(host, $"""
        cat >/etc/systemd/system/{unit}.service <<END
        [Service]
        Environment=PATH={Path.GetDirectoryName(script)}:$PATH
        ExecStart=/bin/sh {script}
        KillMode=process
        [Install]
        WantedBy=multi-user.target
        END
        systemctl enable --quiet --now {unit}
        """);

    /// <summary>The stand-in's programs and files are not where Proxmox VE has them.</summary>
    private async Task UseStandInAsync(string member)
    {
        if (_proxmox is null || !Hosts.Contains(member)) return;
        await Terminal.ShellAsync(member, $"grep member.proxmox {_proxmox.ProgramsOf(member)}/actorha.conf >>/etc/actorha/actorha.conf");
        await Terminal.ExecuteAsync(member, "systemctl restart actorha-agent");
        await StatusAsync(member, "quorum", status => status is { Quorate: true, ConfigNumber: > 0 });
    }

    /// <summary>The files of a <see cref="ProxmoxSite"/>.</summary>
    private sealed class ProxmoxNodes : ProxmoxSite
    {
        public string ProgramsOf(string host) => Path.Combine(Home, host);

        public void Install(SiteDescription site) => Describe(site);

        public Task ConfigureAsync() => BeforeConfigurationAsync();
    }
}
