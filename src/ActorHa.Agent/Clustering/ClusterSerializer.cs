using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Runtime.Serialization;
using System.Text.Json;
using ActorHa.Ports.Api;
using Akka.Actor;
using Akka.Serialization;

namespace ActorHa.Agent.Clustering;

/// <summary>
/// The tenants' messages as JSON, each named by its manifest. What another version says and this one does not know is dropped by Akka with
/// a warning; the connection stays.
/// </summary>
public sealed class ClusterSerializer : SerializerWithStringManifest
{
    /// <summary>Goes over the wire with each message, and never changes.</summary>
    public const int Number = 7411;

    private readonly FrozenDictionary<string, Type> _types;
    private readonly FrozenDictionary<Type, string> _manifests;

    /// <summary>For these kinds.</summary>
    public ClusterSerializer(ExtendedActorSystem system, IReadOnlyCollection<ClusterMessageType> kinds)
        : base(system)
    {
        _types = kinds.ToFrozenDictionary(k => k.Manifest, k => k.Type);
        _manifests = kinds.ToFrozenDictionary(k => k.Type, k => k.Manifest);
    }

    /// <inheritdoc/>
    public override int Identifier => Number;

    /// <summary>Brings the kinds to a system.</summary>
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
