using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Runtime.Serialization;
using System.Text.Json;
using ActorHa.Ports.Api;
using Akka.Actor;
using Akka.Serialization;

namespace ActorHa.Agent.Clustering;

/// <summary>
/// Serializes the messages of cluster services as JSON, each named by its manifest. Akka drops an unknown message from another version
/// with a warning, and keeps the connection.
/// </summary>
public sealed class ClusterSerializer : SerializerWithStringManifest
{
    /// <summary>The serializer's ID. It is sent with each message, and must never change.</summary>
    public const int Number = 7411;

    private readonly FrozenDictionary<string, Type> _types;
    private readonly FrozenDictionary<Type, string> _manifests;

    /// <summary>Creates a serializer for these message types.</summary>
    public ClusterSerializer(ExtendedActorSystem system, IReadOnlyCollection<ClusterMessageType> kinds)
        : base(system)
    {
        _types = kinds.ToFrozenDictionary(k => k.Manifest, k => k.Type);
        _manifests = kinds.ToFrozenDictionary(k => k.Type, k => k.Manifest);
    }

    /// <inheritdoc/>
    public override int Identifier => Number;

    /// <summary>The setup that registers these message types with an actor system.</summary>
    public static SerializationSetup SetupOf(IReadOnlyCollection<ClusterMessageType> kinds) => SerializationSetup.Create(system =>
    [
        SerializerDetails.Create("site", new ClusterSerializer(system, kinds), [.. kinds.Select(k => k.Type)]),
        .. RestrictedSerializers.Of(system),
    ]);

    /// <inheritdoc/>
    public override string Manifest(object o) => _manifests[o.GetType()];

    /// <inheritdoc/>
    public override byte[] ToBinary(object obj) => JsonSerializer.SerializeToUtf8Bytes(obj, obj.GetType(), ApiContract.Json);

    /// <inheritdoc/>
    public override object FromBinary(byte[] bytes, string manifest)
    {
        if (!_types.TryGetValue(manifest, out var type)) throw new SerializationException($"this version knows no message {manifest}");
        try
        {
            return JsonSerializer.Deserialize(bytes, type, ApiContract.Json) ?? throw new SerializationException($"an empty {manifest}");
        }
        catch (JsonException e)
        {
            throw new SerializationException($"{manifest}: {e.Message}", e);
        }
    }
}
