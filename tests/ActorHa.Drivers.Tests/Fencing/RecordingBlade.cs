using ActorHa.Lab.Chassis;

namespace ActorHa.Drivers.Tests.Fencing;

/// <summary>A blade of the simulated chassis, which notes what is done to its power.</summary>
internal sealed class RecordingBlade(int slot, byte[] mac) : IBlade
{
    private readonly List<string> done = [];
    private volatile bool power = true;

    public int Slot => slot;

    public IReadOnlyList<byte[]> Macs => [mac];

    public uint BootCount { get; set; } = 7;

    public bool HasPower => power;

    public string Done { get { lock (done) return string.Join(' ', done); } }

    public void CutPower() => Do("cut", false);

    public void RestorePower() => Do("restore", true);

    private void Do(string what, bool then)
    {
        lock (done) done.Add(what);
        power = then;
    }
}
