using System.Security.Cryptography;

namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary>The members <c>uid</c> and <c>rtime</c> of a guest's <c>meta</c> (pve-guest-common 6.0.16, <c>GuestIdentity</c>).</summary>
internal static class GuestIdentity
{
    /// <summary>The <c>uid</c> in a configuration's lines; null = none.</summary>
    internal static string? UidIn(IEnumerable<string> lines) =>
        In(lines).Find(member => member.StartsWith("uid=", StringComparison.Ordinal))?["uid=".Length..];

    /// <summary>Both members in a configuration's lines; empty if it has no identity.</summary>
    internal static List<string> In(IEnumerable<string> lines)
    {
        var current = lines.TakeWhile(line => !line.StartsWith('['));
        var meta = current.LastOrDefault(line => line.StartsWith("meta: ", StringComparison.Ordinal));
        return [.. (meta ?? "meta: ")["meta: ".Length..].Split(',').Where(IsMember)];
    }

    /// <summary><c>new_identity</c>.</summary>
    internal static List<string> New(string? uid) =>
    [
        $"rtime={DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()}",
        $"uid={uid ?? RandomNumberGenerator.GetString("abcdefghijklmnopqrstuvwxyz234567", 20)}",
    ];

    /// <summary><c>merge_identity</c>: the other members stay.</summary>
    internal static string Merge(string? meta, List<string> identity) =>
        string.Join(',', (meta?.Split(',') ?? []).Where(member => !IsMember(member)).Concat(identity));

    private static bool IsMember(string member) => member.Split('=')[0] is "uid" or "rtime";
}
