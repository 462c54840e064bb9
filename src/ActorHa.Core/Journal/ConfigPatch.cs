using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// How a configuration differs from the one before it. A <see cref="ConfigurationApplied"/> with a patch has no text of its own, and holds
/// only the VMs that are new or changed.
/// </summary>
/// <param name="Text">Makes the new text of the previous one.</param>
/// <param name="Undo">Makes the previous text of the new one, so that older texts can be found from the current state.</param>
/// <param name="Removed">The VMs that the configuration no longer has.</param>
public sealed record ConfigPatch(ImmutableArray<TextPiece> Text, ImmutableArray<TextPiece> Undo, ImmutableArray<VmName> Removed)
{
    /// <summary>The events with a patch in place of a whole configuration, if that is smaller.</summary>
    /// <param name="before">The state before the events.</param>
    /// <param name="events">The events of one entry.</param>
    public static ImmutableArray<Event> Shorten(ClusterState before, ImmutableArray<Event> events)
    {
        if (before.ConfigNumber == 0 || events.OfType<ConfigurationApplied>().FirstOrDefault() is not { } whole) return events;

        var at = events.IndexOf(whole);
        var patched = Patched(before.Evolve(events[..at], before.Index + 1), whole);
        var isSmaller = JournalCodec.SizeOf(patched) < JournalCodec.SizeOf(whole);
        return isSmaller ? events.SetItem(at, patched) : events;
    }

    /// <summary>The event as it would be without a patch; null if the patch does not fit this state.</summary>
    public static ConfigurationApplied? Expand(ClusterState before, ConfigurationApplied applied)
    {
        if (applied.Patch is not { } patch) return applied;
        if (patch.Removed.IsDefault || TextPatch.Apply(before.ConfigText, patch.Text) is not { } text) return null;
        var vms = before.Config.Vms.RemoveRange(patch.Removed).SetItems(applied.Config.Vms);
        return applied with { Patch = null, Text = text, Config = applied.Config with { Vms = vms } };
    }

    private static ConfigurationApplied Patched(ClusterState s, ConfigurationApplied whole)
    {
        // The state's VMs are completed with what their hypervisors have reported, so the comparison is made after the same step.
        var after = whole.Apply(s, s.Index).Config.Vms;
        var unchanged = after.Keys.Where(vm => s.Config.Vms.TryGetValue(vm, out var old) && JournalCodec.AreSame(old, after[vm]));
        var patch = new ConfigPatch(
            TextPatch.Between(s.ConfigText, whole.Text),
            TextPatch.Between(whole.Text, s.ConfigText),
            [.. s.Config.Vms.Keys.Except(after.Keys)]);
        return whole with { Patch = patch, Text = "", Config = whole.Config with { Vms = whole.Config.Vms.RemoveRange(unchanged) } };
    }
}
