using ActorHa.Core;
using Akka.Actor;
using Akka.Cluster;

namespace ActorHa.Agent.Clustering;

/// <summary>
/// Something that lives in the site system: a service of this member for the others, or a cluster singleton. Its module adds it to
/// <c>AgentContext.ClusterServices</c>; its actors are created again each time the system starts.
/// <para>
/// The system may end at any time, and all its actors with it: what must outlast that (a queue, an outbox) is kept by the tenant itself,
/// outside. What must happen once only is an entry in the journal; a singleton only saves work, and for a while there may be two of it.
/// </para>
/// <code>
/// public void MoveIn(ClusterContext room)
/// {
///     var one = ClusterSingletonManagerSettings.Create(room.Actors);
///     room.Actors.ActorOf(ClusterSingletonManager.Props(Props.Create(() =&gt; new Notifier(queue)), one), "notices");
/// }
/// </code>
/// </summary>
public interface IClusterService
{
    /// <summary>What it says to its like on other members. Messages that no tenant names are refused where they are sent.</summary>
    IEnumerable<ClusterMessageType> Messages { get; }

    /// <summary>
    /// Starts its actors. Called once in each life, before this member is let into the cluster, on no actor's thread; what it throws ends
    /// this life.
    /// </summary>
    void MoveIn(ClusterContext room);
}

/// <summary>
/// A kind of message between members. Its manifest goes over the wire and never changes its meaning: another form is another one
/// (<c>status/2</c>), and is sent only when every member reads it. Fields are JSON's: a new one is optional, an unknown one is ignored.
/// </summary>
/// <param name="Manifest">As <c>status/1</c>.</param>
/// <param name="Type">The record; it holds data only, no references to actors.</param>
public sealed record ClusterMessageType(string Manifest, Type Type)
{
    /// <summary>Names a kind.</summary>
    public static ClusterMessageType Of<T>(string manifest) where T : class => new(manifest, typeof(T));
}

/// <summary>One life of the site system, as its tenants see it.</summary>
/// <param name="Actors">Akka's face of it.</param>
/// <param name="Cluster">The cluster of all members. Roles: <c>host</c> or <c>witness</c>.</param>
/// <param name="Self">This member.</param>
/// <param name="AddressOf">Where a member's system is found, whether it is there or not; null = no such member.</param>
public sealed record ClusterContext(ActorSystem Actors, Cluster Cluster, MemberName Self, Func<MemberName, Address?> AddressOf)
{
    /// <summary>An actor that another member's tenant has started under this name.</summary>
    public ActorSelection? Find(MemberName member, string actor) =>
        AddressOf(member) is { } at ? Actors.ActorSelection(new RootActorPath(at) / "user" / actor) : null;
}
