using System.Net;
using System.Net.Sockets;
using ActorHa.Configuration;

namespace ActorHa.Lab;

/// <summary>
/// Every member serves the dashboard, and <see cref="DashboardForwarder"/> brings it to a port of this machine's loopback.
/// </summary>
/// <param name="Ports">That port, by the members' names.</param>
/// <param name="IsSecure">As <c>actorha init</c> sets it up: on the member's address, with TLS. False: on its loopback.</param>
public sealed record LabDashboards(IReadOnlyDictionary<string, int> Ports, bool IsSecure)
{
    /// <summary>The shared password.</summary>
    public const string Password = "lab-dashboard";

    /// <summary>With ports that are free now.</summary>
    public static LabDashboards For(SiteDescription site, bool isSecure)
    {
        var probes = site.Members.ToDictionary(member => member.Name, _ => new TcpListener(IPAddress.Loopback, 0));
        foreach (var probe in probes.Values) probe.Start();
        var ports = probes.ToDictionary(probe => probe.Key, probe => ((IPEndPoint)probe.Value.LocalEndpoint).Port);
        foreach (var probe in probes.Values) probe.Dispose();
        return new(ports, isSecure);
    }

    /// <summary>Where a browser on this machine finds a member's dashboard.</summary>
    public Uri UrlOf(string member) => new($"{(IsSecure ? "https" : "http")}://127.0.0.1:{Ports[member]}");

    /// <summary>Where the member listens.</summary>
    public IPEndPoint ListenOf(MemberDescription member) =>
        new(IsSecure ? IPAddress.Parse(member.Address) : IPAddress.Loopback, DashboardSettings.UsualPort);

    /// <summary>Its lines in the member's file.</summary>
    public string Conf(MemberDescription member) =>
        $"\n  dashboard {{ listen = \"{ListenOf(member)}\", url = \"{UrlOf(member.Name)}\" }}"
        + "\n  dashboard.password-file = \"dashboard.password\"";
}
