using System.Text.Json.Serialization;

namespace ActorHa.Ports.Api;

/// <summary>Every guest of the cluster, managed or not.</summary>
public sealed record GuestListDto(IReadOnlyList<ListedGuestDto> Guests)
{
    /// <summary>VMs that were given back and that their hypervisor does not have yet, each with the host that is to define it.</summary>
    public IReadOnlyDictionary<string, string> BeingGivenBack { get; init; } = new Dictionary<string, string>();
}

/// <summary>A guest, and whether it would be back after its host's death.</summary>
/// <param name="Name">The guest's name in the cluster if it is managed; else its hypervisor's, which may be any text.</param>
/// <param name="Driver">The guest's hypervisor.</param>
/// <param name="Id">The guest's ID in its hypervisor.</param>
/// <param name="Key">The guest's unique key, as used in <c>cluster.ignored</c>.</param>
/// <param name="Host">Where the guest is; null = nowhere.</param>
/// <param name="Running">Whether the guest has a process.</param>
/// <param name="Managed">Whether the configuration names the guest.</param>
/// <param name="Protection">Whether the guest would fail over.</param>
/// <param name="Reason">Why the guest would not fail over, and the fix; may be empty.</param>
public sealed record ListedGuestDto(
    string Name, string Driver, string Id, string Key, string? Host, bool Running, bool Managed, GuestProtection Protection, string Reason)
{
    /// <summary>The <see cref="VmDto.StateName"/> of a managed guest. "lost" means that it may still be running.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? State { get; init; }

    /// <summary>The command or change that removes the <see cref="Reason"/>. Left out of the JSON where there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Fix { get; init; }

    /// <summary>The guest's name in Proxmox VE, if that is another, as after a rename. Left out of the JSON otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Alias { get; init; }

    /// <summary>The name and the alias, as every list shows them.</summary>
    [JsonIgnore]
    public string Names => Alias is null ? Name : $"{Name} ({Alias})";

    /// <summary>
    /// The protection in a word. The JSON also says "unprotected" of an unmanaged guest, and "ignored" of one that is not to fail over.
    /// </summary>
    [JsonIgnore]
    public string ProtectionName => this switch
    {
        { Protection: GuestProtection.Protected } => "protected",
        { Managed: true } => "unprotected",
        { Protection: GuestProtection.Ignored } => "ignored",
        _ => "unmanaged",
    };

    /// <summary>The reason with its fix.</summary>
    [JsonIgnore]
    public string Explanation => Fix is null ? Reason : $"{Reason} (fix: {Fix})";
}

/// <summary>Whether a guest would be back after its host's death.</summary>
[JsonConverter(typeof(WordConverter<GuestProtection>))]
public enum GuestProtection
{
    /// <summary>The guest would stay down.</summary>
    [JsonStringEnumMemberName("unprotected")]
    Unprotected,

    /// <summary>The guest would fail over, or it is managed and stopped.</summary>
    [JsonStringEnumMemberName("protected")]
    Protected,

    /// <summary>The guest is deliberately unprotected.</summary>
    [JsonStringEnumMemberName("ignored")]
    Ignored,
}

/// <summary>The files in which a hypervisor describes an unmanaged guest.</summary>
/// <param name="Files">By their paths below the hypervisor's folder.</param>
/// <param name="Obstacle">Why the guest cannot be added now; null = nothing is known against it.</param>
public sealed record GuestFilesDto(IReadOnlyDictionary<string, string> Files, string? Obstacle)
{
    /// <summary>The signature of the host that read the files, if the cluster's hosts sign their messages.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Signature { get; init; }

    /// <summary>The problems that the hosts have found against a failover of the guest's disks; null = nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Warnings { get; init; }
}

/// <summary>Pauses a VM's health checks, or resumes them.</summary>
/// <param name="Vm">The VM's name.</param>
/// <param name="ForSeconds">For how long; null = they are resumed.</param>
/// <param name="Operator">The operator who gives the command.</param>
public sealed record PauseChecksCommand(string Vm, long? ForSeconds, string Operator);
