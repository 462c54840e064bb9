using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ActorHa.Lab;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>Debian's Ansible runs the example of ops/ansible over SSH. The witness is distant, which init must notice.</summary>
[Trait("Length", "Long")]
[Trait("Part", "witness")]
public sealed class AnsibleTests(ITestOutputHelper output) : TutorialSiteTests(output, "install.md")
{
    protected override SiteDescription Description => base.Description with { WitnessRoundTripMs = 80 };

    private NetworkShell Controller => new(Description, Description.Chassis.Name, Say);

    private string Playbook => $"""
        cd {ReleasedVersion.Repository}/ops/ansible
        export HOME={Shared} LC_ALL=C.UTF-8 ANSIBLE_HOST_KEY_CHECKING=no ANSIBLE_PIPELINING=yes
        ansible-playbook -vvv --diff -i inventory.yml site.yml -e @{Shared}/own.yml \
          --private-key {Shared}/key --ssh-common-args '-F none -o UserKnownHostsFile=/dev/null'
        """;

    [PackageFact]
    public async Task The_role_sets_three_clean_systems_up_without_logging_a_secret_and_a_second_run_changes_nothing()
    {
        await PrepareAsync();
        Assert.Contains("Without --check, this machine would run actorha init", await Controller.RunAsync($"{Playbook} --check"));
        await Console.ShellAsync("pve1", "test ! -e /usr/bin/actorha");
        var log = await Controller.RunAsync(Playbook);

        var dashboardPassword = await Console.ShellAsync("pve1", "cat /root/actorha-dashboard.password");
        foreach (var member in Members) log += await Console.ShellAsync(member, "journalctl --no-pager");
        Assert.All(["ah1-", Description.Chassis.Password, dashboardPassword], secret => Assert.DoesNotContain(secret, log));
        Assert.True(await Site.StatusAsync("witness") is { Quorate: true, Observing: true });
        var configuration = await Console.RunAsync("pve2", "config show");
        Assert.All(["watchdog", "notify.mail"], key => Assert.Contains(key, configuration));
        await Console.ShellAsync("pve2", "test -e /etc/actorha/disable-sleep; test -e /etc/actorha/dashboard.password");
        await ReportWitnessMemoryAsync();

        Assert.Equal(Members.Count, Regex.Count(await Controller.RunAsync(Playbook), "changed=0 +unreachable=0 +failed=0"));
        Assert.False((bool)JsonNode.Parse(await Console.ShellAsync("pve1", "actorha init --yes --json"))!["changed"]!);

        await Console.ShellAsync("pve1", "mv /etc/actorha /etc/reinstalled");
        Assert.Contains("pve1 is no member, but others are", (await Controller.TryAsync(Playbook)).Text);
        await Console.ShellAsync("pve1", "test ! -e /etc/actorha/actorha.conf");
    }

    /// <summary>The figure to compare with the container's: just after the set-up, and with the dashboard.</summary>
    private async Task ReportWitnessMemoryAsync()
    {
        foreach (var unit in (string[])["actorha-agent", "actorha-etcd"])
        {
            var process = await Console.ShellAsync("witness", $"systemctl show --value --property MainPID {unit}");
            var resident = await Console.ShellAsync("witness", $"grep ^Rss: /proc/{process.Trim()}/smaps_rollup");
            Figures.Report($"the packaged witness's {unit} has {resident}");
        }
    }

    private async Task PrepareAsync()
    {
        await Controller.RunAsync($"ssh-keygen -q -t ed25519 -N '' -f {Shared}/key");
        string[] variables = [$"actorha_package: {PackageTests.Package}", $"actorha_fence_password: {Description.Chassis.Password}"];
        await File.WriteAllLinesAsync($"{Shared}/own.yml", variables);
        await Task.WhenAll(Members.Select(async member =>
        {
            const string Install = "DEBIAN_FRONTEND=noninteractive apt-get install -yqq --no-install-recommends openssh-server python3";
            Assert.Equal(0, (await Console.ExecuteAsync(member, Install)).Code);
            await Console.ShellAsync(member, $"install -D -m 600 {Shared}/key.pub /root/.ssh/authorized_keys; systemctl start ssh");
            // init and join set the watchdog up, and must not load or unload a driver in the kernel that all members share.
            await Console.ShellAsync(member, "ln -sf /bin/false /usr/local/sbin/modprobe");
        }));
    }
}
