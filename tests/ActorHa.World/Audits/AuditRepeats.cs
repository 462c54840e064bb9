using ActorHa.Core;

namespace ActorHa.World;

/// <summary>A rule's decision makes its own condition false. One that does not fills the journal, and starves all later rules.</summary>
public sealed partial class Audit
{
    private const int MostRepeats = 20;
    private (MemberName Who, string Because, Instant First, int Count) _repeated;

    internal void CheckRepeats(JournalEntry entry)
    {
        // The commands that fill the journal queue up behind a stalled etcd.
        if (entry.Events is [DashboardUserSet]) return;
        var (who, because, first, count) = _repeated;
        var isRepeat = who == entry.Who && because == entry.Because && world.Time.Now - first < TimeSpan.FromSeconds(2);
        _repeated = isRepeat ? (who, because, first, count + 1) : (entry.Who, entry.Because, world.Time.Now, 1);
        if (_repeated.Count == MostRepeats) Breach("I6", $"{entry.Who} has recorded {MostRepeats} times in a row: {entry.Because}");
    }
}
