using ActorHa.Ports.Api;
using static ActorHa.Site.Tests.MemberConsole;

namespace ActorHa.Site.Tests;

// What a witness's files are worth, and the replacement of secrets.
public sealed partial class SetupTests
{
    private const string A = "applejack", B = "rainbowdash", AddressOfA = "192.168.41.11", AddressOfB = "192.168.41.12";

    [SiteFact]
    [Trait("Length", "Long")]
    public async Task A_copy_of_the_witness_runs_nothing_on_a_host_and_opens_no_port_after_its_replacement()
    {
        var password = DashboardPassword(await ProtectAsync("--dashboard yes"));
        var (copy, forged) = (Path.Combine(_paths.Shared, "copy"), Path.Combine(_paths.Shared, "forged.conf"));
        await _console.ShellAsync("witness", $"rm -rf {copy}; cp -a /etc/actorha {copy}; sed -i s,/etc/actorha/,, {copy}/actorha.conf");
        const string intruder = """cluster.vms.intruder { driver = qemu, memory = 16M, definition = ["-m", "16", "-S"] }""";
        await File.WriteAllTextAsync(forged, $"{await File.ReadAllTextAsync(_paths.ClusterConf)}\n{intruder}\n");
        Assert.Contains($"run the command on {A} or {B}", await _console.RefusedAsync("witness", $"config apply --yes {forged}"));
        Assert.Contains("on a host", await _console.RefusedAsync("witness", "member add spare 192.168.41.14 --memory 1G"));
        Assert.Equal("etcd/member.key\ntls/member.key", await _console.ShellAsync("spare", $"cd {copy}; grep -rl 'PRIVATE KEY' * | sort"));

        var program = Path.Combine(AppContext.BaseDirectory, "actorha-faulty-agent.dll");
        var tried = await _console.ExecuteAsync("spare", $"dotnet {program} --copied-witness {copy}/actorha.conf {forged} 192.168.41.14");
        Assert.Contains("cannot be forwarded", tried.Text);
        await AlarmAsync(B, "no host has signed it");
        await AlarmAsync(B, "through the management cluster");
        await _console.ShellAsync("spare", $"""
            cd {copy}/tls
            openssl req -new -key member.key -subj /CN={B}/OU=host | openssl x509 -req -CA member.crt -CAkey member.key >host.crt
            """);
        Assert.False(await OpensAsync(copy, "host.crt", 2379));
        int[] ports = [2379, 2380, 7411];
        foreach (var port in ports) Assert.True(await OpensAsync(copy, "member.crt", port), $"port {port}");
        Assert.Contains("\"refusal\":null", await AskForPasswordAsync("witness", copy));
        await PullAsync(A, B);
        foreach (var host in new[] { A, B }) Assert.DoesNotContain((await _site.StatusAsync(host))!.Vms, vm => vm.Name == "intruder");

        await _lab.PowerOffAsync("witness");
        await SeesAsync(B, "witness", "silent");
        await _console.RunAsync("spare", $"join {Tokens(await _console.RunAsync(B, "member replace witness 192.168.41.14 --yes"))[0]}");
        foreach (var host in new[] { A, B }) await SeesAsync(host, "witness", "alive");
        await _lab.PowerOnAsync("witness");
        await AlarmAsync("witness", "was removed or replaced");
        await _site.AwaitAsync("the management cluster", () => OpensAsync("/etc/actorha", "member.crt", 7411, "spare"), Generous);
        foreach (var port in ports) Assert.False(await OpensAsync(copy, "member.crt", port), $"port {port}");
        await _site.AwaitAsync(
            "refused heartbeats", async () => (await _site.StatusAsync(A))?.Beats!.Refused.GetValueOrDefault("BadMac") > 0, Generous);
        Assert.Contains("\"refusal\":null", await AskForPasswordAsync("spare", "/etc/actorha"));
        foreach (var machine in new[] { "witness", "spare" }) Assert.Contains("knows no member", await AskForPasswordAsync(machine, copy));
        await DashboardRefusesAsync(copy, password);
        await PullAsync(B, A);
        await MigrationRefusesAsync(copy);
    }

    [SiteFact]
    [Trait("Length", "Long")]
    public async Task A_rotation_finishes_after_a_power_pull_at_each_of_its_steps_and_a_password_reaches_all()
    {
        await ProtectAsync("");
        const string secrets = "cd /etc/actorha; cat tls/ca.crt etcd/ca.crt heartbeat.key | sha256sum; test ! -e tls/next.json";
        foreach (var (step, lost, survivor) in new[] { (1, A, B), (2, B, A), (3, A, B) })
        {
            var before = await _console.ShellAsync(A, secrets);
            var rotating = _console.TryAsync(survivor, "secrets rotate --yes", interruptAt: $"step {step} of 3");
            Assert.Contains("interrupted", (await rotating).Text);
            await PullAsync(lost, survivor, async () => Assert.Contains(
                "waits for", (await _console.TryAsync(survivor, "secrets rotate --yes", interruptAt: "waits for")).Text));
            await _site.AwaitAsync(
                "the end of the rotation",
                async () => await _site.GetAsync<SecretsDto>(survivor, ApiContract.Secrets) is { Index: > 0, Rotation: null },
                Generous);
            var after = await _console.ShellAsync(A, secrets);
            Assert.NotEqual(before, after);
            foreach (var member in new[] { B, "witness" }) Assert.Equal(after, await _console.ShellAsync(member, secrets));
        }

        const string set = "sh -c 'echo new-password | dotnet /opt/actorha/actorha.dll secrets set ims'";
        Assert.Equal(0, (await _console.ExecuteAsync(B, set)).Code);
        foreach (var member in new[] { A, "witness" })
            Assert.Equal("new-password", await _console.ShellAsync(member, "cat /etc/actorha/ims.password"));
    }

    /// <summary>Returns what <c>init</c> has printed. The witness gets the fence passwords, as the lab's configuration needs.</summary>
    private async Task<string> ProtectAsync(string options)
    {
        var said = await _console.RunAsync(A, $"{Init} --witness-fences yes {options}");
        var tokens = Tokens(said);
        await _console.RunAsync(B, $"join {tokens[0]}");
        await _console.RunAsync("witness", $"join {tokens[1]}");
        await ApplyLabVmsAsync();
        await _console.RunAsync("witness", "protect --yes");
        await _site.AwaitReadyAsync(Say, Generous);
        return said;
    }

    /// <summary>Pulls the power of the host that runs mail, and brings it back.</summary>
    private async Task PullAsync(string lost, string survivor, Func<Task>? meanwhile = null)
    {
        await _lab.PowerOffAsync(lost);
        Say($"{lost} has lost its power");
        await _site.AwaitAsync($"mail to run on {survivor}", () => RunsOnAsync(survivor), Generous);
        Say($"mail runs on {survivor}");
        if (meanwhile is not null) await meanwhile();
        await _lab.PowerOnAsync(lost);
        await _site.AwaitAsync($"{lost} to be admitted", async () => (await _site.StatusAsync(survivor))?.Members
            .Any(member => member is { Verdict: "alive", Admitted: true, Off: false } && member.Name == lost) == true, Generous);
        var report = await _lab.RefereeAsync();
        Assert.True(report.Clean, report.ToText());
    }

    private Task AlarmAsync(string member, string text) => _site.AwaitAsync(
        $"an alarm on {member}: {text}",
        async () => (await _site.StatusAsync(member))?.Alarms.Any(alarm => alarm.Because.Contains(text, StringComparison.Ordinal)) == true,
        Generous);
}
