namespace ActorHa.Core;

/// <summary>Tells the watchdog thread until when it may feed this host's watchdog, as <see cref="WatchdogFeed"/> says.</summary>
internal sealed class WatchdogOrderPublisher(DecisionContext context)
{
    private WatchdogFeed _feed = WatchdogFeed.Empty with { Inherited = context.View.InheritedFeedUntil };
    private WatchdogOrder _published = WatchdogOrder.Nothing;

    public void OnProbeAccepted(QuorumProbeSettled probe, JournalHead readUpTo) => _feed = _feed.Pulsed(probe.Sent, probe.Head, readUpTo);

    public void OnAppendCommitted(Instant firstSent) => _feed = _feed.Appended(firstSent);

    public void OnEntryApplied(JournalHead head) => _feed = _feed.Folded(head);

    public void NoteEchoes(ClusterState s, JournalHead head) => _feed = _feed.Echoed(s, context.View, head);

    public void OnReport(WatchdogReport report) => context.View = context.View with { Watchdog = _published.Believe(report) };

    /// <summary>
    /// Publishes the order if it has changed. An arming must be binding before its entry is sent, so the order comes first.
    /// </summary>
    public void Publish(ClusterState s, JournalEntry? pendingEntry)
    {
        var pendingArming = pendingEntry?.Events.OfType<WatchdogArmed>().FirstOrDefault();
        // The inherited deadline is that of an earlier arming, whose times may have been longer.
        if (pendingArming is not null) _feed = _feed with { Inherited = null };
        var order = _feed.Order(s, context.View, pendingArming).After(_published);
        if (order == _published) return;

        _published = order;
        OnReport(context.View.Watchdog);
        context.EmitFirst(new HoldWatchdog(order));
    }
}
