using System.Diagnostics;
using ActorHa.Lab.Chassis;

namespace ActorHa.Lab.Devices;

/// <summary>
/// A smart plug with one relay and a meter. With the fault <c>IgnoresSet</c> its contact is welded: it says off, and power flows.
/// </summary>
public abstract class PlugSimulator(IBlade blade, ChassisFaults faults) : HttpDeviceSimulator(blade, faults)
{
    private Stopwatch? _sinceOff;

    /// <summary>For so long after the relay has opened, the meter keeps its last value.</summary>
    public TimeSpan MeterLag { get; set; }

    /// <summary>What the firmware believes of its relay.</summary>
    public bool IsOn
    {
        // The lab also powers a host on by hand, which is the plug's button.
        get => field = field || (Blade.HasPower && !Faults.IgnoresSet);
        set;
    } = true;

    /// <summary>What the host draws.</summary>
    protected double Watts => Blade.HasPower || _sinceOff?.Elapsed < MeterLag ? 84.5 : 0;

    /// <summary>The MAC address of the plug of a slot.</summary>
    public static string MacOf(int slot) => $"02:50:4C:55:47:{slot:00}";

    /// <summary>Switches the relay.</summary>
    protected void Set(bool on)
    {
        Commands++;
        if (Blade.HasPower && !on) _sinceOff = Stopwatch.StartNew();
        if (on) Blade.RestorePower();
        else if (!Faults.IgnoresSet) Blade.CutPower();
        IsOn = on;
    }
}
