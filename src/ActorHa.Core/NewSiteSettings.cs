namespace ActorHa.Core;

/// <summary>
/// The settings in which a new site differs from the built-in defaults. <c>actorha init</c> and the imports write them, and the simulator
/// and the benchmarks use them. The defaults themselves cannot change, because existing files and journals rely on them.
/// </summary>
public static class NewSiteSettings
{
    /// <summary>Outlasts a link that negotiates again, and a host that stalls under load.</summary>
    public static readonly TimeSpan SuspectAfter = TimeSpan.FromSeconds(10);

    /// <summary>A host that ActorHa has powered off comes back without a person.</summary>
    public const PowerOnPolicy PowerOnAfterFence = PowerOnPolicy.Restore;

    /// <summary>A configuration with these settings.</summary>
    public static ClusterConfig ApplyTo(ClusterConfig config) => config with
    {
        Timers = config.Timers with { SuspectAfter = SuspectAfter },
        Policies = config.Policies with { PowerOnAfterFence = PowerOnAfterFence },
    };
}
