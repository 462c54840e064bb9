using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Hocon;
using ActorHa.Hooks;

namespace ActorHa.Cli.Setup;

/// <summary>The plan that a person confirms. It is the one place where <c>init</c> states its caveats, so each is a short line.</summary>
internal static class InitPlanText
{
    public const string ObserveMode = "In observe mode, nothing is started, stopped or powered off until actorha protect.";

    public static IEnumerable<string> Lines(LocalMachine host, InitChoices choices) =>
    [
        .. OfCluster(choices.Plan),
        .. OfMachines(host, choices),
        .. choices.Plan.Notes.Select(note => $"Note: {note}"),
        .. InitWatchdogQuestion.Consequences(host, choices.Plan.Config),
        .. OfMissingWatchdog(host, choices),
        .. OfWitness(choices),
    ];

    private static IEnumerable<string> OfCluster(InitPlan plan)
    {
        var config = plan.Config;
        yield return $"Cluster {config.Name}: {string.Join(", ", plan.Members.Select(m => $"{m.Name} ({m.Address})"))}";
        if (config.Name == "actorha") yield return "Its name (--name) cannot be changed later.";
        foreach (var (name, link) in config.Links)
            yield return $"Link {name}: {string.Join(", ", link.Addresses.Select(at => $"{at.Key} ({at.Value})"))}";
        foreach (var (name, plug) in config.Devices.Where(device => device.Value.IsSmartPlug()))
            if (plug.Options.TryGetValue("fingerprint", out var pinned)) yield return $"{name} uses HTTPS, with the certificate {pinned}";
        yield return $"Memory for VMs: {string.Join(", ", config.Hosts.Select(h => $"{h.Key} {Units.PrintMebibytes(h.Value.MemoryMb)}"))}";
        yield return config.Vms.Count == 0 ? "No VMs yet." : $"VMs: {string.Join(", ", config.Vms.Select(vm => NameOf(vm.Key, vm.Value)))}";
    }

    private static IEnumerable<string> OfMachines(LocalMachine host, InitChoices choices)
    {
        var isProxmox = Directory.Exists(host.At("/etc/pve/nodes"));
        if (choices.InstallsHook && isProxmox) yield return "Once protected, a hook makes Proxmox VE ask before starting a VM.";
        if (choices.HasDashboard) yield return $"Each member serves a read-only dashboard on port {DashboardSettings.UsualPort}.";
        if (choices.DisablesSleep) yield return "Sleep will be disabled on each host.";
        if (choices.Plan.NfsServers is [_, ..] servers)
            yield return $"The hosts get SSH keys to drop locks on {string.Join(" and ", servers)}.";
        yield return InitNotifyQuestion.Describe(choices.Plan.Config, isProxmox: Directory.Exists(host.At("/etc/pve/nodes")));
    }

    private static IEnumerable<string> OfMissingWatchdog(LocalMachine host, InitChoices choices)
    {
        var needsWatchdog = choices.Plan.Config.Hosts.GetValueOrDefault(new(choices.Self.Name))?.Watchdog is not null;
        if (needsWatchdog && !Path.Exists(host.At("/dev/watchdog")))
            yield return "This machine has no /dev/watchdog yet. If it has no such hardware, you need --watchdog no.";
    }

    private static IEnumerable<string> OfWitness(InitChoices choices)
    {
        var config = choices.Plan.Config;
        if (choices.IsWitness)
            yield return "This witness will have the CA's key until all have joined. The hosts then replace it.";
        if (config.Witnesses.Count == 0 || config.Devices.Count == 0) yield break;
        yield return config.Policies.WitnessFences
            ? "The witness gets the fence passwords, so whoever takes it controls the hosts."
            : "The witness gets no fence passwords. If the surviving host cannot reach the device, the failover waits for you.";
    }

    private static string NameOf(VmName vm, VmConfig config)
    {
        var own = config.Driver == "libvirt" ? LibvirtDomain.Read(config.Definition, out _)?.Name : null;
        return own is null or "" or "{vm}" || own == vm.Value ? vm.Value : $"{vm} ({own} in libvirt)";
    }
}
