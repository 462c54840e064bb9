using System.Net;
using ActorHa.Configuration.Proxmox;

namespace ActorHa.Import;

/// <summary>Turns corosync's links into <c>cluster.links</c>, for the import and for <c>init</c>.</summary>
internal static class CorosyncLinks
{
    public const string Comment = "Corosync's other links. A host that is heard on any link is not powered off.";

    public const string Advice = "corosync's other links are used too; if the guests are on one of them, set policies.guest-link";

    /// <summary>Corosync's own limit.</summary>
    private const int MaxLinks = 8;

    /// <summary>A line of the cluster section for each link, with the members that do not have it as their main one.</summary>
    /// <param name="nodes">Corosync's nodes.</param>
    /// <param name="members">The members, with their main addresses.</param>
    /// <param name="addressOf">The address that a link's text stands for; null = not known.</param>
    public static IEnumerable<string> Further(
        IReadOnlyList<CorosyncMember> nodes, IReadOnlyList<(string Name, IPAddress Main)> members, Func<string, IPAddress?> addressOf)
    {
        for (var number = 0; number < MaxLinks; number++)
        {
            List<string> entries = [];
            foreach (var (name, main) in members)
            {
                var written = nodes.FirstOrDefault(node => node.Name.Equals(name, StringComparison.OrdinalIgnoreCase))?.Links;
                var address = written?.ElementAtOrDefault(number) is { } text ? addressOf(text) : null;
                if (address?.AddressFamily == main.AddressFamily && !address.Equals(main)) entries.Add($"{name} = \"{address}\"");
            }

            if (entries.Count > 1) yield return $"links.link{number} {{ {string.Join(", ", entries)} }}";
        }
    }
}
