using System.Net;
using ActorHa.Import;
using ActorHa.Setup;

namespace ActorHa.Cli.Setup;

/// <summary>Whether two new hosts have a cable between them. It is asked only if this host has an address that could be on one.</summary>
internal static class InitCableQuestion
{
    public const string Comment = "A cable between the hosts. A host that is heard on any link is not powered off.";

    private const string None = "none";

    /// <summary>The line for <c>cluster.links</c>; null if there is no such cable.</summary>
    /// <param name="hosts">The hosts.</param>
    /// <param name="members">The hosts and the witness.</param>
    /// <param name="answers">Asks the person.</param>
    public static string? Ask(IReadOnlyList<MemberAddress> hosts, IReadOnlyList<MemberAddress> members, InitAnswers answers)
    {
        if (!answers.Asks || hosts.Count != 2) return null;
        var network = answers.Network;
        if (hosts.FirstOrDefault(host => network.IsOwn(host.Address)) is not { } self) return null;
        var further = network.FurtherNetworks(self.Address);
        if (further.Count == 0) return null;

        var other = hosts.First(host => host != self);
        var question = $"Address of {other.Name} on a direct cable between the hosts, or {None}";
        var answer = answers.Get(null, "cluster.links.direct", question, None, WhyNot);
        if (MemberDraft.AddressIn(answer) is not { } theirs) return null;

        var ours = further.First(each => each.Network.Contains(theirs)).Own;
        var entries = hosts.Select(host => $"{host.Name} = \"{(host == self ? ours : theirs)}\"");
        return $"cluster.links.direct {{ {string.Join(", ", entries)} }}";

        string? WhyNot(string text)
        {
            if (text.Equals(None, StringComparison.OrdinalIgnoreCase)) return null;
            if (MemberDraft.AddressIn(text) is { } address && CanBeTheirs(address)) return null;
            return $"the other host's address in {string.Join(" or ", further.Select(each => each.Network).Distinct())}, or {None}";
        }

        bool CanBeTheirs(IPAddress address) =>
            further.Any(each => each.Network.Contains(address))
            && !network.IsOwn(address)
            && !members.Any(member => member.Address.Equals(address));
    }
}
