using ActorHa.Hooks;

namespace ActorHa.Cli.Tests.Setup;

/// <summary>
/// A node of Proxmox VE in a temporary folder, with a systemctl and a modprobe that act on it. As in watchdog-mux.c, the multiplexer holds
/// the first device, and its end stops the timer only without clients and without nowayout.
/// </summary>
internal sealed class SimulatedProxmoxNode : IDisposable
{
    public const string Mux = "watchdog-mux.service", Lrm = "pve-ha-lrm.service", Crm = "pve-ha-crm.service";
    public const string ManagerDropIn = "/etc/systemd/system.conf.d/zz-actorha-watchdog.conf";

    private readonly TestMachine _machine = new();
    private readonly Dictionary<string, string> _loaded = [];

    public SimulatedProxmoxNode(string driver = "softdog", bool nowayout = false)
    {
        Host = _machine.Host with { Run = Run, OutputOf = Show };
        With("/usr/sbin/watchdog-mux", "").With("/etc/pve/nodes/pve1/config", "").With("/run/lock/.keep", "");
        With("/proc/cpuinfo", "vendor_id\t: GenuineIntel\n").With("/etc/systemd/system/.keep", "");
        Load(driver, nowayout);
        Start(Mux);
        Running.UnionWith([Lrm, Crm]);
    }

    public LocalMachine Host { get; }

    public SortedSet<string> Running { get; } = [];

    public IEnumerable<string> Masked => new[] { Crm, Lrm, Mux }.Where(unit => new FileInfo(UnitFile(unit)).LinkTarget is not null);

    /// <summary>The timer was left running with nobody to feed it.</summary>
    public bool IsReset { get; private set; }

    /// <summary>Called when a unit has stopped.</summary>
    public Action<string> Stopped { get; set; } = _ => { };

    public SimulatedProxmoxNode With(string path, string text)
    {
        _machine.With(path, text);
        return this;
    }

    public string Read(string path) => File.Exists(Host.At(path)) ? File.ReadAllText(Host.At(path)) : "";

    public void Dispose() => _machine.Dispose();

    private string UnitFile(string unit) => Host.At($"/etc/systemd/system/{unit}");

    /// <summary>systemd's defaults are those of its system.conf, and it prints "off" as 0.</summary>
    private string? Show(string program, IReadOnlyList<string> arguments)
    {
        if (arguments is not ["show", _, "--property=RebootWatchdogUSec,KExecWatchdogUSec"]) return null;
        return Read(ManagerDropIn).Contains("[Manager]\nRebootWatchdogSec=off\n") ? "0\n0\n" : "10min\n0\n";
    }

    private string? Run(string program, IReadOnlyList<string> arguments)
    {
        switch ((string[])[program, .. arguments])
        {
            case ["systemctl", "is-active", _, var unit]: return Running.Contains(unit) ? null : "inactive";
            case ["systemctl", "mask", var unit]: File.CreateSymbolicLink(UnitFile(unit), "/dev/null"); break;
            case ["systemctl", "unmask", var unit]: File.Delete(UnitFile(unit)); break;
            case ["systemctl", "start", .., var unit]: Start(unit); break;
            case ["systemctl", "stop", var unit]: Stop(unit); break;
            case ["modprobe", "-r", var driver]: return Unload(driver);
            case ["modprobe", var driver and ("iTCO_wdt" or "hpwdt")]:
                Load(driver, Read("/etc/modprobe.d/actorha-watchdog.conf").Contains($"{driver} nowayout=1"));
                break;
        }
        return null;
    }

    private void Start(string unit)
    {
        Running.Add(unit);
        if (unit != Mux) return;
        if (_loaded.Count == 0) Load("softdog", nowayout: false);
        With("/sys/class/watchdog/watchdog0/state", "active");
    }

    private void Stop(string unit)
    {
        Running.Remove(unit);
        Stopped(unit);
        if (unit != Mux) return;
        IsReset |= Read("/sys/class/watchdog/watchdog0/nowayout") == "1" || Directory.Exists(Host.At("/run/watchdog-mux.active"));
        if (!IsReset) With("/sys/class/watchdog/watchdog0/state", "inactive");
    }

    private void Load(string driver, bool nowayout)
    {
        if (_loaded.ContainsKey(driver)) return;
        var folder = Enumerable.Range(0, 2).Select(n => $"/sys/class/watchdog/watchdog{n}").Except(_loaded.Values).First();
        _loaded[driver] = folder;
        With($"{folder}/identity", driver switch { "softdog" => "Software Watchdog", "mei_wdt" => "iamt_wdt", _ => driver });
        With($"{folder}/device/driver/bind", "");
        File.CreateSymbolicLink(Host.At($"{folder}/device/driver/module"), $"../../module/{driver}");
        With($"{folder}/nowayout", nowayout ? "1" : "0").With($"{folder}/state", "inactive");
    }

    private string? Unload(string driver)
    {
        if (!_loaded.TryGetValue(driver, out var folder)) return null;
        if (Read($"{folder}/state") == "active") return $"Module {driver} is in use";
        Directory.Delete(Host.At(folder), recursive: true);
        _loaded.Remove(driver);
        return null;
    }
}
