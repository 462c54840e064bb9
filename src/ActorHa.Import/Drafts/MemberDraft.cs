using System.Net;

namespace ActorHa.Import;

/// <summary>Who is a member, and where its heartbeats and its etcd are reached.</summary>
/// <param name="Name">Its name here.</param>
/// <param name="Address">Null = no source says it.</param>
/// <param name="IsWitness">It runs no virtual machines.</param>
internal sealed record MemberDraft(string Name, IPAddress? Address, bool IsWitness = false)
{
    private const int Heartbeat = 7411;
    private const int Journal = 2379;

    /// <summary>Where its heartbeats are heard.</summary>
    public string Listen => At(Heartbeat);

    /// <summary>Its etcd.</summary>
    public string Etcd => $"https://{At(Journal)}";

    /// <summary>
    /// Stands for its address: the same word in each place, so that one replacement fills in all; and no word is a part of another one.
    /// </summary>
    public string AddressToFillIn => Name.StartsWith(DraftPrinter.FillIn, StringComparison.Ordinal)
        ? Name.Replace("HOST", "ADDRESS", StringComparison.Ordinal)
        : $"{DraftPrinter.FillIn}_{Name.Replace('-', '_').ToUpperInvariant()}_ADDRESS";

    /// <summary>An address as it is written here; null for a name, and for numbers that are read in two ways, as 010.0.0.1.</summary>
    public static IPAddress? AddressIn(string? text)
    {
        if (!IPAddress.TryParse(text, out var address)) return null;
        return text.Contains(':') || address.ToString() == text ? address : null;
    }

    private string At(int port) => Address is null ? $"{AddressToFillIn}:{port}" : new IPEndPoint(Address, port).ToString();
}
