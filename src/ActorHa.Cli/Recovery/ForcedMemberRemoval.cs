using System.Collections.Immutable;
using ActorHa.Cli.Commands;
using ActorHa.Cli.Setup;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Fencing.Watchdog;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Ports;
using ActorHa.Setup;
using ActorHa.Setup.Services;
using ActorHa.Setup.Watchdogs;

namespace ActorHa.Cli.Recovery;

/// <summary>
/// <c>actorha member remove NAME --force</c>: this machine leaves a cluster that has no majority. Once it is known to be alone, a step
/// that fails is reported, and does not keep it from leaving.
/// </summary>
/// <param name="call">The command.</param>
/// <param name="machine">This machine.</param>
/// <param name="areOthersOff">The operator will confirm that every other host is disconnected from power.</param>
internal sealed class ForcedMemberRemoval(CommandContext call, SetupMachine machine, bool areOthersOff)
{
    private const int MaxGiveBackAttempts = 10;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public async Task<int> RunAsync(string name, bool yes)
    {
        using var held = machine.Lock();
        var settings = machine.Settings();
        if (name != settings.Name.Value) throw new SetupException($"--force removes only this machine, which is {settings.Name}");
        var others = new LostMemberCheck(call, settings);
        await others.RequireNoAnswerAsync("run the command without --force");

        var isHost = settings.Role == MemberRole.Host;
        var state = isHost ? await ReadStateAsync(settings) : ClusterState.Empty;
        if (isHost && RunningWatchdogCheck.WhyNotLeave(call.Terminal.Host, state, settings.Name, areOthersOff) is { } why)
            throw new SetupException(why);
        if (areOthersOff) await others.RequireNoneOnAsync(state.Config);
        PrintPlan(settings, isHost);

        // Without a journal it is not known which of the other members are hosts.
        var hosts = state.ConfigNumber > 0 ? LastHost.OtherHosts(state, settings.Name) : settings.Peers.Keys;
        var isConfirmed = areOthersOff
            ? await others.ConfirmAsync(hosts)
            : yes || call.Terminal.Confirm($"Remove {name} from {settings.Cluster}?");
        if (!isConfirmed) return ExitCodes.Bad;

        await StopAgentAsync(others, state.Config);
        if (isHost) await ReleaseHostAsync(settings, state);
        return new MachineDeparture(call, machine).Leave(settings);
    }

    private async Task<ClusterState> ReadStateAsync(MemberSettings settings)
    {
        try
        {
            return (await new LocalJournal(call, machine, settings).ReadAsync()).State;
        }
        catch (SetupException e)
        {
            machine.Print($"Only the definitions that this host has kept itself are given back, because {e.Message}");
            return ClusterState.Empty;
        }
    }

    private void PrintPlan(MemberSettings settings, bool isHost)
    {
        var self = settings.Name;
        machine.Print($"{self} will leave {settings.Cluster} without the other members knowing.");
        if (!isHost)
        {
            machine.Print($"If they return, they will miss its vote until you run actorha member replace {self} on a host.");
            return;
        }

        machine.Print("Its guests keep running. The hooks are disabled, and the hypervisor gets the definitions back.");
        machine.Print(
            $"If the others return as a majority, they will start their own guests, fence {self}, and then start its guests too.");
        machine.Print(areOthersOff
            ? "Guests get their autostart back here, so never boot another host with its old installation: they would run twice."
            : "Autostart stays off. Start no guest by hand while another host may run it. "
                + "If all other hosts are disconnected from power, add --others-are-off.");
    }

    private async Task StopAgentAsync(LostMemberCheck others, ClusterConfig config)
    {
        try
        {
            machine.Services.Halt(MemberServices.Agent);
            await others.RequireSilenceAsync(config.Timers);
        }
        catch
        {
            machine.Services.TryStart(MemberServices.Agent);
            throw;
        }

        machine.Services.Disable(MemberServices.Agent);
    }

    private async Task ReleaseHostAsync(MemberSettings settings, ClusterState state)
    {
        if (areOthersOff && state.Config.Hosts.GetValueOrDefault(settings.Name)?.Watchdog is { } watchdog) Release(watchdog.Device);
        foreach (var vm in ForcedDeparture.WithOlderData(state, settings.Name))
            machine.Print($"Another host may have newer data of {vm}: check its disks before you start it here.");
        var proxmoxNodes = Path.Combine(settings.Proxmox.ConfigDir, "nodes");
        if (Directory.Exists(proxmoxNodes))
        {
            // Proxmox VE has kept the definitions. All that it would get back is onboot.
            if (!areOthersOff) return;
            ProxmoxQuorumStep.Run(machine, settings, state, call.Cancel);
            machine.Print($"To run a guest of another node here, move its file to {Path.Combine(proxmoxNodes, settings.Name.Value)}.");
        }

        foreach (var left in await GiveBackAsync(settings, state)) machine.Print($"Not given back: {left}");
    }

    /// <summary>Drives the hypervisors as the agent does after <c>actorha unprotect</c>. Returns what is left.</summary>
    private async Task<IReadOnlyList<string>> GiveBackAsync(MemberSettings settings, ClusterState state)
    {
        await using var hypervisor = new HostHypervisor(HypervisorOptions.Of(settings) with { Log = machine.Print });
        hypervisor.Know(ForcedDeparture.GiveBack(state, settings.Name, areOthersOff));
        hypervisor.Know(ImmutableDictionary<VmName, VmDefinition>.Empty);
        hypervisor.Confirm(isCurrent: true);
        for (var attempt = 1; ; attempt++)
        {
            var left = await hypervisor.GiveBackAsync([], call.Cancel);
            if (left.Count == 0 || attempt == MaxGiveBackAttempts) return left;
            await Task.Delay(Pause, call.Cancel);
        }
    }

    private void Release(string device)
    {
        try
        {
            using var watchdog = new LinuxWatchdog(device);
            if (!watchdog.Look().Running) return;
            StoredWatchdog.Close(call.Terminal.Host);
            watchdog.Open();
            if (!watchdog.Release()) machine.Print($"The watchdog {device} cannot be stopped: reboot this host before it is reset.");
        }
        catch (WatchdogException e)
        {
            machine.Print($"The watchdog {device} was not stopped: {e.Message}");
        }
    }
}
