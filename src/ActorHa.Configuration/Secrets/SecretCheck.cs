using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>
/// Checks that members have the secrets for their fence devices, webhooks and probes. A missing secret is an error in a member's own file.
/// In a site's file it is a warning, because the member's own file may add it.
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
        // The secret may come from an environment variable that is set only for the agent.
        return
            from need in Needs(config, settings.Name)
            where !settings.Secrets.ContainsKey(need.Secret) && !file.Unset.Contains($"{key}.secrets.{need.Secret}")
            select new HoconError(
                at, $"{key}.secrets", $"no {need.Secret}-file", $"{need.Secret}-file = \"{DeviceSecrets.FileOf(need.Secret)}\"",
                $"without it {settings.Name} cannot {need.Purpose}");
    }

    private static IEnumerable<(string Secret, string Purpose)> Needs(ClusterConfig config, MemberName member)
    {
        // No host switches itself off.
        var targets = config.Hosts.Where(h => h.Key != member && config.MayFence(member));
        var plugs = targets.SelectMany(h => h.Value.Fencing).SelectMany(l => l.Plugs);
        var ofDevices =
            from device in plugs.Select(p => p.Device).Distinct().Order(StringComparer.Ordinal)
            from secret in DeviceSecrets.Of(device, config.Devices[device])
            select (secret, $"fence through {device}");
        var ofChannels =
            from channel in config.Notify
            from option in WebhookOptions.Secrets(channel.Value)
            select (WebhookOptions.SecretName(channel.Key, option), $"send notifications to {channel.Key}");
        var ofProbes =
            from vm in config.Vms
            where vm.Value.Health is not null
            from probe in vm.Value.Health!.Probes
            from option in ProbeSecrets.Of(probe.Value)
            select (ProbeSecrets.NameOf(vm.Key, probe.Key, option), $"probe {vm.Key}");
        return [.. ofDevices, .. ofChannels, .. ofProbes];
    }
}
