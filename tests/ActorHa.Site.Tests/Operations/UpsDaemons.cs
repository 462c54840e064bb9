using System.Text.RegularExpressions;
using ActorHa.Lab;

namespace ActorHa.Site.Tests;

/// <summary>
/// Real NUT on a site's members, with its default timers and the manual's <c>SHUTDOWNCMD</c>. The UPS is NUT's dummy driver. It cannot
/// turn off, so a member's shutdown is only noted, and counts as taking no time.
/// </summary>
/// <param name="lab">The site.</param>
/// <param name="folder">Takes NUT's files.</param>
/// <param name="primary">The member with the UPS's cable.</param>
/// <param name="address">That member's address.</param>
internal sealed class UpsDaemons(LabClient lab, string folder, string primary, string address)
{
    /// <summary>What its tests need.</summary>
    public const string Programs = "upsd upsmon";

    /// <summary>The line of <c>docs/operate.md</c>, which is for every member that the UPS feeds.</summary>
    public static string ShutdownCommand =>
        Regex.Match(File.ReadAllText($"{ReleasedVersion.Repository}/docs/operate.md"), "SHUTDOWNCMD \"(.+)\"").Groups[1].Value;

    /// <summary>Whether the primary's upsmon has stopped waiting for the others, and runs its command.</summary>
    public bool HasPrimaryBegun => File.Exists($"{folder}/{primary}/killpower");

    /// <summary>NUT's <c>nutshutdown</c> tells the UPS at the end of the primary's shutdown, if upsmon has left its flag.</summary>
    public bool IsToldToTurnOff => HasPrimaryBegun && IsShutDown(primary);

    /// <summary>What the daemons and the commands have printed.</summary>
    public string Log => string.Concat(Directory.GetFiles(folder, "log", SearchOption.AllDirectories).Select(File.ReadAllText));

    /// <summary>Whether a member's command has come to its shutdown.</summary>
    public bool IsShutDown(string member) => File.Exists($"{folder}/{member}/off");

    /// <summary>Starts the driver and the server on the primary, and upsmon on all members.</summary>
    public async Task StartAsync(IEnumerable<string> members)
    {
        SetStatus("OL");
        Write(primary, "ups.conf", $"[ups]\ndriver = dummy-ups\nport = {folder}/ups.seq\n");
        Write(primary, "upsd.conf", $"LISTEN {address}\n");
        Write(primary, "upsd.users", "[primary]\npassword = lab\nupsmon primary\n[secondary]\npassword = lab\nupsmon secondary\n");
        await RunAsync(primary, "/lib/nut/dummy-ups -a ups -u root; /lib/nut/upsd -u root");
        foreach (var member in members)
        {
            var role = member == primary ? "primary" : "secondary";
            var command = ShutdownCommand
                .Replace("/usr/bin/actorha", string.Join(' ', ProxmoxHookedSite.Actorha))
                .Replace("/bin/systemctl poweroff", $"sh {folder}/{member}/poweroff");
            Write(member, "poweroff", $"touch {folder}/{member}/off\n");
            Write(member, "upsmon.conf", $"""
                MONITOR ups@{address} 1 {role} lab {role}
                POWERDOWNFLAG {folder}/{member}/killpower
                SHUTDOWNCMD "{command}"

                """);
            await RunAsync(member, "setsid /lib/nut/upsmon -F -u root &");
        }
    }

    /// <summary>How many members' upsmon have logged in.</summary>
    public async Task<int> ClientsAsync()
    {
        var answer = await lab.AskAsync("inside", primary, "upsc", "-c", $"ups@{address}");
        return Regex.Count(answer.Text, @"^[0-9.]+$", RegexOptions.Multiline);
    }

    /// <summary>Sets what the UPS reports: <c>OL</c> on line, <c>OB LB</c> on a low battery.</summary>
    public void SetStatus(string status)
    {
        Write("", "ups.new", $"ups.status: {status}\n");
        File.Move($"{folder}/ups.new", $"{folder}/ups.seq", overwrite: true);
    }

    private void Write(string member, string name, string text) =>
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(Path.Combine(folder, member)).FullName, name), text);

    private Task<LabReply> RunAsync(string member, string script) => lab.AskAsync("inside", member, "sh", "-ec", $"""
        export NUT_CONFPATH={folder}/{member} NUT_STATEPATH=/run/nut
        mkdir -p /run/nut
        exec </dev/null >>{folder}/{member}/log 2>&1
        {script}
        """);
}
