using ActorHa.Core;

namespace ActorHa.Agent.Notifications;

/// <summary>
/// Tells recoveries from the journal: what happened, why, what runs where again, and how long that took. Pure; every member reads the same.
/// </summary>
public sealed class FailoverReporter
{
    /// <summary>What does not run after this is told as not running: alarms say why.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(2);

    private readonly Dictionary<MemberName, (DateTimeOffset At, string Because, string? Operator)> _asked = [];
    private readonly List<Recovery> _open = [];

    /// <summary>Takes the next entry; returns what has ended with it.</summary>
    public IReadOnlyList<NotificationItem> Take(JournalEntry entry)
    {
        foreach (var e in entry.Events) Take(entry, e);
        return Done(entry.When);
    }

    /// <summary>What is over by the clock.</summary>
    public IReadOnlyList<NotificationItem> Done(DateTimeOffset now)
    {
        var done = _open.Where(r => r.IsDone || now - r.Began > Longest).ToList();
        foreach (var recovery in done) _open.Remove(recovery);
        // A host without VMs that was switched off recovers nothing.
        return [.. done.Where(r => r.Vms.Count > 0).Select(r => r.Tell())];
    }

    private void Take(JournalEntry entry, Event e)
    {
        switch (e)
        {
            case FenceRequested r:
                _asked[r.Host] = (entry.When, entry.Because, r.Operator);
                break;
            case HostFenced f:
                var asked = _asked.GetValueOrDefault(f.Host, (entry.When, "", null));
                // Who ordered it knows.
                if (asked.Operator is null)
                    _open.Add(new Recovery($"recovery/{entry.Lineage}/{entry.Index}", asked.At, [asked.Because, entry.Because]));
                break;
            case VmFailed f when !_open.Exists(r => r.Vms.ContainsKey(f.Vm)):
                var failed = new Recovery($"recovery/{entry.Lineage}/{entry.Index}/{f.Vm}", entry.When, [entry.Because]);
                failed.Vms[f.Vm] = null;
                _open.Add(failed);
                break;
            // Of several recoveries it belongs to the newest: the one that gave it its new place.
            case VmAssigned a when _open.FindLast(r => r.Vms.ContainsKey(a.Vm)) is null && _open.Count > 0:
                _open[^1].Vms[a.Vm] = null;
                break;
            case VmActive a:
                foreach (var recovery in _open.Where(r => r.Vms.ContainsKey(a.Vm))) recovery.Vms[a.Vm] = (entry.Who, entry.When);
                break;
        }
    }

    private sealed class Recovery(string key, DateTimeOffset began, IEnumerable<string> because)
    {
        public DateTimeOffset Began => began;

        public SortedDictionary<VmName, (MemberName Host, DateTimeOffset At)?> Vms { get; } = [];

        public bool IsDone => Vms.Values.All(v => v is not null);

        public NotificationItem Tell()
        {
            var runs = Vms.Select(v => v.Value is { } at
                ? $"{v.Key} runs on {at.Host} after {(at.At - began).TotalSeconds:0.0} s"
                : $"{v.Key} does not run yet");
            return new NotificationItem(key, "recovery", string.Join("; ", because.Where(b => b.Length > 0).Concat(runs)), Lasts: false);
        }
    }
}
