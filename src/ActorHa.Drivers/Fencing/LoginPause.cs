using ActorHa.Core;

namespace ActorHa.Drivers.Fencing;

/// <summary>
/// Keeps a refused password from being tried at each reading. OpenBMC locks an account, for all members, after five failures in 15 minutes,
/// and a failed login keeps one of a device's few sessions. A corrected password creates a new device object, which does not wait.
/// </summary>
/// <remarks>
/// The device may accept the password again at any time, so each order to switch the power gets one login despite the pause. If that is
/// accepted, the pause ends, and the readings for the proof follow. If it is refused, the order's further commands wait like readings.
/// Except for <see cref="NameOrder"/>, this class is for one caller at a time.
/// </remarks>
internal sealed class LoginPause(TimeProvider time)
{
    /// <summary>The first pause is short, because a starting BMC refuses everybody.</summary>
    private static readonly TimeSpan First = TimeSpan.FromSeconds(20), Later = TimeSpan.FromMinutes(15);

    private long _refusedAt;
    private int _refusals;

    /// <summary>The order to which the next commands belong. A caller that names none has one order for each direction.</summary>
    private volatile string _order = "";

    /// <summary>The last order that was granted a login; null = none since the device has accepted one.</summary>
    private (string Name, bool IsPowerOn)? _grantedTo;

    /// <summary>A granted login has been neither accepted nor refused yet. A silent device does not use it up.</summary>
    private bool _isLoginGranted;

    /// <summary>Whether no login may be tried now.</summary>
    public bool Lasts =>
        _refusals > 0
        && !_isLoginGranted
        && time.GetElapsedTime(_refusedAt) < Length;

    /// <summary>For a message, after "the password".</summary>
    public string Note => $"which is tried every {Spans.Of(Length)}";

    private TimeSpan Length => _refusals > 1 ? Later : First;

    /// <inheritdoc cref="Ports.IFenceDevice.NameOrder"/>
    public void NameOrder(string order) => _order = order;

    /// <summary>A power command begins. If it is the first of its order, one login is granted.</summary>
    public void NoteCommand(bool isPowerOn)
    {
        var order = (_order, isPowerOn);
        if (order == _grantedTo) return;
        _grantedTo = order;
        _isLoginGranted = true;
    }

    public void NoteRefusal()
    {
        _refusedAt = time.GetTimestamp();
        _refusals++;
        _isLoginGranted = false;
    }

    public void NoteSuccess()
    {
        _refusals = 0;
        _grantedTo = null;
        _isLoginGranted = false;
    }
}
