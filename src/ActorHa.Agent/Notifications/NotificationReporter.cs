using ActorHa.Agent.Quorum;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Notifications;

/// <summary>Makes this member's report for the scheduler: its alarms, and what the journal says of the guests.</summary>
/// <param name="self">This member.</param>
/// <param name="readModel">The journal's state and entries.</param>
/// <param name="site">The channels, also before the journal is read.</param>
/// <param name="alarms">This member's alarms.</param>
/// <param name="time">The clock.</param>
public sealed class NotificationReporter(
    MemberName self, ClusterReadModel readModel, LastKnownSite site, Func<IEnumerable<AlarmDto>> alarms, TimeProvider time)
{
    /// <summary>A new agent has raised each alarm again within this time.</summary>
    private static readonly TimeSpan KnowsAlarmsAfter = TimeSpan.FromMinutes(1);

    private const int MaxOutages = 100;
    private const int MaxAlarm = 1000;
    private readonly List<NotificationItem> _outages = [];
    private readonly long _began = time.GetTimestamp();
    private FailoverReporter? _failovers;
    private long _read;

    /// <summary>Gives the status's headline during an outage.</summary>
    public Func<SituationDto?> Situation { get; set; } = () => null;

    /// <summary>Whether an alarm is another member's, which this one only passes on.</summary>
    public Func<AlarmDto, bool> IsRelayed { get; init; } = _ => false;

    /// <summary>The report; null before the decision loop has run.</summary>
    /// <param name="told">What was notified, as far as this member knows.</param>
    public NotificationReport? Report(IReadOnlyList<NotifiedItem> told)
    {
        if (readModel.Now is not { State: var s, View: var v } now) return null;
        site.Keep();
        var keys = told.Select(one => one.Item.Key).ToHashSet();
        List<GuestAnswer> down = [.. GuestAnswers.Of(s, v, now.Refusals).Where(guest => guest.IsDown && !s.IsObserving)];
        _outages.AddRange(ReadJournal(now, down, told, keys));
        _outages.RemoveAll(outage => site.Channels is not { Count: > 0 } || keys.Contains(outage.Key));
        _outages.RemoveRange(0, Math.Max(0, _outages.Count - MaxOutages));

        List<MemberName> members = [.. s.Config.Hosts.Keys, .. s.Config.Witnesses];
        return new(self.Value, [.. site.IsInUse ? CallForHelp(v) : Alarms(now, down, keys), .. _outages], told)
        {
            IsUnsure = !v.Quorate || time.GetElapsedTime(_began) < KnowsAlarmsAfter,
            Members = [.. members.Select(member => member.Value)],
            Unheard = [.. members.Where(member => member != self && !v.Peer(member).IsHeard).Select(member => member.Value)],
            WithoutEtcd = [.. v.SilentVoters.Keys.Select(member => member.Value)],
        };
    }

    private IReadOnlyList<NotificationItem> ReadJournal(
        DecisionSnapshot now, List<GuestAnswer> down, IReadOnlyList<NotifiedItem> told, HashSet<string> keys)
    {
        if (readModel.First is not { ReadOnly: null } first) return [];
        // Other members have reported what happened before this agent started.
        if (_failovers is null) (_failovers, _read) = (new FailoverReporter(first.State), first.Head.Index);
        var entries = readModel.Entries(_read, ClusterReadModel.EntriesKept).Select(learned => learned.Entry);
        _read = now.Head.Index;

        // Without a majority, the guests are named by the alarm about that.
        var seen = new OutageView(now.View.Quorate ? down : [], host => now.View.Peer(host).IsHeard, keys.Contains)
        {
            WasToldOf = vm => told.Any(sent => sent.Item.Name == NotificationNames.VmDown && sent.At >= ChangedAt(vm)),
        };
        return _failovers.Read([.. entries.Where(entry => entry.Index <= _read)], now.State, time.GetUtcNow(), seen);

        DateTimeOffset ChangedAt(VmName vm) => readModel.When(now.State.Vm(vm).Since) ?? DateTimeOffset.MinValue;
    }

    /// <summary>An alarm that was notified before a procedure began is still reported, or it would be called resolved.</summary>
    private IEnumerable<NotificationItem> Alarms(DecisionSnapshot now, List<GuestAnswer> down, HashSet<string> told)
    {
        var expected = new ExpectedAlarms(now.State, now.View, readModel);
        // The status is built only while there is an alarm.
        var situation = new Lazy<SituationDto?>(Situation);
        return
            from alarm in alarms()
            where !expected.Has(alarm) || told.Contains(KeyOf(alarm))
            let item = ItemOf(alarm) with
            {
                FollowsFrom = FoldedAlarms.CauseOf(alarm, situation.Value),
                IsOfDownGuests = FoldedAlarms.IsOfDownGuests(alarm, situation.Value),
                IsRelayed = IsRelayed(alarm),
            }
            let isOfOwnMajority = !now.View.Quorate && alarm.Subject == self.Value && IsOfLostMajority(alarm)
            select isOfOwnMajority && down.Count > 0 ? WithGuests(item, down, situation.Value) : item;
    }

    private static bool IsOfLostMajority(AlarmDto alarm) => AlarmKinds.Named(alarm.Name) is AlarmKind.NotQuorate or AlarmKind.EtcdFull;

    /// <summary>Only this member may know of them, so its headline goes with the alarm.</summary>
    private static NotificationItem WithGuests(NotificationItem alarm, List<GuestAnswer> down, SituationDto? situation) => alarm with
    {
        Guests = new([.. down.Select(guest => guest.Vm.Value)], [.. down.Where(guest => guest.NeedsPerson).Select(guest => guest.Vm.Value)])
        {
            Headline = situation?.Headline,
        },
        IsUrgent = down.Exists(guest => guest is { NeedsPerson: true, IsUncertain: false }),
    };

    /// <summary>All that a member reports while it cannot read the journal. One that is starting, or was replaced, says nothing.</summary>
    private IEnumerable<NotificationItem> CallForHelp(View v)
    {
        if (Situation() is not { } situation || SituationKinds.Named(situation.Kind) != SituationKind.NoMajority) return [];
        var alarm = ItemOf(AlarmKind.NotQuorate.Raise($"not quorate: {situation.Headline}; it cannot read the journal", self.Value));

        // People may have been told of this alarm before the boot, when this host's own guests still ran.
        var down = site.GuestsThatMayBeDown(v.Boot);
        var isOverdue = time.GetElapsedTime(_began) >= DownGuests.OverdueAfter;
        return [down.Count == 0 ? alarm : alarm with { Guests = new(down, isOverdue ? down : []) { Headline = situation.Headline } }];
    }

    private static string KeyOf(AlarmDto alarm) => $"alarm/{AlarmIdentity.KeyOf(alarm)}";

    private static NotificationItem ItemOf(AlarmDto alarm) =>
        new(KeyOf(alarm), alarm.Name, PlainText.Short(alarm.Because, MaxAlarm), Lasts: true) { Subject = alarm.Subject };
}
