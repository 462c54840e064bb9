using ActorHa.Configuration;
using ActorHa.Ports;

namespace ActorHa.Drivers.Fencing;

/// <summary>
/// Adds a hint to a failed check if a password has an oddity. The device says "wrong password" at best, and the file looks right.
/// </summary>
internal sealed class PasswordHint(IEnumerable<string?> passwords)
{
    private readonly string? _oddity = passwords.Select(PasswordFileCheck.Oddity).FirstOrDefault(odd => odd is not null);

    /// <summary>The check, with the hint where the password may be why it has failed.</summary>
    public ProtectionCheck AddTo(ProtectionCheck check) => _oddity is not null && check is { Ready: false, Wrong: false }
        ? check with { Detail = $"{check.Detail} (check the password: {_oddity})" }
        : check;
}
