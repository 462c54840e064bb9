using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text;

namespace ActorHa.Core;

/// <summary>
/// Tracks VMs that run with an older definition. A new one applies from the next start, which may be months later and on another host.
/// </summary>
internal static class OlderDefinitions
{
    /// <summary>Cached, because the rules need it on every run, and a definition may be many kilobytes long.</summary>
    private static readonly ConditionalWeakTable<string, string> Digests = [];

    /// <summary>Whether a new configuration changes which VMs run with an older definition.</summary>
    public static bool Change(ClusterState s, ClusterConfig next) =>
        s.Vms.Any(vm => StartedWith(s, vm.Key, vm.Value) is { } old && After(old, next, vm.Key) != vm.Value.StartedWith);

    /// <summary>The VMs as they are noted under the new configuration.</summary>
    public static ImmutableSortedDictionary<VmName, VmState> Note(ClusterState s, ClusterConfig next)
    {
        var noted = s.Vms;
        foreach (var (vm, state) in s.Vms)
            if (StartedWith(s, vm, state) is { } old && After(old, next, vm) is var after && after != state.StartedWith)
                noted = noted.SetItem(vm, state with { StartedWith = after });
        return noted;
    }

    /// <summary>Digest of the definition it was started with; null where it was not started, or is gone from the configuration.</summary>
    private static string? StartedWith(ClusterState s, VmName vm, VmState state)
    {
        if (state.Start is null || !s.Config.Vms.TryGetValue(vm, out var config)) return null;
        return state.StartedWith ?? DigestOf(config);
    }

    private static string? After(string startedWith, ClusterConfig next, VmName vm) =>
        next.Vms.TryGetValue(vm, out var config) && DigestOf(config) != startedWith ? startedWith : null;

    /// <summary>Digest of a VM's definition.</summary>
    public static string DigestOf(VmConfig config) =>
        Digests.GetValue(config.Definition, static definition => JournalCodec.Hash(Encoding.UTF8.GetBytes(definition)));
}
