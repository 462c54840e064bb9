namespace ActorHa.Ports.Api;

/// <summary>One fence level of a host.</summary>
/// <param name="Name">Its number and its drivers, without names or addresses.</param>
/// <param name="IsDrilled">It has cut this host's power in a drill.</param>
public sealed record FenceLevelDto(string Name, bool IsDrilled)
{
    /// <summary>It has passed its checks, but cannot identify its host, and so is not used before its first drill.</summary>
    public bool AwaitsDrill { get; init; }
}
