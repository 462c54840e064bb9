using ActorHa.Core;

namespace ActorHa.Drivers.Fencing;

/// <summary>
/// Keeps a refused password from being tried at each reading. OpenBMC locks an account, for all members, after five failures in 15 minutes,
/// and a failed login keeps one of a device's few sessions. A corrected password creates a new device object, which does not wait.
/// </summary>
internal sealed class LoginPause(TimeProvider time)
{
    /// <summary>The first pause is short, because a starting BMC refuses everybody.</summary>
    private static readonly TimeSpan First = TimeSpan.FromSeconds(20), Later = TimeSpan.FromMinutes(15);

    private long _refusedAt;
    private int _refusals;

    /// <summary>Whether no login may be tried now.</summary>
    public bool Lasts => _refusals > 0 && time.GetElapsedTime(_refusedAt) < Length;

    /// <summary>For a message, after "the password".</summary>
    public string Note => $"which is tried every {Spans.Of(Length)}";

    private TimeSpan Length => _refusals > 1 ? Later : First;

    public void NoteRefusal() => (_refusedAt, _refusals) = (time.GetTimestamp(), _refusals + 1);

    public void NoteSuccess() => _refusals = 0;
}
