using System.Net;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary><c>member.dashboard</c>: the dashboard, <c>/metrics</c> and <c>/health</c>.</summary>
/// <param name="Listen">Where it listens.</param>
/// <param name="PasswordFile">The file with the password's hash.</param>
public sealed record DashboardSettings(IPEndPoint Listen, string PasswordFile)
{
    /// <summary>The port that <c>actorha init</c> gives it.</summary>
    public const int UsualPort = 7443;

    /// <summary>The dashboard's certificate and key; null = none is configured.</summary>
    public (string Certificate, string Key)? Tls { get; init; }

    /// <summary>Whether the member has to make a certificate: only a loopback address allows plain HTTP.</summary>
    public bool NeedsOwnCertificate => Tls is null && !IPAddress.IsLoopback(Listen.Address);

    /// <summary>Where browsers on other machines find it; null = nowhere.</summary>
    public Uri? Url { get; init; }

    /// <summary>
    /// Reads the section; null if there is no dashboard. Its files are read later: a fault there must not stop the agent.
    /// </summary>
    internal static DashboardSettings? Read(Section section, SecretReader paths, IPAddress own, Func<IPEndPoint> listen)
    {
        string? PathOf(string key) => section.Value(key) is null ? null : paths.PathOf(section, key);
        var (password, certificate, key) = (PathOf("password-file") ?? "", PathOf("certificate-file"), PathOf("key-file"));
        var url = section.Value("url") is null
            ? null
            : section.Parsed("url", "an address such as \"https://pve1.example.org:7443\"", AsUrl);
        if (section.Value("listen") is null) return null;
        var at = listen();
        if (certificate is null != key is null)
            section.Violate(
                key is null ? "certificate-file" : "key-file", "only this one", "certificate-file and key-file", "TLS needs both");
        (string, string)? tls = certificate is not null && key is not null ? (certificate, key) : null;
        if (IPAddress.IsLoopback(at.Address) || section.IsBad("listen")) return new(at, password) { Tls = tls, Url = url };

        var isAny = at.Address.Equals(IPAddress.Any) || at.Address.Equals(IPAddress.IPv6Any);
        return new(at, password) { Tls = tls, Url = url ?? new($"https://{(isAny ? new IPEndPoint(own, at.Port) : at)}") };
    }

    private static Uri? AsUrl(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", PathAndQuery: "/", UserInfo: "" }
            ? url
            : null;
}
