using System.Text;
using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// A member's keys, and its part in rotations. A signature is a hash of the key and the content, which is the same in every run. Neither
/// TLS nor the restarts of etcd are simulated.
/// </summary>
public sealed class SimSecrets(WorldModel world, SimMember member) : IJournalKeys
{
    private const string First = "first key";

    private List<string> Accepted => field ??= [world.HostsSign ? First : ""];

    /// <inheritdoc/>
    public bool AreRequired => !Accepted.Contains("");

    /// <inheritdoc/>
    public string? Own => member.IsHost && AreRequired ? Accepted[0] : null;

    /// <inheritdoc/>
    public bool Trusts(string key) => Accepted.Contains(key);

    /// <inheritdoc/>
    public bool CanSign(string key) => member.IsHost && Trusts(key);

    /// <inheritdoc/>
    public string Sign(string key, ReadOnlySpan<byte> content) => JournalCodec.Hash([.. Encoding.UTF8.GetBytes(key), .. content]);

    /// <inheritdoc/>
    public bool Verifies(string key, ReadOnlySpan<byte> content, string signature) => Sign(key, content) == signature;

    /// <summary>A replacement gets the keys of the host that has invited it.</summary>
    internal void CopyFrom(SimSecrets inviter)
    {
        Accepted.Clear();
        Accepted.AddRange(inviter.Accepted);
    }

    /// <summary>The command with which the agent would record its next step; null = none is due.</summary>
    internal TrustCommand? Step()
    {
        if (member.Mind is not { View.Quorate: true, ReadOnly: null, State.Trust: { } trust }) return null;
        if (trust.Changes.FirstOrDefault(one => one.Waiting.Contains(member.Name)) is { } change) return new ConfirmSecret(change.Index);
        if (trust is { Requested: > 0, Rotation: null } && member.IsHost) return new BeginRotation($"key {trust.Requested}");
        if (trust.Rotation is not { } rotation || rotation.Waiting[0] != member.Name) return null;
        if (!Trusts(rotation.Key))
        {
            if (world.Member(rotation.Host).Mind is null) return null;
            Accepted.Add(rotation.Key);
        }
        if (rotation.Step == RotationStep.Drop) Accepted.RemoveAll(key => key != rotation.Key);
        return new FinishRotationStep(rotation.Key, rotation.Step);
    }
}
