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

    /// <summary>The name of the finding about a battery behind a smart plug.</summary>
    public const string BatteryName = "battery";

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
        if (SleepCheck.Unmasked(machine.Host.At("/")) is [_, ..] targets)
            yield return machine.Serious(SleepName, "it can sleep, so it cannot be fenced", $"systemctl mask {string.Join(' ', targets)}");
    }

    internal static IEnumerable<FindingDto> Battery(CheckedMachine machine)
    {
        var hardware = MachineHardware.Read(machine.Host.At("/sys"));
        if (HardwareRules.WhyUnfit(machine.Config, machine.Name, hardware) is { } why)
            yield return machine.Serious(BatteryName, why, "remove the battery or the UPS behind the plug, and reboot");
    }
}
