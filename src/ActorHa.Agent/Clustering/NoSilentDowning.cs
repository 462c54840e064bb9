using Akka.Actor;
using Akka.Cluster;

namespace ActorHa.Agent.Clustering;

/// <summary>
/// Takes the place of Akka's own strategies, which conclude from silence that a member is gone: the default one after 20 s. Here
/// <see cref="DowningPolicy"/> says who is gone.
/// </summary>
public sealed class NoSilentDowning : IDowningProvider
{
    /// <summary>Akka makes it by its name, and calls it so.</summary>
    public NoSilentDowning(ActorSystem system, Cluster cluster)
    {
        // It concludes nothing, so it needs neither.
    }

    /// <summary>A proof needs no margin.</summary>
    public TimeSpan DownRemovalMargin => TimeSpan.Zero;

    /// <summary>No actor.</summary>
    public Props DowningActorProps => null!;
}
