using System.Text.Json.Serialization;

namespace ActorHa.Ports.Api;

/// <summary>One step of <c>actorha cluster update</c> on a host.</summary>
/// <param name="Host">The host.</param>
/// <param name="Incarnation">The boot that is meant. A later boot refuses the request.</param>
/// <param name="Action">The requested action.</param>
public sealed record UpdateRequest(string Host, long Incarnation, UpdateAction Action)
{
    /// <summary>Between agents: the hosts' signature.</summary>
    public string? Signature { get; init; }

    /// <summary>Between agents: how far the sender has read the journal. The host reads as far before it answers.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? JournalPosition { get; init; }
}

/// <summary>The actions that a host performs for an update.</summary>
[JsonConverter(typeof(WordConverter<UpdateAction>))]
public enum UpdateAction
{
    /// <summary>Only answer.</summary>
    [JsonStringEnumMemberName("show")]
    Show,

    /// <summary>Start the host's update command, unless that is running.</summary>
    [JsonStringEnumMemberName("run")]
    Run,

    /// <summary>Reboot.</summary>
    [JsonStringEnumMemberName("reboot")]
    Reboot,
}

/// <summary>A host's answer to an <see cref="UpdateRequest"/>.</summary>
/// <param name="Command">The host's <c>member.update-command</c>; empty if it has none.</param>
/// <param name="IsRunning">The command is running, or systemd does not say at the moment.</param>
/// <param name="HasSucceeded">The command's last run in this boot has ended with exit code 0.</param>
public sealed record UpdateStateDto(IReadOnlyList<string> Command, bool IsRunning, bool HasSucceeded)
{
    /// <summary>The systemd unit in which the command runs.</summary>
    public const string Unit = "actorha-update-command";

    /// <summary>Describes a backup that is running on the host; null = none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Backup { get; init; }

    /// <summary>Why the storage cannot do without the host now; null = it can.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? StorageNeed { get; init; }
}
