namespace ActorHa.World;

/// <summary>
/// How often the shells look. Stories are told with steady ticks, so that a change of the shell's own rhythm does not rewrite
/// them; the simulation keeps the agent's.
/// </summary>
/// <param name="Beat">Between two heartbeats.</param>
/// <param name="Watch">Between two looks of a watcher, which hears every sighting; null = when its logic asks for it, like NodeWatcherActor, and it hears what is news, as HeartbeatRouter tells it.</param>
/// <param name="Mind">Between two ticks of the mind; null = when its logic asks for it, like QuorumActor.</param>
/// <param name="Look">Between two searches for VM processes, like HostWatcherActor.</param>
/// <param name="SearchTakes">Longest time of such a search.</param>
public sealed record Cadence(TimeSpan Beat, TimeSpan? Watch, TimeSpan? Mind, TimeSpan Look, TimeSpan SearchTakes)
{
    /// <summary>For stories.</summary>
    public static readonly Cadence Steady = new(Ms(100), Ms(50), Ms(100), Ms(3000), TimeSpan.Zero);

    /// <summary>The agent's own.</summary>
    public static readonly Cadence Agent = new(Ms(100), null, null, Ms(5000), Ms(40));

    private static TimeSpan Ms(int ms) => TimeSpan.FromMilliseconds(ms);
}

/// <summary>Steps of the protocol, before and after which faults are tried.</summary>
public enum StepKind
{
    /// <summary>An append.</summary>
    Append,

    /// <summary>A SET to the chassis.</summary>
    Set,

    /// <summary>A reading of the chassis.</summary>
    Reading,

    /// <summary>A start of a VM process.</summary>
    Start,

    /// <summary>A stop of a VM process: what a release rests on.</summary>
    Stop,

    /// <summary>A step that the agent executes for a live migration.</summary>
    Migrate,

    /// <summary>A step that a hypervisor takes by itself, in a task or a migration.</summary>
    Task,
}
