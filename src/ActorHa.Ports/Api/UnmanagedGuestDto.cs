namespace ActorHa.Ports.Api;

/// <summary>A guest that the cluster does not manage, as its host last reported it.</summary>
/// <param name="Driver">The guest's hypervisor.</param>
/// <param name="Id">The guest's ID in its hypervisor: a Proxmox VM's ID, a domain's name, a QEMU process's name.</param>
/// <param name="Name">The guest's name for people. It is whatever text its owner gave it.</param>
/// <param name="Running">Whether the guest has a process.</param>
public sealed record UnmanagedGuestDto(string Driver, string Id, string Name, bool Running)
{
    /// <summary>The guest is meant to stay unmanaged.</summary>
    public bool Ignored { get; init; }
}

/// <summary>Names the guests that are neither managed nor ignored, the same way everywhere.</summary>
public static class UnprotectedGuests
{
    /// <summary>The advice that is shown with unmanaged guests.</summary>
    public const string Advice = "actorha vm add NAME protects one, actorha vm ignore NAME accepts it";

    private const int MaxNamed = 10;

    /// <summary>Lists these guests for all hosts, as in "web (105) on pve1".</summary>
    public static IReadOnlyList<string> Of(IEnumerable<MemberDto> members) =>
    [
        .. from member in members
           from guest in member.Unmanaged ?? []
           where !guest.Ignored
           select $"{NameOf(guest.Name, guest.Id)} on {member.Name}",
    ];

    /// <summary>"web", or "web (105)".</summary>
    public static string NameOf(string name, string id) => name == id || name.Length == 0 ? id : $"{name} ({id})";

    /// <summary>The first of these names, and how many more there are.</summary>
    public static string List(IReadOnlyList<string> names) =>
        string.Join(", ", names.Take(MaxNamed)) + (names.Count > MaxNamed ? $" and {names.Count - MaxNamed} more" : "");
}
