using ActorHa.Hooks;

namespace ActorHa.Setup.Watchdogs;

/// <summary>
/// Takes the watchdog from Proxmox VE, and gives it back. watchdog-mux holds the device from boot on, even if HA is not used, and both HA
/// services start it. Masks leave it unchanged whether a unit is enabled, and outlast upgrades of pve-ha-manager.
/// </summary>
public sealed class ProxmoxWatchdog(LocalMachine host)
{
    private const string Mux = "watchdog-mux.service";

    /// <summary>In the order in which they are stopped.</summary>
    private static readonly string[] Units = ["pve-ha-lrm.service", "pve-ha-crm.service", Mux];

    /// <summary>A line for each unit that we have masked: its name, and "running" if it was. The package's postrm reads it too.</summary>
    private readonly string _record = host.At("/var/lib/actorha-package/watchdog-units");

    /// <summary>Whether watchdog-mux is installed.</summary>
    public bool IsInstalled => File.Exists(host.At("/usr/sbin/watchdog-mux"));

    /// <summary>Whether watchdog-mux would take the device at the next boot.</summary>
    public bool StartsAtBoot => IsInstalled && !IsMasked(Mux);

    /// <summary>Whether watchdog-mux holds the device now.</summary>
    public bool IsRunning => IsInstalled && IsActive(Mux);

    /// <summary>Whether there is something to give back.</summary>
    public bool IsTaken => File.Exists(_record);

    /// <summary>watchdog-mux has a client. If it ends now, it leaves the timer running, which resets the host.</summary>
    private bool HasClients => Directory.Exists(host.At("/run/watchdog-mux.active"));

    /// <summary>Why Proxmox VE still needs its watchdog; null = it does not.</summary>
    public string? WhyNeeded()
    {
        if (!IsInstalled) return null;
        if (!Directory.Exists(host.At("/etc/pve/nodes")))
            return "/etc/pve is not mounted, so it is not known what Proxmox VE's HA manages: systemctl start pve-cluster";
        var file = host.At("/etc/pve/ha/resources.cfg");
        // A resource's own line is not indented, unlike its properties.
        var resources = (File.Exists(file) ? File.ReadAllLines(file) : [])
            .Where(line => line.Length > 0 && !char.IsWhiteSpace(line[0]) && line[0] != '#')
            .Select(line => line.Replace(" ", "", StringComparison.Ordinal))
            .ToList();
        if (resources.Count > 0)
            return $"Proxmox VE's HA manages {string.Join(", ", resources)}, and needs the watchdog for that: "
                + $"remove each from it (ha-manager remove {resources[0]})";
        return HasClients
            ? "Proxmox VE's HA still uses the watchdog, for up to 15 minutes after its last resource was removed: "
                + "wait, or run systemctl restart pve-ha-lrm pve-ha-crm"
            : null;
    }

    /// <summary>Masks the units, and stops them as far as that is safe. It can be repeated.</summary>
    /// <exception cref="SetupException">Proxmox VE needs the watchdog, or systemctl has failed.</exception>
    public void Take()
    {
        if (!IsInstalled) return;
        if (WhyNeeded() is { } why) throw new SetupException(why);
        var unmasked = Units.Where(unit => !IsMasked(unit)).ToList();
        var taken = Taken();
        foreach (var unit in unmasked) taken.TryAdd(unit, IsActive(unit));
        // First the record, so that an interrupted run is given back too.
        if (taken.Count > 0)
            SetupFiles.WritePublic(_record, string.Concat(taken.Select(unit => $"{unit.Key} {(unit.Value ? "running" : "stopped")}\n")));
        foreach (var unit in Units.Where(unit => unit != Mux && IsActive(unit))) Systemctl("stop", unit);
        foreach (var unit in unmasked) Systemctl("mask", unit);
        if (IsActive(Mux) && !HasClients && TimerWouldStop()) Systemctl("stop", Mux);
    }

    /// <summary>Unmasks what <see cref="Take"/> has masked.</summary>
    /// <param name="start">Whether those that were running are started now, and not at the next boot.</param>
    /// <exception cref="SetupException">systemctl has failed.</exception>
    public void GiveBack(bool start)
    {
        var taken = Taken();
        foreach (var unit in taken.Keys.Where(IsMasked)) Systemctl("unmask", unit);
        foreach (var unit in Units.Reverse().Where(unit => start && IsInstalled && taken.GetValueOrDefault(unit)))
            Systemctl("start", "--no-block", unit);
        if (IsTaken) File.Delete(_record);
    }

    /// <summary>With nowayout the end of watchdog-mux resets the host 10 s later. So may a timer that sysfs does not show.</summary>
    private bool TimerWouldStop() =>
        !Directory.Exists(host.At("/sys/module/ipmi_watchdog"))
        && KernelWatchdog.All(host).Where(device => device.IsRunning).ToList() is { Count: > 0 } running
        && running.TrueForAll(device => device.CanStop);

    private Dictionary<string, bool> Taken()
    {
        var lines = IsTaken ? File.ReadAllLines(_record) : [];
        return Units
            .Where(unit => lines.Any(line => line.Split(' ')[0] == unit))
            .ToDictionary(unit => unit, unit => lines.Contains($"{unit} running"));
    }

    private bool IsMasked(string unit) => new FileInfo(host.At($"/etc/systemd/system/{unit}")).LinkTarget == "/dev/null";

    private bool IsActive(string unit) => host.Run("systemctl", ["is-active", "--quiet", unit]) is null;

    private void Systemctl(params string[] arguments)
    {
        if (host.Run("systemctl", arguments) is { } why)
            throw new SetupException($"systemctl {string.Join(' ', arguments)} has failed: {why}; run the same command again to continue");
    }
}
