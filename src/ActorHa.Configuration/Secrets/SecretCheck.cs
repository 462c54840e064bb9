using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>
/// Checks that members have the secrets for their fence devices and webhooks. A missing secret is an error in a member's own file. In a
/// site's file it is a warning, because the member's own file may add it.
/// </summary>
public static class SecretCheck
{
    /// <summary>The secrets that are missing from a member's own file.</summary>
    /// <param name="file">The member's file, or one that has such a part; without one nothing is wrong.</param>
    /// <param name="config">The cluster configuration. Nothing is checked if the member belongs to another cluster.</param>
    public static IReadOnlyList<HoconError> OfOwn(HoconDocument file, ClusterConfig config)
    {
        if (file.Errors.Count > 0 || !file.Root.Fields.TryGetValue("member", out var own)) return [];
        if (MemberSettingsReader.Read(file, "", new SiteFileCheck.AssumedMemberFiles()).Settings is not { } settings) return [];
        return settings.Cluster == config.Name ? [.. Missing(file, "member", own, settings, config)] : [];
    }

    /// <summary>Password files that an editor may have spoiled; none where the member's files are not all here.</summary>
    /// <param name="file">A member's own file.</param>
    /// <param name="folder">The file's folder, which is the base of its relative paths.</param>
    /// <param name="files">Null = the file system.</param>
    public static IEnumerable<HoconError> Oddities(HoconDocument file, string folder, IMemberFiles? files = null)
    {
        if (MemberSettingsReader.Read(file, folder, files).Settings is not { } settings) yield break;
        var secrets = SiteFileCheck.Inside(file.Root.Fields["member"].Value, "secrets");
        foreach (var (name, secret) in settings.Secrets)
        {
            if ((secrets as HoconObject)?.Fields.GetValueOrDefault($"{name}-file") is not { } named) continue;
            if (PasswordFileCheck.Oddity(secret.RevealText()) is not { } oddity) continue;
            yield return new(
                named.Value.Origin, $"member.secrets.{name}-file", $"a password that looks wrong: {oddity}",
                "only the password, in UTF-8", "it is used exactly as written");
        }
    }

    /// <summary>The secrets that are missing from one member's section.</summary>
    /// <param name="file">The file.</param>
    /// <param name="key">The part's key.</param>
    /// <param name="part">The part.</param>
    /// <param name="settings">The parsed content.</param>
    /// <param name="config">The cluster's part.</param>
    internal static IEnumerable<HoconError> Missing(
        HoconDocument file, string key, HoconField part, MemberSettings settings, ClusterConfig config)
    {
        var at = (part.Value as HoconObject)?.Fields.GetValueOrDefault("secrets")?.KeyOrigin ?? part.Value.Origin;
        // No host switches itself off.
        var targets = config.Hosts.Where(h => h.Key != settings.Name && config.MayFence(settings.Name));
        var plugs = targets.SelectMany(h => h.Value.Fencing).SelectMany(l => l.Plugs);
        foreach (var device in plugs.Select(p => p.Device).Distinct().Order(StringComparer.Ordinal))
        {
            foreach (var secret in DeviceSecrets.Of(device, config.Devices[device]))
            {
                // The secret may come from an environment variable that is set only for the agent.
                if (settings.Secrets.ContainsKey(secret) || file.Unset.Contains($"{key}.secrets.{secret}")) continue;
                yield return new(
                    at, $"{key}.secrets", $"no {secret}-file", $"{secret}-file = \"{DeviceSecrets.FileOf(secret)}\"",
                    $"without it {settings.Name} cannot fence through {device}");
            }
        }
        foreach (var (channel, notify) in config.Notify)
        {
            foreach (var secret in WebhookOptions.Secrets(notify).Select(option => WebhookOptions.SecretName(channel, option)))
            {
                if (settings.Secrets.ContainsKey(secret) || file.Unset.Contains($"{key}.secrets.{secret}")) continue;
                yield return new(
                    at, $"{key}.secrets", $"no {secret}-file", $"{secret}-file = \"{DeviceSecrets.FileOf(secret)}\"",
                    $"without it {settings.Name} cannot send notifications to {channel}");
            }
        }
    }
}
