using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.Configuration;

/// <summary>The options of a webhook as they are stored in <see cref="NotifyConfig.Options"/>.</summary>
public static class WebhookOptions
{
    /// <summary>The format of a webhook that names none.</summary>
    public const string DefaultFormat = "json";

    /// <summary>The item of <c>secrets</c> that stands for the address; any other is the name of a header.</summary>
    public const string Url = "url";

    /// <summary>The values of <c>format</c>.</summary>
    public static ImmutableArray<string> Formats { get; } =
        [DefaultFormat, "discord", "gotify", "mattermost", "ntfy", "slack", "teams", "telegram"];

    /// <summary>The headers whose values are in the cluster's configuration.</summary>
    public static IEnumerable<(string Name, string Value)> Headers(NotifyConfig channel) =>
        NamesIn(channel, "headers").Select(name => (name, channel.Options[$"header.{name}"]));

    /// <summary>The options that come from <c>member.secrets</c>: <see cref="Url"/> and names of headers.</summary>
    public static IEnumerable<string> Secrets(NotifyConfig channel) => NamesIn(channel, "secrets");

    /// <summary>The name of such a secret in <c>member.secrets</c>, without <c>-file</c>.</summary>
    public static string SecretName(string channel, string option) => $"{channel}-{option.ToLowerInvariant()}-password";

    /// <summary>The address, or null if the text is no HTTP URL or has a user name in it.</summary>
    public static Uri? ParseUrl(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var uri) && uri is { Scheme: "http" or "https", UserInfo: "" } ? uri : null;

    /// <summary>Whether a text can be sent as the value of a header.</summary>
    public static bool IsHeaderValue(string text) => text.Length > 0 && text.All(c => c is >= ' ' and <= '~');

    private static string[] NamesIn(NotifyConfig channel, string key) => channel.Options.GetValueOrDefault(key)?.Split(',') ?? [];
}
