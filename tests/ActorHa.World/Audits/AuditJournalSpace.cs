using ActorHa.Core;

namespace ActorHa.World;

/// <summary>What is checked while the journal's store is nearly full.</summary>
public sealed partial class Audit
{
    private readonly bool[] _knewOfScarceRoom = new bool[world.Size];

    /// <summary>
    /// Notes whether the writer of an entry has known that there is little room. An index that is sent again may carry a new entry.
    /// </summary>
    private void NoteRoom(SimMember by, bool isRepeated)
    {
        var knewBefore = !isRepeated || _knewOfScarceRoom[by.Number];
        _knewOfScarceRoom[by.Number] = knewBefore && by.Mind is { View.NearlyFull.Length: > 0 };
    }

    /// <summary>I6: what can wait leaves the last room to what keeps VMs running.</summary>
    private void Wasted(SimMember by, JournalEntry entry)
    {
        if (!_knewOfScarceRoom[by.Number] || entry.Who != by.Name) return;
        if (entry.Events.Any(e =>
            e is ConfigurationApplied or MaintenanceBegan or StandbyBegan or DrillBegan or WatchdogDrillBegan or VmMoveOrdered))
            Breach("I6", $"{by.Name} writes an entry that could wait ({entry.Because}), knowing that the journal is nearly full");
    }
}
