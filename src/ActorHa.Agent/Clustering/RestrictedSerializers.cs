using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Dispatch.SysMsg;
using Akka.Remote.Serialization;
using Akka.Serialization;

namespace ActorHa.Agent.Clustering;

/// <summary>
/// Akka lets any peer name types for the receiver to create: in JSON, in exceptions, and as actors to deploy. That would let a witness run
/// code on a host. These serializers take the place of those that do so.
/// </summary>
internal static class RestrictedSerializers
{
    public static IEnumerable<SerializerDetails> Of(ExtendedActorSystem system) =>
    [
        SerializerDetails.Create("json", new Refusing(system, 1), []),
        SerializerDetails.Create("proto", new Refusing(system, 2), []),
        SerializerDetails.Create("daemon-create", new Refusing(system, 3), []),
        SerializerDetails.Create("akka-misc", new Miscellaneous(system, new(system)), []),
        SerializerDetails.Create("akka-system-msg", new Watching(system, new(system)), []),
    ];

    private static SerializationException Refusal(object? kind) => new($"members do not exchange messages of this kind: {kind}");

    private sealed class Refusing(ExtendedActorSystem actors, int identifier) : SerializerWithStringManifest(actors)
    {
        public override int Identifier => identifier;

        public override string Manifest(object o) => "";

        public override byte[] ToBinary(object obj) => throw Refusal(obj.GetType());

        public override object FromBinary(byte[] bytes, string manifest) => throw Refusal(identifier);
    }

    /// <summary>Accepts only the messages that identify an actor, and the heartbeats of Akka's remote watcher.</summary>
    private sealed class Miscellaneous(ExtendedActorSystem actors, MiscMessageSerializer inner) : SerializerWithStringManifest(actors)
    {
        public override int Identifier => 16;

        public override string Manifest(object o) => inner.Manifest(o);

        public override byte[] ToBinary(object obj) => inner.ToBinary(obj);

        public override object FromBinary(byte[] bytes, string manifest) =>
            manifest is "ID" or "AID" or "AR" or "RWHB" or "RWHR" ? inner.FromBinary(bytes, manifest) : throw Refusal(manifest);
    }

    /// <summary>Accepts only the messages of Akka's death watch.</summary>
    private sealed class Watching(ExtendedActorSystem actors, SystemMessageSerializer inner) : Serializer(actors)
    {
        public override int Identifier => 22;

        public override bool IncludeManifest => inner.IncludeManifest;

        public override byte[] ToBinary(object obj) => inner.ToBinary(obj);

        public override object FromBinary(byte[] bytes, Type type) =>
            type == typeof(Watch) || type == typeof(Unwatch) || type == typeof(DeathWatchNotification)
                ? inner.FromBinary(bytes, type)
                : throw Refusal(type);
    }
}
