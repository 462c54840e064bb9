namespace ActorHa.Site.Tests;

/// <summary>What an event may cost.</summary>
/// <param name="Restarts">The guests that may restart, each as often as it is named.</param>
/// <param name="IsSudden">Their host has neither sent its last writes nor come back, so a replica may lose what its bound allows.</param>
internal sealed record EventPrice(IReadOnlyList<string> Restarts, bool IsSudden = false)
{
    public static readonly EventPrice Nothing = new([]);

    /// <summary>How often a guest may restart. Each move restarts the container, so it may as often as all VMs together.</summary>
    public int RestartsOf(string guest) => guest == ZfsContainer.Name ? Restarts.Count : Restarts.Count(each => each == guest);
}
