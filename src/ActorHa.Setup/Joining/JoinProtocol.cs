using System.Buffers.Binary;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ActorHa.Setup.Secrets;

namespace ActorHa.Setup.Joining;

/// <summary>The server speaks first, so that the client can check the CA before it sends its secret.</summary>
/// <param name="Authority">The CA's certificate, as PEM.</param>
internal sealed record JoinGreeting(string Authority);

/// <param name="Secret">The token's secret.</param>
/// <param name="Claim">Empty only asks whom the token is for. Otherwise random bytes that bind the token to this machine.</param>
/// <param name="ChecksSignatures">Always true in a request with a token, which a host of 0.8.0 can refuse otherwise.</param>
/// <param name="Wanted">In place of a token: what a member asks for, with its certificate.</param>
internal sealed record JoinRequest(byte[] Secret, byte[] Claim, bool ChecksSignatures = false, SecretRequest? Wanted = null);

/// <summary>Whom a token is for. It contains no secret.</summary>
/// <param name="Cluster">The cluster's name.</param>
/// <param name="Member">The new member.</param>
/// <param name="IsWitness">The member runs no VMs.</param>
/// <param name="Now">The server's clock.</param>
/// <param name="HasDashboard">The member is to serve the dashboard.</param>
public sealed record JoinOffer(string Cluster, MemberAddress Member, bool IsWitness, DateTimeOffset Now, bool HasDashboard = false);

/// <summary>The server's response. At most one of its fields is set.</summary>
internal sealed record JoinAnswer(
    string? Refusal = null, JoinOffer? Offer = null, MemberSetup? Setup = null, NextSecrets? Next = null, string? Text = null);

/// <summary>Messages over a stream: four bytes of length, then JSON.</summary>
internal static class JoinProtocol
{
    /// <summary>The timeout for a whole exchange.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private const int MaxBytes = 256 << 10;

    public static async Task SendAsync<T>(Stream stream, T message, JsonTypeInfo<T> type, CancellationToken cancel)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(message, type);
        byte[] frame = [0, 0, 0, 0, .. json];
        BinaryPrimitives.WriteInt32BigEndian(frame, json.Length);
        await stream.WriteAsync(frame, cancel);
    }

    public static async Task<T> ReceiveAsync<T>(Stream stream, JsonTypeInfo<T> type, CancellationToken cancel)
    {
        var header = new byte[sizeof(int)];
        await stream.ReadExactlyAsync(header, cancel);
        var length = BinaryPrimitives.ReadUInt32BigEndian(header);
        if (length > MaxBytes) throw new IOException("the message is too long");
        var json = new byte[length];
        await stream.ReadExactlyAsync(json, cancel);
        return JsonSerializer.Deserialize(json, type) ?? throw new JsonException("the message is empty");
    }
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(JoinGreeting))]
[JsonSerializable(typeof(JoinRequest))]
[JsonSerializable(typeof(JoinAnswer))]
[JsonSerializable(typeof(IssuedJoinToken))]
internal sealed partial class JoinJson : JsonSerializerContext;
