using System.Collections.Immutable;

namespace ActorHa.World;

/// <summary>A machine's board and network interfaces. A change shows from its next boot on.</summary>
public sealed class SimHardware(int slot)
{
    /// <summary>libvirt gives a guest's tap the same address on every host.</summary>
    private const string Tap = "fe:54:00:00:00:01";

    private int _boards;
    private int _cards;
    private int _boots;

    /// <summary>Its agent also reports interfaces that come and go, as versions before 0.7.0 did.</summary>
    public bool HasChangingInterfaces { get; set; }

    /// <summary>The address of its built-in network card.</summary>
    public string Card => $"00:00:5e:00:53:{_cards % 16:x}{slot:x}";

    /// <summary>The firmware's UUID in this boot.</summary>
    public string Uuid { get; private set; } = "";

    /// <summary>The addresses that its agent reports in this boot.</summary>
    public ImmutableArray<string> Macs { get; private set; } = [];

    /// <summary>Whether it is no longer the first machine in this place.</summary>
    public bool WasReplaced => _boards > 0;

    /// <summary>Another machine takes its place.</summary>
    /// <param name="keepsCard">The old machine's network card is moved into it.</param>
    public void Replace(bool keepsCard = false)
    {
        _boards++;
        if (!keepsCard) _cards++;
    }

    internal void Boot()
    {
        _boots++;
        var bridge = $"02:42:00:00:{slot:x2}:{_boots % 256:x2}";
        string[] changing = _boots % 3 == 0 ? [bridge] : [bridge, Tap];
        Macs = HasChangingInterfaces ? [Card, .. changing] : [Card];
        Uuid = $"board-{slot}-{_boards}";
    }
}
