using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// What this host lacks for the VMs that failed here, usually disks on storage that comes up after the hosts. It is not recorded, because
/// it is checked every few seconds for hours and would fill the journal.
/// </summary>
/// <param name="Missing">What each lacks; empty = nothing that can be seen.</param>
/// <param name="BackSince">Since when what a VM lacked is there again.</param>
public sealed record VmLacks(ImmutableSortedDictionary<VmName, string> Missing, ImmutableSortedDictionary<VmName, Instant> BackSince)
{
    /// <summary>Nothing has been checked yet.</summary>
    public static readonly VmLacks Unlooked = new(
        ImmutableSortedDictionary<VmName, string>.Empty,
        ImmutableSortedDictionary<VmName, Instant>.Empty);

    /// <summary>The result after another check.</summary>
    public VmLacks Looked(ImmutableSortedDictionary<VmName, string> found, Instant now)
    {
        var back = BackSince.RemoveRange(BackSince.Keys.Where(vm => found.GetValueOrDefault(vm) is not ""));
        foreach (var (vm, missing) in found)
            if (missing.Length == 0 && Missing.GetValueOrDefault(vm) is { Length: > 0 }) back = back.SetItem(vm, now);
        return new(found, back);
    }
}
