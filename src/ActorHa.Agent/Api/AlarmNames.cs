using System.Text.Json;
using ActorHa.Core;

namespace ActorHa.Agent.Api;

/// <summary>Names of alarms: those of their pages in docs/alarms.</summary>
public static class AlarmNames
{
    /// <summary>Of alarms that no rule says.</summary>
    private static readonly string[] OfTheAgent =
    [
        "mailbox-full", "late-beats", "state-not-kept", "history-not-kept", "etcd-silent", "nobody-is-told", "not-in-site", "slow-disk",
        "etcd-full", "disk-full", "disk-read-only", "large-packets", "certificate", "heartbeat-key", "guest-stands-still",
        "failover-would-fail", "other",
    ];

    /// <summary>The name of a page that a rule has named.</summary>
    public static string Of(AlarmPage page) => JsonNamingPolicy.KebabCaseLower.ConvertName(page.ToString());

    /// <summary>All pages that exist: each has a file in docs/alarms.</summary>
    public static IEnumerable<string> All => Enum.GetValues<AlarmPage>().Select(Of).Concat(OfTheAgent).Distinct();
}
