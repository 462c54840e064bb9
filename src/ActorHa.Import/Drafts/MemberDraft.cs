using System.Net;

namespace ActorHa.Import;

/// <summary>A member of an imported cluster, with the addresses of its heartbeats and its etcd.</summary>
/// <param name="Name">The member's name in ActorHa.</param>
/// <param name="Address">Null if no source file has the address.</param>
/// <param name="IsWitness">The member runs no virtual machines.</param>
internal sealed record MemberDraft(string Name, IPAddress? Address, bool IsWitness = false)
{
    private const int Heartbeat = 7411;
    private const int Journal = 2379;

    /// <summary>The endpoint on which the member receives heartbeats.</summary>
    public string Listen => At(Heartbeat);

    /// <summary>The client URL of the member's etcd.</summary>
    public string Etcd => $"https://{At(Journal)}";

    /// <summary>
    /// The placeholder for the member's address. It is the same everywhere and is part of no other placeholder, so that one search and
    /// replace fills it in.
    /// </summary>
    public string AddressToFillIn => Name.StartsWith(ClusterDraftPrinter.FillIn, StringComparison.Ordinal)
        ? Name.Replace("HOST", "ADDRESS", StringComparison.Ordinal)
        : $"{ClusterDraftPrinter.FillIn}_{Name.Replace('-', '_').ToUpperInvariant()}_ADDRESS";

    /// <summary>Parses an IP address. Returns null for a host name, and for an ambiguous form such as 010.0.0.1.</summary>
    public static IPAddress? AddressIn(string? text)
    {
        if (!IPAddress.TryParse(text, out var address)) return null;
        return text.Contains(':') || address.ToString() == text ? address : null;
    }

    private string At(int port) => Address is null ? $"{AddressToFillIn}:{port}" : new IPEndPoint(Address, port).ToString();
}
