using System.Net;
using ActorHa.Lab.Devices;

namespace ActorHa.Drivers.Tests.Fencing.Contract;

/// <summary>ipmi_sim on the loopback address.</summary>
internal sealed class IpmiWorld : DriverWorld
{
    public const string Programs = "unshare timeout ipmitool ipmi_sim";

    private readonly WorldBlade _blade = new(1);
    private readonly Queue<string> _oddAnswers = new(["", "power:standby\n", "fan:0\n"]);
    private readonly IpmiSimulator _bmc;
    private readonly TimeSpan _timeout;

    public IpmiWorld(TimeSpan timeout, byte[]? guid = null) =>
        (_timeout, _bmc) = (timeout, new(_blade, new(IPAddress.Loopback, 0), Password.RevealText(), guid));

    public override IEnumerable<(string, string)> Options =>
    [
        ("port", $"{_bmc.Port}"), ("user", IpmiSimulator.User), ("privilege", "operator"), ("cipher", "auto"),
        ("timeout-ms", $"{_timeout.TotalMilliseconds}"), ("check-guid", "yes"),
    ];

    public override string Plug => "127.0.0.1";

    public override bool HasPower
    {
        get => _blade.HasPower;
        set
        {
            if (value) _blade.RestorePower();
            else _blade.CutPower();
        }
    }

    public override void Darken() => _bmc.Kill();

    public override void Delay(TimeSpan by) => _bmc.Delay = by;

    public override bool Blur()
    {
        if (!_oddAnswers.TryDequeue(out var answer)) return false;
        _bmc.OddAnswer = answer;
        return true;
    }

    public override ValueTask DisposeAsync() => _bmc.DisposeAsync();
}
