using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Ports.Api;
using ActorHa.Setup.Services;

namespace ActorHa.Setup.Checks;

/// <summary>Checks for anything that keeps this member from fencing, or this host from being fenced.</summary>
public static class FenceChecks
{
    /// <summary>The name of the findings about sleep.</summary>
    public const string SleepName = "sleep";

    /// <summary>The programs of the fence devices that are not installed.</summary>
    public static IEnumerable<string> MissingAgents(LocalMachine host, ClusterConfig config) => config.Devices.Values
        .Select(device => MissingProgram(host, device))
        .OfType<string>()
        .Distinct();

    /// <summary>The name of a device's program if that is not installed; otherwise null.</summary>
    public static string? MissingProgram(LocalMachine host, DeviceConfig device) =>
        FenceAgentPackage.ProgramOf(device) is { } path && !File.Exists(host.At(path)) ? Path.GetFileName(path) : null;

    internal static IEnumerable<FindingDto> Agents(CheckedMachine machine) =>
        from agent in MissingAgents(machine.Host, machine.Config)
        where machine.Config.MayFence(machine.Name)
        select machine.Serious("fence-agent", $"{agent} is not installed", HowToGet(agent, machine));

    private static string HowToGet(string agent, CheckedMachine machine) => WitnessContainer.IsThis(machine.Host)
        ? "a container runs no fence agents, so leave fencing to the hosts: actorha config set policies.witness-fences=no"
        : FenceAgentPackage.HowToInstall(agent, machine.Read("/etc/debian_version"));

    /// <summary>An odd password may be meant, so it is named only while its device fails.</summary>
    internal static IEnumerable<FindingDto> Passwords(CheckedMachine machine)
    {
        if (machine.Secrets is not { } secrets) yield break;
        var plugs = machine.Config.Hosts.Where(host => machine.Unfenced.Contains(host.Key)).SelectMany(host => host.Value.Fencing);
        var devices = plugs.SelectMany(level => level.Plugs).Select(plug => plug.Device).Distinct();
        foreach (var name in devices.SelectMany(device => DeviceSecrets.Of(device, machine.Config.Devices[device])))
        {
            if (secrets.FileOf(name) is not { } file || PasswordFileCheck.Oddity(secrets[name].RevealText()) is not { } oddity) continue;
            yield return machine.Warning("password", $"the password in {file} looks wrong: {oddity}", "correct it; no restart is needed");
        }
    }

    internal static IEnumerable<FindingDto> Sleep(CheckedMachine machine)
    {
        var root = machine.Host.At("/");
        if (SleepCheck.Unmasked(root) is [_, ..] targets)
            yield return machine.Serious(
                SleepName, "it can be suspended, so it cannot be fenced", $"systemctl mask {string.Join(' ', targets)}");
        if (SleepCheck.CanHibernate(root))
            yield return machine.Serious(SleepName, "its kernel can hibernate, so it cannot be fenced", HowToStopHibernation(machine));
    }

    /// <summary>Proxmox VE on ZFS with UEFI boots with systemd-boot, which has a file of its own.</summary>
    private static string HowToStopHibernation(CheckedMachine machine)
    {
        var isSystemdBoot = machine.Read("/proc/cmdline").Contains(@"initrd=\EFI\proxmox", StringComparison.Ordinal);
        return isSystemdBoot
            ? "add nohibernate to the line in /etc/kernel/cmdline, run proxmox-boot-tool refresh, and reboot"
            : "add nohibernate to GRUB_CMDLINE_LINUX in /etc/default/grub, run update-grub, and reboot";
    }
}
