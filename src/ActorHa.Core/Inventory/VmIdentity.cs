namespace ActorHa.Core;

/// <summary>The guest that a managed VM is. Another one under the same name or number is left alone.</summary>
/// <param name="Value">See <see cref="HostGuest.Identity"/>.</param>
/// <param name="Definition">Digest of the definition that named it. Another definition may name another guest.</param>
public sealed record VmIdentity(string Value, string Definition)
{
    /// <summary>See <see cref="Definition"/>. The same text names another guest under another driver.</summary>
    internal static string DigestOf(VmConfig config) => $"{config.Driver} {OlderDefinitions.DigestOf(config)}";

    /// <summary>The identity that a hypervisor's driver is told; null = any guest under the VM's name or number is the VM.</summary>
    public static string? Of(ClusterState s, VmName vm)
    {
        if (s.Vm(vm).Identity is not { } identity) return null;
        var isRedefined = s.Config.Vms.TryGetValue(vm, out var config) && !identity.IsOf(config);
        return isRedefined ? null : identity.Value;
    }

    /// <summary>Builds no string, because it is asked for every VM in every round.</summary>
    private bool IsOf(VmConfig config) => Definition.StartsWith(config.Driver, StringComparison.Ordinal)
        && Definition.AsSpan(config.Driver.Length) is [' ', .. var digest] && digest.SequenceEqual(OlderDefinitions.DigestOf(config));
}

/// <summary>The VM is this guest of its hypervisor: for the first time, or again after a restore. Null = it was redefined.</summary>
[Since("0.4.0")]
public sealed record VmIdentified(VmName Vm, VmIdentity? Identity) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vms.ContainsKey(Vm) ? s.With(Vm, v => v with { Identity = Identity, Destroyed = null }) : s;
}

/// <summary>See <see cref="VmState.Destroyed"/>.</summary>
[Since("0.4.0")]
public sealed record VmDestroyed(VmName Vm, string Reason) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vms.ContainsKey(Vm) ? s.With(Vm, v => v with { Destroyed = Reason, SavedOn = null }) : s;
}
