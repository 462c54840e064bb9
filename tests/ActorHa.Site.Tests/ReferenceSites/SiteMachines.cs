using System.Diagnostics;
using ActorHa.Lab;

namespace ActorHa.Site.Tests;

/// <summary>Three clean Debian systems, and what the reference sites add to them. tests/README.md lists what is not real.</summary>
/// <param name="Paths">The lab's files.</param>
/// <param name="Console">Runs commands on the members.</param>
/// <param name="Shared">A folder that all members see.</param>
internal sealed record SiteMachines(LabPaths Paths, MemberConsole Console, string Shared)
{
    public const string NfsServer = "192.0.2.14";

    public static readonly IReadOnlyList<string> Hosts = ["pve1", "pve2"];

    /// <summary>The folder that stands for the shared storage.</summary>
    public string Storage => $"{Shared}/storage";

    /// <summary>Runs a script outside the members.</summary>
    public static async Task RunAsync(string script, params string[] arguments)
    {
        using var process = Process.Start("sh", ["-ec", script, "sh", .. arguments]);
        await process.WaitForExitAsync();
        Assert.Equal(0, process.ExitCode);
    }

    /// <summary>Runs a script on both hosts at once.</summary>
    public Task OnHostsAsync(string script) => Task.WhenAll(Hosts.Select(host => Console.ShellAsync(host, script)));

    /// <summary>Installs Postfix for local mail, and these packages.</summary>
    public Task InstallOnHostsAsync(string packages) => Task.WhenAll(Hosts.Select(async host =>
    {
        await Console.ShellAsync(host, "echo 'postfix postfix/main_mailer_type select Local only' | debconf-set-selections");
        await InstallAsync(host, $"postfix {packages}");
        await Console.ShellAsync(host, "systemctl restart postfix");
    }));

    /// <summary>Both hosts' mail for root.</summary>
    public async Task<string> MailAsync() =>
        string.Join('\n', await Task.WhenAll(Hosts.Select(host => Console.ShellAsync(host, "cat /var/mail/* 2>/dev/null || true"))));

    /// <summary>Gives each host a watchdog whose driver is loaded, but not set up.</summary>
    /// <param name="expiries">How often its timer must run out before it resets the host.</param>
    public async Task AddWatchdogsAsync(int expiries)
    {
        var sources = $"{ReleasedVersion.Repository}/tests/ActorHa.Site.Tests/ReferenceSites/Hardware";
        await RunAsync("""cc -static -O -o "$2/watchdog" "$1/watchdog.c"; cp "$1/install-watchdog.sh" "$2" """, sources, Shared);
        foreach (var host in Hosts)
        {
            var timer = LabWatchdog.SocketOf(Paths.Home(host));
            await Console.ShellAsync(host, $"sh {Shared}/install-watchdog.sh {Shared}/watchdog {timer} {expiries}");
        }
    }

    /// <summary>
    /// Mounts the storage through /etc/fstab. The hosts' kernel need not have NFS, so <c>mount.nfs</c> binds a folder. The server's SSH is
    /// real, and runs on the witness's system under a second address.
    /// </summary>
    public async Task MountNfsAsync(string place, string password)
    {
        await OnHostsAsync($"""
            printf '#!/bin/sh\nexec mount --bind {Storage} "$2"\n' | install /dev/stdin /usr/sbin/mount.nfs
            echo '{NfsServer}:/srv/vms {place} nfs hard,vers=4.2,nofail,x-systemd.before=actorha-storage.service' >>/etc/fstab
            mkdir -p {place}
            systemctl daemon-reload
            mount -a
            """);
        await InstallAsync("witness", "openssh-server");
        await Console.ShellAsync("witness", $"""
            ip address add {NfsServer}/24 dev eth0
            echo root:{password} | chpasswd
            echo 'PermitRootLogin yes' >/etc/ssh/sshd_config.d/root.conf
            systemctl restart ssh
            """);
    }

    /// <summary>Installs packages on one member.</summary>
    public async Task InstallAsync(string member, string packages)
    {
        var install = $"DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends {packages} >/run/apt.log";
        var (code, _) = await Console.ExecuteAsync(member, install);
        if (code != 0) Assert.Fail(await Console.ShellAsync(member, "cat /run/apt.log"));
    }
}
