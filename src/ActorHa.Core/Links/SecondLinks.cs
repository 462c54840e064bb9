namespace ActorHa.Core;

/// <summary>The further links that join a host to a majority, and so carry it through a restart of the switch.</summary>
internal static class SecondLinks
{
    /// <summary>Those that are configured.</summary>
    public static IEnumerable<string> Of(ClusterConfig config, MemberName host) =>
        from link in config.Links
        where link.Value.Addresses.ContainsKey(host) && IsMajority(config, link.Value.Addresses.Count)
        select link.Key;

    /// <summary>Whether this host has such links, and none would join it to a majority without these paths.</summary>
    public static bool AreLostWithout(ClusterConfig config, View v, Func<LinkPath, bool> isLost)
    {
        List<string> links = [.. Of(config, v.Self)];
        return links.Count > 0 && !links.Exists(Works);

        bool Works(string link) => IsMajority(config, 1 + v.Links.Paths.Count(path => path.Link == link && !isLost(path)));
    }

    private static bool IsMajority(ClusterConfig config, int members) => members * 2 > config.Hosts.Count + config.Witnesses.Count;
}
