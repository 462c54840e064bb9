using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>From this entry of a new or restored journal on, the hosts sign with this key.</summary>
[Since("0.4.0")]
public sealed record SigningBegan(string Key) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s with { Trust = new() { Key = Key } };
}

/// <summary>Stands for the events of an entry that lacks a host's signature. Readers put it there; nobody writes it.</summary>
[Since("0.4.0")]
public sealed record EntryRejected : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => TrustState.Change(s, t => t with { Rejected = index });
}

/// <summary>A witness has proven a host off. That frees nothing until a host checks it, and records <see cref="HostFenced"/>.</summary>
[Since("0.4.0")]
public sealed record ProofReported(Epoch Request, MemberName Host, Proof Proof) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Host(Host).Request is { } r && r.Number == Request ? s.With(Host, h => h with { Request = r with { Reported = Proof } }) : s;
}

/// <summary>The secrets are to be replaced. Nothing waits for the revoked members any longer.</summary>
[Since("0.4.0")]
public sealed record RotationRequested(string Operator, ImmutableArray<MemberName> Revoked) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        s = TrustState.Change(s, t => t with
        {
            Requested = index,
            Revoked = t.Revoked.Union(Revoked),
            // Secrets that nobody uses yet are given up. Otherwise this rotation ends first.
            Rotation = t.Rotation is { Step: > RotationStep.Accept } r ? r with { Members = r.Members.RemoveRange(Revoked) } : null,
            Changes = t.Changes.RemoveAll(change => Revoked.Contains(change.Host)),
        });
        foreach (var member in Revoked)
        {
            if (s.Trust!.Rotation is { } r) s = new RotationStepDone(member, r.Step).Apply(s, index);
            foreach (var change in s.Trust!.Changes) s = new SecretReceived(member, change.Index).Apply(s, index);
        }
        return s;
    }
}

/// <summary>A host has made a new CA and heartbeat key for these members.</summary>
[Since("0.4.0")]
public sealed record RotationBegan(MemberName Host, string Key, ImmutableArray<MemberName> Members) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        TrustState.Change(s, t => t with { Requested = 0, Rotation = new(Host, Key, Members, RotationStep.Accept, Members, index) });
}

/// <summary>A member has done a step of the rotation. Once all hosts have the new key, that signs the journal.</summary>
[Since("0.4.0")]
public sealed record RotationStepDone(MemberName Member, RotationStep Step) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        if (s.Trust is not { Rotation: { } r } t || r.Step != Step) return s;
        r = r with { Waiting = r.Waiting.Remove(Member), Index = index };
        if (!r.Waiting.IsEmpty) return s with { Trust = t with { Rotation = r } };
        if (Step < RotationStep.Drop)
            return s with { Trust = t with { Key = r.Key, Rotation = r with { Step = Step + 1, Waiting = r.Members } } };
        if (t.Requested > 0) return s with { Trust = t with { Rotation = null } };
        // An agent that starts under a revoked name from now on is on a new machine.
        return s with { Trust = t with { Rotation = null, Rejected = 0, Revoked = [] }, Agents = s.Agents.RemoveRange(t.Revoked) };
    }
}

/// <summary>A host has a new password, which these members are to fetch.</summary>
[Since("0.4.0")]
public sealed record SecretChanged(string Name, MemberName Host, ImmutableArray<MemberName> Members) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => TrustState.Change(
        s, t => t with { Changes = t.Changes.RemoveAll(change => change.Name == Name).Add(new(Name, Host, Members, index)) });
}

/// <summary>A member has the password of the entry <paramref name="Change"/>, or does not use it.</summary>
[Since("0.4.0")]
public sealed record SecretReceived(MemberName Member, long Change) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => TrustState.Change(s, t => t with
    {
        Changes =
        [
            .. t.Changes.Select(change => change.Index == Change ? change with { Waiting = change.Waiting.Remove(Member) } : change)
                .Where(change => !change.Waiting.IsEmpty),
        ],
    });
}
