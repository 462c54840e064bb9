using ActorHa.Core;

namespace ActorHa.Configuration;

/// <summary>Names the secrets that a member needs to use a fence device.</summary>
public static class DeviceSecrets
{
    /// <summary>Names in <c>member.secrets</c>; with <c>-file</c> behind it each is the key for a file.</summary>
    /// <param name="name">The device's name.</param>
    /// <param name="device">The device's part of the configuration.</param>
    public static IEnumerable<string> Of(string name, DeviceConfig device)
    {
        // Only fence agents say themselves which of their options are secrets.
        if (device.Options.TryGetValue("secrets", out var secrets))
            return secrets.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(o => MemberSettings.SecretName(name, o));
        var isPrivate = string.Equals(device.Options.GetValueOrDefault("level"), "authPriv", StringComparison.OrdinalIgnoreCase);
        return isPrivate ? [$"{name}-password", $"{name}-privacy-password"] : [$"{name}-password"];
    }

    /// <summary>The file that the manual has for a secret: <c>ims-password</c> is in <c>ims.password</c>.</summary>
    public static string FileOf(string secret) => $"/etc/actorha/{secret[..^"-password".Length]}.password";
}
