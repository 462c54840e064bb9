using ActorHa.Hooks;

namespace ActorHa.Setup.Watchdogs;

/// <summary>Prepares a host's hardware watchdog for the agent, and undoes that. It never opens the device.</summary>
public sealed class WatchdogSetup(LocalMachine host)
{
    internal const string Header = "# Written by actorha watchdog setup; actorha watchdog release removes it.\n";

    private static readonly string[] Unusable = ["softdog", "ipmi_watchdog", "mei_wdt"];

    /// <summary>Since Linux 6.16 many Intel machines load this beside iTCO_wdt, so an update of the kernel can bring it.</summary>
    private const string NewerIntelDriver = "intel_oc_wdt";

    /// <summary>The PCI vendor and device of HPE's iLO 2, of its later versions, and of their successor (hpwdt.c).</summary>
    private static readonly string[] HpeChips = ["0x0e11 0xb203", "0x103c 0x3306", "0x1590 0x0389"];

    private readonly string _options = host.At("/etc/modprobe.d/actorha-watchdog.conf");

    /// <summary>Proxmox VE's kernel blacklists all watchdog drivers, so modules-load.d would not load one. modprobe by name does.</summary>
    private readonly string _dropIn = host.At("/etc/systemd/system/actorha-agent.service.d/watchdog.conf");

    /// <summary>
    /// Keeps systemd from setting the timer to ten minutes and feeding it in a reboot. After <c>systemctl reboot --force</c>, the guests
    /// still run then. A short time would not do: systemd would feed it too, and it would cut every ordinary reboot short.
    /// </summary>
    private readonly string _manager = host.At("/etc/systemd/system.conf.d/zz-actorha-watchdog.conf");

    /// <summary>Takes the device from Proxmox VE, and gives it back.</summary>
    public ProxmoxWatchdog Proxmox { get; } = new(host);

    /// <summary>The kernel's command line and the initramfs.</summary>
    public WatchdogBootFiles Boot { get; } = new(host);

    /// <summary>Whether there is something to undo.</summary>
    public bool IsSetUp => File.Exists(_options) || Proxmox.IsTaken || Boot.AreChanged;

    /// <summary>Whether a timer runs that nothing can stop.</summary>
    public bool IsUnstoppable => Devices.Any(device => device.IsRunning && !device.CanStop);

    /// <summary>Whether the kernel disables the timer during a reboot. Only its command line can change that.</summary>
    public bool StopsAtReboot => Lines(host.At("/sys/module/watchdog/parameters/stop_on_reboot")) is [not "0", ..];

    /// <summary>Whether <see cref="Apply"/> has been run, and has had its effect.</summary>
    public bool IsReady => OurDriver is { } driver && !Proxmox.StartsAtBoot && !Proxmox.IsRunning && Ready(driver) is not null;

    /// <summary>What a person must do until the kernel's command line has our parameter; null = nothing.</summary>
    public string? CommandLineAdvice => (StopsAtReboot, Boot.KnowsBootLoader) switch
    {
        (false, _) => null,
        (true, true) => "The kernel's command line changes at the next boot. The reset in the watchdog's drill is enough for that. "
            + "If the watchdog was drilled before a reinstallation, reboot this host.",
        (true, false) => $"This host's boot loader is not known: add {WatchdogBootFiles.Parameter} to the kernel's command line yourself, "
            + "or a host that hangs in a reboot is not reset.",
    };

    private IReadOnlyList<KernelWatchdog> Devices => KernelWatchdog.All(host);

    private KernelWatchdog? Hardware => Devices.FirstOrDefault(device => device.CanReset);

    private string? OurDriver => Ours("options").FirstOrDefault();

    /// <summary>Whether this may be the name of a kernel module.</summary>
    public static bool IsModuleName(string text) =>
        text.Length > 0 && text[0] != '-' && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-');

    /// <summary>The driver that was chosen earlier, or is loaded, or is usual for this hardware; null = unknown.</summary>
    public string? UsualDriver()
    {
        var vendor = Lines(host.At("/proc/cpuinfo")).FirstOrDefault(line => line.StartsWith("vendor_id", StringComparison.Ordinal));
        var ofChipset = vendor?.Split(':')[^1].Trim() switch { "GenuineIntel" => "iTCO_wdt", "AuthenticAMD" => "sp5100_tco", _ => null };
        // With this table the kernel leaves the chipset's timer to the firmware's driver.
        var ofFirmware = File.Exists(host.At("/sys/firmware/acpi/tables/WDAT")) ? "wdat_wdt" : null;
        // Proxmox VE does not load this driver by itself.
        var ofHpe = HasHpeChip() ? "hpwdt" : null;
        var chosen = OurDriver is { } ours && !Unusable.Contains(ours) ? ours : null;
        return chosen ?? Hardware?.Module ?? ofHpe ?? ofFirmware ?? ofChipset;
    }

    /// <summary>Frees the device, and loads the driver with nowayout, now and at every boot.</summary>
    /// <returns>The watchdog; null if it is usable only after a reboot.</returns>
    /// <exception cref="SetupException">The watchdog cannot be set up.</exception>
    public KernelWatchdog? Apply(string driver)
    {
        if (Proxmox.WhyNeeded() is { } needed) throw new SetupException(needed);
        if (KernelWatchdog.IsHeldBySystemd(host, KernelWatchdog.First))
            throw new SetupException($"systemd holds the watchdog, so nothing was set up: {KernelWatchdog.FreeFromSystemd}");
        Probe(driver);
        // HPE's driver would panic the host 9 s before the timeout, and stop the timer when it does.
        var options = driver == "hpwdt" ? "nowayout=1 pretimeout=0 kdumptimeout=0" : "nowayout=1";
        var blacklist = string.Concat(Blacklist(driver).Select(module => $"blacklist {module}\n"));
        SetupFiles.WritePublic(_options, $"{Header}options {driver} {options}\n{blacklist}");
        SetupFiles.WritePublic(_dropIn, $"{Header}[Service]\nExecStartPre=-/sbin/modprobe {driver}\n");
        SetupFiles.WritePublic(_manager, $"{Header}[Manager]\nRebootWatchdogSec=off\nKExecWatchdogSec=off\n");
        host.Run("systemctl", ["daemon-reload"]);
        // First the masks: if the boot files fail, watchdog-mux must not get a timer with nowayout at the next boot.
        Proxmox.Take();
        Boot.Apply();
        if (Proxmox.IsRunning) return null;
        if (Ready(driver) is { } ready) return ready;
        if (Devices.Any(device => device.IsRunning)) return null;
        // The other timers go too, so that ours becomes the first device, as it will be after a boot.
        foreach (var module in Others(driver).Select(device => device.IsSoftware ? "softdog" : device.Module))
            if (module is not null) host.Run("modprobe", ["-r", module]);
        host.Run("modprobe", ["-r", driver]);
        host.Run("modprobe", [driver]);
        return Ready(driver);
    }

    /// <summary>Undoes <see cref="Apply"/>, and nothing else.</summary>
    /// <returns>Whether that is complete without a reboot.</returns>
    /// <exception cref="SetupException">A program has failed.</exception>
    public bool Release()
    {
        Boot.MarkChanged();
        StoredWatchdog.Close(host);
        // watchdog-mux must not get a timer with nowayout, with which every later stop of it would reset the host.
        if (OurDriver is { } driver && Proxmox.IsTaken && !Devices.Any(device => device.IsRunning)) host.Run("modprobe", ["-r", driver]);
        var isFree = Proxmox.IsRunning || Devices.All(device => device is { IsRunning: false, CanStop: true });
        var isComplete = Proxmox.IsTaken ? isFree : !IsUnstoppable;
        foreach (var file in new[] { _dropIn, _manager, _options }.Where(File.Exists)) File.Delete(file);
        var folder = Path.GetDirectoryName(_dropIn)!;
        if (Directory.Exists(folder) && Directory.GetFileSystemEntries(folder).Length == 0) Directory.Delete(folder);
        host.Run("systemctl", ["daemon-reload"]);
        Proxmox.GiveBack(start: isFree);
        Boot.Undo();
        return isComplete;
    }

    /// <summary>Proxmox VE keeps its watchdog unless the hardware has one for us. Loading a driver does not start its timer.</summary>
    private void Probe(string driver)
    {
        if (Unusable.Contains(driver.Replace('-', '_')))
            throw new SetupException($"{driver} cannot be used: choose the driver of the chipset's watchdog, such as iTCO_wdt");
        if (Devices.Any(device => IsOf(device, driver))) return;
        var before = Devices.Count;
        var failure = host.Run("modprobe", [driver]);
        if (failure is null && Devices.Count > before) return;
        throw new SetupException(
            $"{driver} finds no watchdog{(failure is null ? "" : $" ({failure})")}, so nothing was set up: "
            + "name another driver with --driver, and leave the firmware's boot watchdog off (docs/watchdog.md)");
    }

    /// <summary>A driver that is built into the kernel may have no module in sysfs.</summary>
    private static bool IsOf(KernelWatchdog device, string driver) =>
        device.CanReset && (device.Module is null || device.Module == driver.Replace('-', '_'));

    private KernelWatchdog? Ready(string driver) =>
        Others(driver).Any() ? null : Devices.FirstOrDefault(device => device.Nowayout && IsOf(device, driver));

    /// <summary>The timers that must give way to this driver's.</summary>
    private IEnumerable<KernelWatchdog> Others(string driver) => Devices.Where(device => !IsOf(device, driver) && !device.IsFedByKernel);

    /// <summary>Linux numbers watchdogs in the order in which they appear, so any other driver could take our number at a boot.</summary>
    private IEnumerable<string> Blacklist(string driver)
    {
        var loaded = Others(driver).Where(device => !device.IsSoftware).Select(device => device.Module);
        var needed = Devices.Where(device => device.IsFedByKernel).Select(device => device.Module).Append(driver.Replace('-', '_'));
        return loaded.Concat(Ours("blacklist")).Append(NewerIntelDriver).Except(needed).OfType<string>();
    }

    private bool HasHpeChip()
    {
        var devices = host.At("/sys/bus/pci/devices");
        if (!Directory.Exists(devices)) return false;
        return Directory.GetFileSystemEntries(devices).Select(IdOf).Any(HpeChips.Contains);

        static string IdOf(string device) => string.Join(' ', Lines($"{device}/vendor").Concat(Lines($"{device}/device")));
    }

    /// <summary>The modules that our file names with this keyword.</summary>
    private IEnumerable<string> Ours(string keyword) =>
        Lines(_options).Select(line => line.Split(' ')).Where(words => words.Length > 1 && words[0] == keyword).Select(words => words[1]);

    private static string[] Lines(string file) => File.Exists(file) ? File.ReadAllLines(file) : [];
}
