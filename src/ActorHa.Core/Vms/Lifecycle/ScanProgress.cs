namespace ActorHa.Core;

/// <summary>
/// Which of the journal's requests to look for a VM this host has answered. Only a scan that began after the request was learned answers
/// it, because an earlier scan may have missed a new process.
/// </summary>
internal sealed class ScanProgress
{
    /// <summary>Hypervisors do not announce the end of a task.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>When it was learned that a configuration has added the VM; null if that was before this agent started.</summary>
    private Instant? _addedAt;

    /// <summary>When the newest search for the VM was learned.</summary>
    private Instant? _searchAt;

    private bool _awaitsScan;
    private bool _isPollScheduled;

    public bool IsPollScheduled => _isPollScheduled;

    /// <summary>Whether any scan was accepted since the first order.</summary>
    public bool HasScanned { get; private set; }

    /// <summary>The newest entry that added the VM and was followed by a scan.</summary>
    public long AnsweredAddition { get; private set; }

    /// <summary>The newest entry that began a search and was followed by a scan. It never decreases.</summary>
    public long AnsweredSearch { get; private set; }

    /// <summary>Notes the requests that are new in <paramref name="next"/>.</summary>
    public void OnOrder(OrderProgress orders, VmOrder next, Instant now)
    {
        if (orders.HasOrder && next.Added > orders.Current.Added) _addedAt = now;
        if (next.Search <= orders.Current.Search) return;
        _searchAt = now;
        _awaitsScan = false;
    }

    /// <summary>After a failed scan, no new one is requested. The next periodic scan takes its place.</summary>
    public void OnScanEnded(bool hasFailed) => _awaitsScan = hasFailed;

    public void Accept(Instant scanBegan, OrderProgress orders)
    {
        if (orders.HasOrder) HasScanned = true;
        if (scanBegan.IsNewerThan(_addedAt)) AnsweredAddition = orders.Current.Added;
        if (scanBegan.IsNewerThan(_searchAt)) AnsweredSearch = Math.Max(AnsweredSearch, orders.Current.Search);
    }

    public void OnPollDue() => _isPollScheduled = false;

    public void SchedulePoll(List<VmEffect> effects)
    {
        if (_isPollScheduled) return;
        _isPollScheduled = true;
        effects.Add(new PollVm(PollInterval));
    }

    /// <summary>Requests a scan if this search is unanswered and no scan is awaited.</summary>
    public void RequestFor(long search, List<VmEffect> effects)
    {
        if (search <= AnsweredSearch || _awaitsScan) return;
        _awaitsScan = true;
        effects.Add(new ScanForVm());
    }
}
