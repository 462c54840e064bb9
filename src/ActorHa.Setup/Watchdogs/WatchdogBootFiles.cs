using ActorHa.Hooks;

namespace ActorHa.Setup.Watchdogs;

/// <summary>
/// The watchdog's settings that a boot reads before the root file system: the kernel's command line, and the initramfs. Debian 13's
/// initramfs loads the watchdog's driver, with the options that it was built with.
/// </summary>
public sealed class WatchdogBootFiles(LocalMachine host)
{
    /// <summary>Keeps the timer running during a reboot, so that a host that hangs there is reset.</summary>
    public const string Parameter = "watchdog.stop_on_reboot=0";

    /// <summary>Its name comes last, because other files of that folder may replace the variable.</summary>
    private const string GrubFile = "/etc/default/grub.d/zz-actorha-watchdog.cfg";

    /// <summary>For systemd-boot, proxmox-boot-tool takes this file's first line. For GRUB it runs update-grub (zz-proxmox-boot).</summary>
    private const string ProxmoxFile = "/etc/kernel/cmdline";

    /// <summary>Exists until the boot files are free of our settings. It names <see cref="ProxmoxFile"/> if we have changed that.</summary>
    private readonly string _record = host.At("/var/lib/actorha-package/watchdog-boot");

    /// <summary>Whether there is something to undo.</summary>
    public bool AreChanged => File.Exists(_record);

    /// <summary>Whether the command line of this host's boot loader can be set.</summary>
    public bool KnowsBootLoader => HasProxmoxFile || (HasGrub && (!HasProxmoxTool || WasBootedByGrub));

    private bool HasProxmoxTool => Has("/usr/sbin/proxmox-boot-tool") && Has("/etc/kernel/proxmox-boot-uuids");

    private bool HasProxmoxFile => HasProxmoxTool && Has(ProxmoxFile);

    private bool HasGrub => Has("/usr/sbin/update-grub") && (HasProxmoxTool || Has("/boot/grub/grub.cfg"));

    private bool WasBootedByGrub => Read("/proc/cmdline").StartsWith("BOOT_IMAGE=", StringComparison.Ordinal);

    /// <summary>What <see cref="Apply"/> does, a line for each step.</summary>
    public IEnumerable<string> Plan()
    {
        if (HasGrub) yield return $"add {Parameter} to the kernel's command line, in {GrubFile}";
        if (HasProxmoxFile) yield return $"add {Parameter} to the kernel's command line, in {ProxmoxFile}";
        foreach (var step in RebuildPlan()) yield return step;
    }

    /// <summary>What <see cref="Undo"/> does, a line for each step.</summary>
    public IEnumerable<string> UndoPlan() =>
        AreChanged ? RebuildPlan().Prepend($"remove {Parameter} from the kernel's command line, where it was added") : RebuildPlan();

    /// <summary>Notes that the boot files must be rebuilt, so that a command that is interrupted can be repeated.</summary>
    internal void MarkChanged()
    {
        if (!AreChanged) SetupFiles.WritePublic(_record, "");
    }

    internal void Apply()
    {
        MarkChanged();
        if (HasGrub)
            SetupFiles.WritePublic(host.At(GrubFile), $"{WatchdogSetup.Header}GRUB_CMDLINE_LINUX=\"$GRUB_CMDLINE_LINUX {Parameter}\"\n");
        if (HasProxmoxFile && !Read(ProxmoxFile).Split('\n')[0].Split(' ').Contains(Parameter))
        {
            SetupFiles.WritePublic(_record, $"{ProxmoxFile}\n");
            EditProxmoxLine(line => $"{line} {Parameter}");
        }

        Rebuild();
    }

    internal void Undo()
    {
        if (Has(GrubFile)) File.Delete(host.At(GrubFile));
        if (Has(ProxmoxFile) && File.ReadAllText(_record) == $"{ProxmoxFile}\n")
            EditProxmoxLine(line => string.Join(' ', line.Split(' ').Where(word => word != Parameter)));
        Rebuild();
        File.Delete(_record);
    }

    private IEnumerable<string> RebuildPlan() => RebuildCommands().Select(command => $"run {string.Join(' ', command)}");

    private IEnumerable<string[]> RebuildCommands()
    {
        // All kernels, because the newest one need not be the one that boots.
        if (Has("/usr/sbin/update-initramfs")) yield return ["update-initramfs", "-u", "-k", "all"];
        if (HasProxmoxTool) yield return ["proxmox-boot-tool", "refresh"];
        else if (HasGrub) yield return ["update-grub"];
    }

    private void Rebuild()
    {
        foreach (var command in RebuildCommands())
            if (host.RunLong(command[0], command[1..]) is { } why)
                throw new SetupException($"{string.Join(' ', command)} has failed: {why}; correct that, and repeat this command");
        // A drill may reset the host before the kernel has written these files.
        host.Run("sync", ["--file-system", host.At("/boot")]);
    }

    private void EditProxmoxLine(Func<string, string> edit)
    {
        var lines = Read(ProxmoxFile).Split('\n');
        lines[0] = edit(lines[0]);
        SetupFiles.WritePublic(host.At(ProxmoxFile), string.Join('\n', lines));
    }

    private bool Has(string file) => File.Exists(host.At(file));

    private string Read(string file) => Has(file) ? File.ReadAllText(host.At(file)) : "";
}
