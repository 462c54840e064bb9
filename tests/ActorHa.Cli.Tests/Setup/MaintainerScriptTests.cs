using System.Diagnostics;
using ActorHa.Cli.Tests.Pages;
using ActorHa.Testing;

namespace ActorHa.Cli.Tests.Setup;

/// <summary>The package's scripts, with their paths moved into a folder that has no systemd.</summary>
public sealed class MaintainerScriptTests : IDisposable
{
    private readonly TestMachine _machine = new();

    public void Dispose() => _machine.Dispose();

    [NeedsFact("sh")]
    public void The_installation_names_the_full_path_while_an_old_command_hides_the_new_one()
    {
        Assert.Equal("", Run("postinst", "configure"));
        _machine.With("/usr/local/bin/actorha", "#!/bin/sh\n");
        Assert.Contains("/usr/bin/actorha init --adopt", Run("postinst", "configure"));
    }

    [NeedsFact("sh")]
    public void The_installation_explains_the_message_that_the_masked_etcd_causes() =>
        Assert.Contains("\"systemctl preset failed on etcd.service\", that is expected", Run("preinst", "install"));

    [NeedsFact("sh")]
    public void An_upgrade_keeps_systemd_from_feeding_a_watchdog_that_was_set_up()
    {
        var file = _machine.Host.At(SimulatedProxmoxNode.ManagerDropIn);
        Run("postinst", "configure");
        Assert.False(File.Exists(file));

        _machine.With("/etc/modprobe.d/actorha-watchdog.conf", "options iTCO_wdt nowayout=1\n");
        Run("postinst", "configure");
        Assert.Contains("[Manager]\nRebootWatchdogSec=off\n", File.ReadAllText(file));
    }

    [NeedsFact("sh")]
    public void A_purge_keeps_definitions_that_were_not_given_back()
    {
        _machine.With("/var/lib/actorha/libvirt/wiki.json", "<domain/>");
        Assert.Contains("actorha/wiki.json", Run("postrm", "purge"));
        Assert.Equal("<domain/>", File.ReadAllText(_machine.Host.At("/var/backups/actorha/wiki.json")));
        Assert.False(Directory.Exists(_machine.Host.At("/var/lib/actorha")));
    }

    private string Run(string script, string argument)
    {
        string Text(string name) => File.ReadAllText(Path.Combine(Page.Root, "ops", "debian", name));
        var text = Text(script).Replace("#COMMON#", Text("common.sh"));
        foreach (var folder in new[] { "/etc/", "/var/", "/run/", "/usr/local/" }) text = text.Replace(folder, _machine.Host.At(folder));
        using var process = Process.Start(new ProcessStartInfo("sh", ["-c", text, script, argument]) { RedirectStandardOutput = true })!;
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        Assert.Equal(0, process.ExitCode);
        return output;
    }
}
