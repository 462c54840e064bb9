using System.Text.Json.Serialization;

namespace ActorHa.Ports.Api;

/// <summary>Asks a host to do something with the guest of <c>actorha selftest</c>. No request can name another guest.</summary>
/// <param name="Host">The host that is asked.</param>
/// <param name="Action">The requested action.</param>
/// <param name="Storage">A storage of Proxmox VE, a storage pool of libvirt, or a directory.</param>
/// <param name="Operator">The operator who runs the test.</param>
public sealed record SelfTestRequest(string Host, SelfTestAction Action, string Storage, string Operator)
{
    /// <summary>The test guest's name.</summary>
    public const string Guest = "actorha-selftest";

    /// <summary>One read covers more sectors than this.</summary>
    public const int MinSectorsPerRead = 256;

    /// <summary>For <see cref="SelfTestAction.Read"/>: the first sector.</summary>
    public int From { get; init; }

    /// <summary>For <see cref="SelfTestAction.Read"/>: the kept copy to read; null for the guest's disk.</summary>
    public string? KeptCopy { get; init; }

    /// <summary>For <see cref="SelfTestAction.Fence"/>: the host to power off.</summary>
    public string? Target { get; init; }

    /// <summary>For <see cref="SelfTestAction.Fence"/>: the fence level to drill, from 0. Null only powers the host off.</summary>
    public int? Level { get; init; }

    /// <summary>Between agents: how far the sender has read the journal. The host reads as far before it answers.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? JournalPosition { get; init; }
}

/// <summary>The actions that a host performs for the self-test.</summary>
[JsonConverter(typeof(WordConverter<SelfTestAction>))]
public enum SelfTestAction
{
    /// <summary>Name the host's model, firmware and versions, and judge the storage.</summary>
    [JsonStringEnumMemberName("describe")]
    Describe,

    /// <summary>Create the guest, and add it to the configuration, stopped.</summary>
    [JsonStringEnumMemberName("create")]
    Create,

    /// <summary>Read some of the guest's records from the storage.</summary>
    [JsonStringEnumMemberName("read")]
    Read,

    /// <summary>Kill the guest's process.</summary>
    [JsonStringEnumMemberName("kill")]
    Kill,

    /// <summary>Power another host off, unless it has any guest but the test guest.</summary>
    [JsonStringEnumMemberName("fence")]
    Fence,

    /// <summary>Remove the stopped guest from the configuration.</summary>
    [JsonStringEnumMemberName("remove")]
    Remove,

    /// <summary>Delete what this host has of the removed guest.</summary>
    [JsonStringEnumMemberName("delete")]
    Delete,
}

/// <summary>A host's answer to a <see cref="SelfTestRequest"/>.</summary>
public sealed record SelfTestAnswerDto
{
    /// <summary>The records that were read, by rising sector. The next request continues after the last one.</summary>
    public IReadOnlyList<TestRecordDto> Records { get; init; } = [];

    /// <summary>Models and versions, without names, addresses or serial numbers.</summary>
    public IReadOnlyList<string> Description { get; init; } = [];

    /// <summary>Why the storage cannot be tested; null if nothing is known against it.</summary>
    public string? Obstacle { get; init; }

    /// <summary>The storage is local ZFS, so the guest gets replication jobs.</summary>
    public bool IsReplicated { get; init; }
}

/// <summary>One write of the test guest.</summary>
/// <param name="Sector">Where the record is on the disk.</param>
/// <param name="Boot">A random number that the guest chooses when it boots.</param>
/// <param name="Number">Counts the writes of that boot, from 1.</param>
public sealed record TestRecordDto(int Sector, long Boot, long Number);
