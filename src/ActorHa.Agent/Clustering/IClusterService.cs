using ActorHa.Core;
using Akka.Actor;
using Akka.Cluster;

namespace ActorHa.Agent.Clustering;

/// <summary>
/// A service that runs in the management cluster, on each member or as a singleton. Its module adds it to
/// <c>AgentContext.ClusterServices</c>, and its actors are created again in each session.
/// <para>
/// A session may end at any time, so lasting state such as an outbox must be kept outside the actors. A singleton only saves work, and
/// two may run for a while. Anything that must happen only once needs a journal entry.
/// </para>
/// <code>
/// var settings = ClusterSingletonManagerSettings.Create(context.Actors);
/// context.Actors.ActorOf(ClusterSingletonManager.Props(Props.Create(() =&gt; new Notifier(queue)), settings), "notices");
/// </code>
/// </summary>
public interface IClusterService
{
    /// <summary>The message types that the service exchanges with other members. An undeclared type cannot be sent.</summary>
    IEnumerable<ClusterMessageType> Messages { get; }

    /// <summary>
    /// Starts the service's actors. It is called once in each session, before the join and outside any actor. An exception ends the
    /// session.
    /// </summary>
    void StartActors(ClusterContext context);
}

/// <summary>
/// A type of message between members. Its manifest never changes its meaning: an incompatible form gets a new one (<c>status/2</c>), and
/// is sent only when every member can read it. New JSON fields are optional, and unknown ones are ignored.
/// </summary>
/// <param name="Manifest">The name on the wire, such as <c>status/1</c>.</param>
/// <param name="Type">The record; it holds data only, no references to actors.</param>
public sealed record ClusterMessageType(string Manifest, Type Type)
{
    /// <summary>Declares a message type.</summary>
    public static ClusterMessageType Of<T>(string manifest) where T : class => new(manifest, typeof(T));
}

/// <summary>Gives a cluster service access to the current session.</summary>
/// <param name="Actors">The session's actor system.</param>
/// <param name="Cluster">The cluster of all members. Roles: <c>host</c> or <c>witness</c>.</param>
/// <param name="Self">This member.</param>
/// <param name="AddressOf">Returns a member's Akka address, even if it is down; null = no such member.</param>
public sealed record ClusterContext(ActorSystem Actors, Cluster Cluster, MemberName Self, Func<MemberName, Address?> AddressOf)
{
    /// <summary>Selects a top-level actor on another member.</summary>
    public ActorSelection? Find(MemberName member, string actor) =>
        AddressOf(member) is { } at ? Actors.ActorSelection(new RootActorPath(at) / "user" / actor) : null;
}
