using ActorHa.Cli.Commands;
using ActorHa.Ports.Api;
using ActorHa.Setup;
using ActorHa.Setup.Services;
using ActorHa.Setup.Watchdogs;

namespace ActorHa.Cli.Setup;

/// <summary><c>actorha watchdog setup</c> and <c>release</c>. Each can be repeated after an interruption.</summary>
internal sealed class WatchdogCommands(CommandContext call, SetupMachine machine)
{
    private readonly WatchdogSetup _setup = new(call.Terminal.Host);

    public int SetUp(string? driver, bool yes)
    {
        driver ??= _setup.UsualDriver() ?? throw new BadRequestException("the watchdog's driver is not known here: name it with --driver");
        if (!WatchdogSetup.IsModuleName(driver))
            throw new BadRequestException(Terminal.Plain($"--driver: found {driver}, expected a kernel module, such as iTCO_wdt"));
        using var held = machine.Lock();
        if (_setup.Proxmox.WhyNeeded() is { } needed) throw new SetupException(needed);
        List<string> steps = [$"load {driver} with nowayout, now and at every boot: once its timer runs, only a reboot stops it"];
        steps.Add("blacklist the other watchdog drivers, which could take its device's number");
        steps.Add("turn systemd's RebootWatchdogSec off, so that only the agent feeds the timer");
        if (_setup.Proxmox.StartsAtBoot)
            steps.Add("mask watchdog-mux, pve-ha-lrm and pve-ha-crm, so that Proxmox VE's HA no longer works on this host");
        PrintPlan([.. steps, .. _setup.Boot.Plan()]);
        if (!yes && !call.Terminal.Confirm("Set the watchdog up?")) return ExitCodes.Bad;
        var device = _setup.Apply(driver);
        if (_setup.CommandLineAdvice is { } advice) machine.Print(advice);
        if (device is null)
        {
            machine.Print("The watchdog is set up, but not usable yet: its timer or driver cannot be released while this host runs.");
            machine.Print(
                $"Reboot this host, then run actorha doctor. The device to configure is then {KernelWatchdog.First}, the default.");
            return ExitCodes.NeedsAttention;
        }

        machine.Print($"{device.Path} ({device.Identity}) is ready for the agent. actorha watchdog release undoes this.");
        if (device.SettingAdvice is { } setting) machine.Print(setting);
        machine.Print("Once it is configured and observe mode has ended, test it: actorha fence drill HOST --watchdog");
        return ExitCodes.Ok;
    }

    public async Task<int> ReleaseAsync(bool yes)
    {
        using var held = machine.Lock();
        if (!_setup.IsSetUp)
        {
            machine.Print("actorha watchdog setup has changed nothing on this host.");
            return ExitCodes.Ok;
        }

        await RefuseWhileUsedAsync();
        var wasTaken = _setup.Proxmox.IsTaken;
        PrintPlan(["remove the options of the watchdog's driver", .. _setup.Boot.UndoPlan()]);
        var question = wasTaken ? "Give the watchdog back to Proxmox VE?" : "Stop loading the watchdog's driver with nowayout?";
        if (!yes && !call.Terminal.Confirm(question)) return ExitCodes.Bad;
        if (_setup.Release())
        {
            machine.Print(wasTaken ? "Proxmox VE has its watchdog back." : "The watchdog's settings are removed.");
            return ExitCodes.Ok;
        }

        var proxmox = wasTaken ? " Proxmox VE gets its watchdog back then; do not use its HA before." : "";
        machine.Print($"The watchdog's settings are removed, but its driver is in use or has nowayout: reboot this host.{proxmox}");
        if (_setup.IsUnstoppable) machine.Print("Its timer is running, and resets this host within minutes if no agent feeds it.");
        return ExitCodes.NeedsAttention;
    }

    private void PrintPlan(IEnumerable<string> steps)
    {
        machine.Print("This will:");
        foreach (var step in steps) machine.Print($"  - {step}");
    }

    /// <summary>A host whose configured watchdog is gone loses that protection.</summary>
    private async Task RefuseWhileUsedAsync()
    {
        if (!machine.Services.IsActive(MemberServices.Agent)) return;
        var status = await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);
        if (status.Observing || status.Members.FirstOrDefault(m => m.Name == status.Member)?.Protection?.Watchdog is null) return;
        throw new SetupException(
            $"the cluster uses this watchdog: remove cluster.hosts.{status.Member}.watchdog, or run actorha unprotect");
    }
}
