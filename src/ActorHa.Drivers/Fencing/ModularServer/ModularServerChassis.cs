using ActorHa.Snmp;
using ActorHa.Snmp.Security;

namespace ActorHa.Drivers.Fencing.ModularServer;

/// <summary>One chassis: one SNMP manager, shared by the plugs of its slots, so that one question is asked at a time.</summary>
public sealed class ModularServerChassis : IAsyncDisposable
{
    /// <summary>Slots of a chassis (MFSYS25, MFSYS35).</summary>
    public const int Slots = 6;

    private readonly SnmpManager _manager;

    /// <param name="options">The chassis' address and SNMP user.</param>
    /// <param name="password">The user's password, at least 8 octets.</param>
    /// <param name="time">Monotonic clock; default: one that counts suspended time.</param>
    /// <param name="privacyPassword">For the encryption, 8 octets at least; needed at level authPriv only.</param>
    /// <exception cref="ArgumentException">User or password cannot be used; the text does not hold the password.</exception>
    public ModularServerChassis(
        ModularServerOptions options, string password, TimeProvider? time = null, string? privacyPassword = null)
    {
        Options = options;
        Hint = new([password, privacyPassword]);
        Time = time ?? BootClock.Instance;
        var user = new UsmUser(options.User, options.Auth, password, options.Priv, privacyPassword);
        _manager = new SnmpManager(options.Address, user, time: Time) { IsDeviceShared = true };
    }

    /// <summary>The chassis' address and SNMP user.</summary>
    public ModularServerOptions Options { get; }

    /// <summary>
    /// How often the chassis' SNMP clock has gone back, which deserves an alarm. Such a chassis forgets its boot counter at a restart, so a
    /// captured power-off command could be replayed.
    /// </summary>
    public int ClockWentBack => _manager.ClockWentBack;

    /// <summary>Counts the datagrams that were rejected.</summary>
    public DropCounters Dropped => _manager.Dropped;

    internal SnmpManager Manager => _manager;

    internal TimeProvider Time { get; }

    internal PasswordHint Hint { get; }

    /// <summary>The fence device of one slot.</summary>
    /// <param name="plug">The slot's number, <c>1</c> to <c>6</c>, as the configuration writes it.</param>
    /// <exception cref="FormatException">There is no such slot.</exception>
    public ModularServerDevice Plug(string plug) =>
        int.TryParse(plug, out var slot) ? Plug(slot) : throw new FormatException($"'{plug}' is not a chassis slot");

    /// <summary>The fence device of one slot, 1 to 6.</summary>
    /// <exception cref="FormatException">There is no such slot.</exception>
    public ModularServerDevice Plug(int slot) => slot is >= 1 and <= Slots
        ? new ModularServerDevice(this, slot)
        : throw new FormatException($"a chassis has slots 1 to {Slots}, not {slot}");

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _manager.DisposeAsync();
}
