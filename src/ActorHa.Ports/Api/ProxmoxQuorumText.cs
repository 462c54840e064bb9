namespace ActorHa.Ports.Api;

/// <summary>The states of Proxmox VE's own quorum on a host, and their sentences for all views.</summary>
public static class ProxmoxQuorumText
{
    /// <summary>Proxmox VE has quorum.</summary>
    public const string Yes = "yes";

    /// <summary>It has none, so it starts no guest and refuses changes.</summary>
    public const string No = "no";

    /// <summary>It has quorum only because the QDevice's vote is lowered.</summary>
    public const string Lowered = "lowered";

    /// <summary>The state on each host that reports one, as in "yes on pve1, NO on pve2"; null if none does.</summary>
    public static string? Summary(IEnumerable<MemberDto> members)
    {
        var states = members.Where(member => member.ProxmoxQuorum is not null).GroupBy(member => member.ProxmoxQuorum!, m => m.Name);
        var parts = states.Select(hosts => $"{Word(hosts.Key)} on {string.Join(" and ", hosts)}").ToList();
        return parts.Count > 0 ? string.Join(", ", parts) : null;
    }

    /// <summary>What to check before another host is switched on; null unless a vote is lowered.</summary>
    public static string? Precaution(IEnumerable<MemberDto> members, string host) =>
        members.FirstOrDefault(member => member.ProxmoxQuorum == Lowered && member.Name != host) is { } survivor
            ? $"{survivor.Name} has Proxmox VE's quorum only without the QDevice. Check the network between the hosts before {host} boots: "
                + "if it reaches only the QDevice, both have a quorum and can change /etc/pve."
            : null;

    private static string Word(string state) => state switch
    {
        No => "NO",
        Lowered => "only without the QDevice",
        _ => state,
    };
}
