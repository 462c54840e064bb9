using ActorHa.Lab;
using ActorHa.Ports.Api;
using static ActorHa.Site.Tests.MemberConsole;

namespace ActorHa.Site.Tests;

/// <summary>The set-up of hosts that already run libvirt domains.</summary>
public sealed partial class SetupTests
{
    /// <summary>With the three installations that makes seven. <c>InitDialogTests</c> counts the answers that flags give here.</summary>
    [SiteFact("libvirtd script")]
    [Trait("Length", "Long")]
    public async Task Four_commands_protect_a_domain_on_each_host()
    {
        await StartDomainAsync("applejack", "mail");
        await StartDomainAsync("rainbowdash", "wiki");

        var tokens = Tokens(await _console.RunAsync("applejack", Init));
        Assert.Contains("wiki", await AgreeAsync("rainbowdash", $"join {tokens[0]}"));
        await _console.RunAsync("witness", $"join {tokens[1]}");
        await AgreeAsync("witness", "protect");

        await _console.RunAsync("witness", "hook status");
        await _site.AwaitAsync("both to be protected", async () => await _site.StatusAsync("witness") is { Observing: false } status
            && status.IsHealthy() && status.Vms.Count(vm => vm.State == VmState.Active) == 2, Generous);
        await _lab.PowerOffAsync("applejack");
        await _site.AwaitAsync("mail to run on rainbowdash", () => RunsOnAsync("rainbowdash"), Generous);
    }

    /// <summary>Runs a command at a terminal, and answers one question with yes.</summary>
    private async Task<string> AgreeAsync(string member, string command)
    {
        var (code, text) = await _console.AnswerAsync(member, command, "y");
        Assert.True(code == 0, text);
        return text;
    }

    private async Task StartDomainAsync(string host, string name)
    {
        new LibvirtFiles(_paths).Write(new SiteDescription().Members.Single(member => member.Name == host));
        var (start, domain) = (Path.Combine(_paths.Etc(host), "start-libvirtd"), Path.Combine(_paths.Shared, $"{name}.xml"));
        await File.WriteAllTextAsync(domain, $"""
            <domain type='qemu'><name>{name}</name><memory unit='MiB'>16</memory><os><type arch='x86_64' machine='q35'>hvm</type></os>
              <devices><controller type='usb' model='none'/><memballoon model='none'/></devices></domain>
            """);
        await _console.ShellAsync(host, $"""
            printf '[Service]\nExecStart=/bin/sh {start}\nKillMode=process\n' >/etc/systemd/system/libvirtd.service
            systemctl start libvirtd
            """);
        await _site.AwaitAsync("libvirtd to answer", async () => (await _console.ExecuteAsync(host, "virsh list")).Code == 0, Generous);
        await _console.ShellAsync(host, $"virsh define {domain}; virsh start {name}");
    }
}
