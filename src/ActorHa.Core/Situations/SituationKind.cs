using System.Text.Json;

namespace ActorHa.Core;

/// <summary>The causes that a headline can name. Where several hold, the first one is shown (docs/monitoring.md has the table).</summary>
public enum SituationKind
{
    /// <summary>The cluster has gone on without this machine.</summary>
    Excluded,

    /// <summary>No majority accepts this member's writes.</summary>
    NoMajority,

    /// <summary>A host has booted, and waits for the others before it starts guests.</summary>
    BootWait,

    /// <summary>A host has stopped responding or is being fenced, and is not proven off.</summary>
    HostLost,

    /// <summary>The cluster was recovered without members that are not replaced yet.</summary>
    Recovered,

    /// <summary>A host is proven off, or away for planned work.</summary>
    HostOff,

    /// <summary>Proxmox VE has no quorum on a running host.</summary>
    NoProxmoxQuorum,

    /// <summary>Guests stay down for a cause of their own.</summary>
    GuestsDown,
}

/// <summary>The names of <see cref="SituationKind"/>s in the API.</summary>
public static class SituationKinds
{
    /// <summary>The name, which never changes.</summary>
    public static string Name(this SituationKind kind) => JsonNamingPolicy.KebabCaseLower.ConvertName(kind.ToString());

    /// <summary>The kind with this name; null for a name of another version.</summary>
    public static SituationKind? Named(string? name) =>
        Enum.GetValues<SituationKind>().Cast<SituationKind?>().FirstOrDefault(kind => kind!.Value.Name() == name);
}
