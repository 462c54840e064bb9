using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using ActorHa.Lab;
using ActorHa.Lab.Demo;

namespace ActorHa.Site.Tests;

/// <summary>
/// What happens to a site in a year. Each event returns when its cause is over. One that hits a single host takes the host of mail, so
/// the same event twice hits each host once.
/// </summary>
internal sealed class LifeEvents(
    ReferenceSite reference, SiteMachines machines, SiteDescription description, Func<Task> settle, Action<string> report)
{
    /// <summary>The guest that cannot fail over, and the unmanaged one.</summary>
    public const string Bound = "tickets", Unmanaged = "monitor";

    private static readonly TimeSpan Generous = TimeSpan.FromMinutes(20);

    private readonly LabClient _lab = new(machines.Paths.Dir);

    /// <summary>The events in their order, with the names by which a run can begin at one.</summary>
    public IReadOnlyList<(string Name, Func<Task<EventPrice>> Play)> All =>
    [
        ("reboot-1", RebootAsync),
        ("reboot-2", RebootAsync),
        ("update", UpdateAsync),
        ("guest", AddAndDeleteGuestAsync),
        ("link-5s", () => DropLinkAsync(seconds: 5, isOutlasted: true)),
        ("link-13s", () => DropLinkAsync(seconds: 13, isOutlasted: description.DirectLink || reference.WaitsForHost)),
        ("switch", RestartSwitchAsync),
        ("agent", KillAgentOnBusyHostAsync),
        ("etcd", StallEtcdAsync),
        ("witness", RemoveWitnessAsync),
        ("dip", DipAsync),
        ("power-failure", FailPowerAsync),
        ("ups", ShutDownByUpsAsync),
        ("certificates", RenewCertificatesAsync),
        ("quarantine", QuarantineAsync),
        ("hang-1", HangAsync),
        ("hang-2", HangAsync),
        ("cord-1", PullCordAsync),
        ("cord-2", PullCordAsync),
        .. OnlyIf(reference.WaitsForHost, "dead", StayDeadAsync),
        .. OnlyIf(reference.WaitsForHost, "ups-one-off", LeaveOneOffAfterUpsAsync),
        .. OnlyIf(description.DirectLink, "cable", LoseCableAsync),
    ];

    private IEnumerable<string> Members => description.Members.Select(member => member.Name);

    private MemberConsole Console => machines.Console;

    private static (string, Func<Task<EventPrice>>)[] OnlyIf(bool canHappen, string name, Func<Task<EventPrice>> play) =>
        canHappen ? [(name, play)] : [];

    private static Task WaitAsync(int seconds) => Task.Delay(TimeSpan.FromSeconds(seconds));

    private async Task<EventPrice> RebootAsync()
    {
        var host = await HostOfMailAsync();
        await Console.ExecuteAsync(host.Name, "systemctl reboot");
        await AwaitBootAsync(host);
        return new(GuestsOf(host));
    }

    /// <summary>The command's own host comes last, and its session ends with that reboot.</summary>
    private async Task<EventPrice> UpdateAsync()
    {
        var before = await _lab.StatusAsync();
        var (code, text) = await Console.TryAsync("pve1", "cluster update --yes");
        Assert.False(code is Cli.ExitCodes.Refused or Cli.ExitCodes.Bad, text);
        foreach (var host in SiteMachines.Hosts) await AwaitBootAsync(before[host]);
        await settle();
        await AwaitAsync("the update to end", HasEndedAsync);
        return new([Bound, Unmanaged]);

        async Task<bool> HasEndedAsync() => (await Console.ExecuteAsync("pve1", "systemctl is-active actorha-update")).Text == "inactive";
    }

    /// <summary>As docs/operate.md says.</summary>
    private async Task<EventPrice> AddAndDeleteGuestAsync()
    {
        await reference.CreateGuestAsync("pve2", "wiki", isLocal: false);
        await reference.ProtectAsync("pve2", "wiki");
        await settle();
        Assert.Matches("wiki .* protected", await Console.RunAsync("pve1", "vm list"));
        await Console.RunAsync("pve2", "vm release wiki --yes");
        await reference.DeleteGuestAsync("pve2", "wiki");
        return EventPrice.Nothing;
    }

    private async Task<EventPrice> DropLinkAsync(int seconds, bool isOutlasted)
    {
        var host = await HostOfMailAsync();
        await DropCablesAsync([host.Name], seconds);
        return isOutlasted ? EventPrice.Nothing : new(GuestsOf(host), IsSudden: true);
    }

    private async Task<EventPrice> RestartSwitchAsync()
    {
        await DropCablesAsync([.. Members], seconds: 40);
        return EventPrice.Nothing;
    }

    private async Task<EventPrice> KillAgentOnBusyHostAsync()
    {
        var host = (await HostOfMailAsync()).Name;
        const string load = "systemd-run --quiet --slice=machine.slice timeout 25 sh -c 'while :; do :; done'";
        await Console.ShellAsync(host, $"for _ in $(seq $(nproc)); do {load}; done");
        await WaitAsync(5);
        await _lab.KillAsync(host, "agent");
        await WaitAsync(20);
        return EventPrice.Nothing;
    }

    private async Task<EventPrice> StallEtcdAsync()
    {
        foreach (var host in SiteMachines.Hosts) await _lab.PauseAsync(host, "etcd");
        await WaitAsync(30);
        foreach (var host in SiteMachines.Hosts) await _lab.ResumeAsync(host, "etcd");
        return EventPrice.Nothing;
    }

    private async Task<EventPrice> RemoveWitnessAsync()
    {
        await SetCordAsync("witness", isIn: false);
        await WaitAsync(40);
        await SetCordAsync("witness", isIn: true);
        return EventPrice.Nothing;
    }

    private async Task<EventPrice> DipAsync()
    {
        var host = await HostOfMailAsync();
        await SetCordAsync(host.Name, isIn: false);
        await WaitAsync(2);
        await SetCordAsync(host.Name, isIn: true);
        await AwaitBootAsync(host);
        if (reference is ImportedChassis) await PowerOnIfCutInItsBootAsync(host.Name);
        return new(GuestsOf(host));
    }

    /// <summary>
    /// Only a chassis reads "off" in a dip. If the supply returns between that reading and the command, ActorHa cannot tell the blade from
    /// one that a person has switched off (docs/fencing.md). The blade then stays off, and the status must name the command.
    /// </summary>
    private async Task PowerOnIfCutInItsBootAsync(string name)
    {
        await AwaitFailoverAsync(name);
        if ((await _lab.StatusAsync())[name].Power) return;

        var other = SiteMachines.Hosts.Single(each => each != name);
        var (_, status) = await Console.TryAsync(other, "status");
        var isPoweredOnByPolicy = !Regex.IsMatch(status, @"was\s+off\s+before");
        if (isPoweredOnByPolicy) return;

        Assert.Matches($@"actorha\s+power\s+on\s+{name}", status);
        await Console.RunAsync(other, $"power on {name} --yes");
        report($"In the dip, {name} was cut in its boot and needed a person.");
    }

    /// <summary>The host of mail returns after the other has waited for it (<c>startup-grace</c>).</summary>
    private async Task<EventPrice> FailPowerAsync()
    {
        var late = (await HostOfMailAsync()).Name;
        await Task.WhenAll(Members.Select(member => SetCordAsync(member, isIn: false)));
        await WaitAsync(5);
        foreach (var member in Members.Except([late])) await SetCordAsync(member, isIn: true);
        await WaitAsync(90);
        await SetCordAsync(late, isIn: true);
        return new(SiteFiles.Vms);
    }

    /// <summary>With the commands that docs/operate.md gives for one UPS.</summary>
    private async Task<EventPrice> ShutDownByUpsAsync()
    {
        await Task.WhenAll(Members.Select(member => Console.ExecuteAsync(member, $"sh -c '{UpsDaemons.ShutdownCommand}'")));
        await AwaitAsync("all to be off", async () => (await _lab.StatusAsync()).Hosts.All(member => !member.Power));
        foreach (var isIn in (bool[])[false, true]) await Task.WhenAll(Members.Select(member => SetCordAsync(member, isIn)));
        return new(SiteFiles.Vms);
    }

    /// <summary>
    /// Each host has a replicated guest, and is shut down without a wait for <c>cluster stop</c>, so only the order of the units lets the
    /// last runs end. A guest starts on the other host without a person only if its run has ended.
    /// </summary>
    private async Task<EventPrice> LeaveOneOffAfterUpsAsync()
    {
        var late = (await HostOfMailAsync()).Name;
        await Console.TryAsync(late, $"vm move lists {SiteMachines.Hosts.Single(host => host != late)} --wait");
        await settle();
        await Console.ExecuteAsync(late, "timeout 2 actorha cluster stop --yes --for 30m");
        await Task.WhenAll(SiteMachines.Hosts.Select(host => Console.ExecuteAsync(host, "systemctl poweroff")));
        foreach (var host in SiteMachines.Hosts) await AwaitAsync($"{host} to be off", async () => !(await _lab.StatusAsync())[host].Power);
        var history = await Console.RunAsync("witness", "history --limit 100");
        var sinceTheStop = history[history.LastIndexOf("stops the cluster", StringComparison.Ordinal)..];
        foreach (var host in SiteMachines.Hosts) Assert.Contains($"{host} has every write", sinceTheStop);

        foreach (var host in SiteMachines.Hosts) await SetCordAsync(host, isIn: false);
        await SetCordAsync(SiteMachines.Hosts.Single(host => host != late), isIn: true);
        await AwaitFailoverAsync(late);
        await SetCordAsync(late, isIn: true);
        // ActorHa has switched off the outlet of a host that was shut down, so that host stays off.
        await Console.RunAsync(SiteMachines.Hosts.Single(host => host != late), $"power on {late} --yes");
        return new(SiteFiles.Vms);
    }

    /// <summary>Each certificate gets the end that it would have after 14 months. An agent looks at it when it starts.</summary>
    private async Task<EventPrice> RenewCertificatesAsync()
    {
        var file = $"{machines.Shared}/member.crt";
        var sign = $"openssl x509 -in {file} -CA ca.crt -CAkey ca.key -days 300 -out {file}";
        foreach (var member in Members)
        {
            await Console.ShellAsync(member, $"cp /etc/actorha/tls/member.crt {file}");
            await Console.ShellAsync("pve1", $"cd /etc/actorha/tls; {sign}");
            await Console.ShellAsync(member, $"for to in /etc/actorha/*/member.crt; do cp {file} $to; done");
            var aged = await EndOfCertificateAsync(member);
            await Console.ExecuteAsync(member, "systemctl restart actorha-agent");
            await AwaitAsync($"{member} to renew", async () => await EndOfCertificateAsync(member) > aged.AddYears(1));
            await settle();
        }

        return EventPrice.Nothing;
    }

    /// <summary>
    /// One host hangs as often as <c>max-fences</c> allows, and then gets no guests until it is released. It is powered on only to send
    /// the last writes of replicated guests.
    /// </summary>
    private async Task<EventPrice> QuarantineAsync()
    {
        const int maxFences = 3;
        var name = (await HostOfMailAsync()).Name;
        var other = SiteMachines.Hosts.Single(each => each != name);
        List<string> restarts = [];
        for (var fences = 1; fences < maxFences; fences++)
        {
            restarts.AddRange((await HangAsync()).Restarts);
            await settle();
            await Console.RunAsync(other, $"vm move mail {name} --wait");
            await settle();
        }

        restarts.AddRange(GuestsOf(await HostOfMailAsync()));
        await _lab.FreezeAsync(name);
        await AwaitFailoverAsync(name);
        await WaitAsync(20);
        Assert.Equal(reference.WaitsForHost, (await _lab.StatusAsync())[name].Power);
        var (code, text) = await Console.TryAsync(other, "status");
        Assert.Equal(Cli.ExitCodes.NeedsAttention, code);
        Assert.Contains($"actorha host release {name}", text.ReplaceLineEndings(" "));
        await Console.RunAsync(other, $"host release {name}");
        return new(restarts);
    }

    private async Task<EventPrice> HangAsync()
    {
        var host = await HostOfMailAsync();
        await _lab.FreezeAsync(host.Name);
        await AwaitFailoverAsync(host.Name);
        await AwaitBootAsync(host);
        return new(GuestsOf(host));
    }

    /// <summary>The host hangs, and again in the boot after its fence. It is repaired when its guests run on the other.</summary>
    private async Task<EventPrice> StayDeadAsync()
    {
        var host = await HostOfMailAsync();
        await _lab.FreezeAsync(host.Name);
        await AwaitBootAsync(host);
        await _lab.FreezeAsync(host.Name);
        await AwaitFailoverAsync(host.Name);
        foreach (var isIn in (bool[])[false, true]) await SetCordAsync(host.Name, isIn);
        return new(GuestsOf(host), IsSudden: true);
    }

    private async Task<EventPrice> PullCordAsync()
    {
        var host = await HostOfMailAsync();
        await SetCordAsync(host.Name, isIn: false);
        await AwaitFailoverAsync(host.Name);
        await WaitAsync(10);
        await SetCordAsync(host.Name, isIn: true);
        return new(GuestsOf(host), IsSudden: true);
    }

    /// <summary>The direct cable fails, later the switch restarts, and later a cord is pulled. Only then is the cable repaired.</summary>
    private async Task<EventPrice> LoseCableAsync()
    {
        var before = await _lab.StatusAsync();
        await _lab.AskAsync("cable", "pve1", "direct", "down");
        await WaitAsync(90);
        // Only a host with a guest that can fail over is armed.
        var armed = (await HostOfMailAsync()).Name;
        var (_, status) = await Console.TryAsync(armed, "status");
        Assert.Matches($@"a failover by the watchdog of {armed} takes 9\d s".Replace(" ", @"\s+", StringComparison.Ordinal), status);

        await RestartSwitchAsync();
        await WaitAsync(60);
        var after = await _lab.StatusAsync();
        Assert.All(SiteMachines.Hosts, host => Assert.Equal(before[host].Boots, after[host].Boots));

        var price = await PullCordAsync();
        await _lab.AskAsync("cable", "pve1", "direct", "up");
        return price;
    }

    private static List<string> GuestsOf(HostStatus host) => [.. SiteFiles.Vms.Where(guest => host.Process($"vm:{guest}") is not null)];

    private static Task AwaitAsync(string what, Func<Task<bool>> condition) => RunningSite.AwaitConditionAsync(what, async () =>
    {
        await WaitAsync(1);
        return await condition();
    }, Generous);

    private async Task<HostStatus> HostOfMailAsync() => (await _lab.StatusAsync()).Hosts.Single(host => GuestsOf(host).Contains("mail"));

    private Task AwaitBootAsync(HostStatus before) =>
        AwaitAsync($"{before.Name} to boot", async () => (await _lab.StatusAsync())[before.Name].Boots > before.Boots);

    private Task AwaitFailoverAsync(string from) => AwaitAsync($"mail to leave {from}", async () =>
        (await _lab.StatusAsync()).Hosts.Any(host => host.Name != from && GuestsOf(host).Contains("mail")));

    private async Task DropCablesAsync(string[] members, int seconds)
    {
        await Task.WhenAll(members.Select(member => _lab.AskAsync("cable", member, "main", "down")));
        await WaitAsync(seconds);
        await Task.WhenAll(members.Select(member => _lab.AskAsync("cable", member, "main", "up")));
    }

    private async Task SetCordAsync(string member, bool isIn)
    {
        await _lab.AskAsync("cord", member, isIn ? "in" : "out");
        if (member == "witness" && reference is ProxmoxNodes nodes) nodes.SetQDevice(isIn);
    }

    private async Task<DateTime> EndOfCertificateAsync(string member)
    {
        using var certificate = X509Certificate2.CreateFromPem(await Console.ShellAsync(member, "cat /etc/actorha/tls/member.crt"));
        return certificate.NotAfter;
    }
}
