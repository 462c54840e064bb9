using ActorHa.Core;

namespace ActorHa.Configuration;

/// <summary>Names what a health probe takes from <c>member.secrets</c>.</summary>
public static class ProbeSecrets
{
    /// <summary>An HTTP probe's <see cref="WebhookOptions.Url"/> and headers, or a command's variables.</summary>
    public static IEnumerable<string> Of(ProbeConfig probe) => probe.Secrets?.Split(',') ?? [];

    /// <summary>The name of such a secret in <c>member.secrets</c>, without <c>-file</c>.</summary>
    public static string NameOf(VmName vm, string probe, string option) =>
        WebhookOptions.SecretName($"{vm}-{probe}", option.Replace('_', '-'));
}
