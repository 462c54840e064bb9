using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Notifications;

/// <summary>Holds back the alarms that only follow from the headline's cause, while a person knows of that cause or it is brief.</summary>
public sealed class FoldedAlarms
{
    /// <summary>A cause that nobody was told of hides an alarm for no longer than this.</summary>
    private static readonly TimeSpan UnsentCauseFor = TimeSpan.FromMinutes(2);

    /// <summary>"mail is down" is never repeated, so after this time the alarms under it are the reminder.</summary>
    private static readonly TimeSpan PastEventFor = TimeSpan.FromHours(1);

    /// <summary>An alarm outlasts its cause until the next check, such as that of a fence device.</summary>
    private static readonly TimeSpan EndsAfterCause = TimeSpan.FromMinutes(1);

    private readonly Dictionary<string, TimeSpan> _lastHeld = [];

    /// <summary>The value of <see cref="NotificationItem.FollowsFrom"/> for an alarm.</summary>
    public static IReadOnlyList<string>? CauseOf(AlarmDto alarm, SituationDto? situation)
    {
        if (situation is null || !situation.Explains(alarm) || SituationKinds.Named(situation.Kind) is not { } cause) return null;
        if (!AlarmFolding.Following(cause).Contains(AlarmKinds.Named(alarm.Name))) return null;
        var isOfOneHost = cause is SituationKind.HostLost or SituationKind.HostOff;
        var alarms = AlarmFolding.Stating(cause).Select(kind => $"alarm/{kind.Name()}/{(isOfOneHost ? situation.Host : "")}");
        return isOfOneHost ? [.. alarms, FailoverReporter.KeyOfLost(new(situation.Host))] : [.. alarms];
    }

    /// <summary>See <see cref="NotificationItem.IsOfDownGuests"/>. A member without a majority reports no guest as down.</summary>
    public static bool IsOfDownGuests(AlarmDto alarm, SituationDto? situation)
    {
        if (situation is not { AreGuestsDown: true } || SituationKinds.Named(situation.Kind) == SituationKind.NoMajority) return false;
        return situation.Explains(alarm) || AlarmKinds.Named(alarm.Name) is AlarmKind.VmWaits or AlarmKind.StorageLost;
    }

    /// <summary>As <see cref="Holds"/>. For people, "mail is down" also stands for the alarms that state its cause.</summary>
    public bool HoldsFromPeople(NotificationItem alarm, TimeSpan age, IReadOnlyList<NotifiedItem> told, TimeSpan now, DateTimeOffset wall)
    {
        if (!alarm.IsOfDownGuests || !told.Any(TellsOfThisOutage)) return Holds(alarm, age, told, now, wall);
        _lastHeld[alarm.Key] = now;
        return true;

        bool TellsOfThisOutage(NotifiedItem sent) =>
            sent.Item.Name == NotificationNames.VmDown && wall - sent.At < PastEventFor && wall - sent.At < age + UnsentCauseFor;
    }

    /// <summary>Whether an alarm that was not notified yet must wait.</summary>
    /// <param name="alarm">The alarm.</param>
    /// <param name="age">For how long it has been reported.</param>
    /// <param name="told">The items that were notified.</param>
    /// <param name="now">Monotonic time.</param>
    /// <param name="wall">The wall clock.</param>
    public bool Holds(NotificationItem alarm, TimeSpan age, IEnumerable<NotifiedItem> told, TimeSpan now, DateTimeOffset wall)
    {
        if (alarm.FollowsFrom is not { } causes) return _lastHeld.TryGetValue(alarm.Key, out var held) && now - held < EndsAfterCause;
        var isHeld = age < UnsentCauseFor || told.Any(TellsOfCause);
        if (isHeld) _lastHeld[alarm.Key] = now;
        return isHeld;

        bool TellsOfCause(NotifiedItem sent)
        {
            var isCurrent = sent.Item.Lasts || (sent.Item.Name == NotificationNames.VmDown && wall - sent.At < PastEventFor);
            return isCurrent && causes.Any(cause => sent.Item.Key.StartsWith(cause, StringComparison.Ordinal));
        }
    }

    /// <summary>Only the alarms with these keys are still active.</summary>
    public void ForgetAllBut(IEnumerable<string> keys)
    {
        foreach (var ended in _lastHeld.Keys.Except(keys).ToList()) _lastHeld.Remove(ended);
    }
}
