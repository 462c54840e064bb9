using Akka.Actor;
using Akka.Cluster;

namespace ActorHa.Agent.Clustering;

/// <summary>
/// Takes the place of Akka's own strategies, which conclude from silence that a member is gone: the default one after 20 s. Here
/// <see cref="DowningPolicy"/> says who is gone.
/// </summary>
public sealed class NoSilentDowning : IDowningProvider
{
    /// <summary>Akka calls this constructor by reflection.</summary>
    public NoSilentDowning(ActorSystem system, Cluster cluster)
    {
        // This provider downs no member, so it needs neither argument.
    }

    /// <summary>Zero, because <see cref="DowningPolicy"/> has already decided that the member is gone.</summary>
    public TimeSpan DownRemovalMargin => TimeSpan.Zero;

    /// <summary>Null, because this provider has no actor.</summary>
    public Props DowningActorProps => null!;
}
