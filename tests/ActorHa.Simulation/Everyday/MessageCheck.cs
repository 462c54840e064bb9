using ActorHa.Agent.Notifications;
using ActorHa.Core;
using ActorHa.Simulation.Watching;
using ActorHa.World;

namespace ActorHa.Simulation.Everyday;

/// <summary>Checks the messages of an everyday event against what is true in the world.</summary>
internal sealed class MessageCheck
{
    /// <summary>
    /// For a guest that stays down: the manual's two minutes, the longest wait for a watchdog, and the time until another member sends.
    /// </summary>
    private const double NeedsPersonWithin = 120 + 96 + 35;

    /// <summary>A member without a majority calls after this time. If that returns just before, the other waits follow.</summary>
    private const double AloneCallsAfter = 90;

    /// <summary>No member can know sooner that another has failed.</summary>
    private const double NoticedWithin = 40;

    private readonly WorldModel _world;
    private readonly SiteWatch _watch;
    private readonly Outcome _outcome;
    private readonly Func<SimMember, bool> _hasMajority;
    private readonly Dictionary<SimMember, double> _awayFor = [];
    private double _withoutMajorityFor;
    private double _longestEndedWithoutMajority;

    public MessageCheck(WorldModel world, SiteWatch watch, Outcome outcome, Func<SimMember, bool> hasMajority)
    {
        (_world, _watch, _outcome, _hasMajority) = (world, watch, outcome, hasMajority);
        watch.Mail.OnNotice += CheckEnd;
    }

    /// <summary>The lasting fault of this run, if any.</summary>
    public Damage? Damage { get; init; }

    /// <summary>Follows one step of the world.</summary>
    public void Advance(double step)
    {
        foreach (var member in _world.Members) _awayFor[member] = member.Machine.Runs ? 0 : _awayFor.GetValueOrDefault(member) + step;
        var hasMajority = _world.Members.Any(_hasMajority);
        if (hasMajority) _longestEndedWithoutMajority = Math.Max(_longestEndedWithoutMajority, _withoutMajorityFor);
        _withoutMajorityFor = hasMajority ? 0 : _withoutMajorityFor + step;
        var isTimeToLook = _outcome.Seconds == Damage.MailedWithin || _outcome.Seconds == Damage.SecondsBeforeEvent - 1;
        if (Damage is { Alarm: { } alarm } && isTimeToLook) CheckAnnounced(alarm);
    }

    /// <summary>Judges the guests that are still down.</summary>
    public void Finish()
    {
        _outcome.Messages = _watch.Mail.Delivered.Count;
        var within = NeedsPersonWithin + Math.Min(_longestEndedWithoutMajority, AloneCallsAfter);
        foreach (var guest in EverydaySite.Guests.Where(guest => _watch.Untold.UntoldFor(guest.Name) > within))
            Fail($"{guest.Name} needs a person, and nobody is told within {within} s");
    }

    private void CheckAnnounced(AlarmKind alarm)
    {
        var isToldOnce = _watch.Mail.Delivered is [{ Kind: NotificationKind.Alarm } only]
            && only.Text.Contains($"{alarm.Name()}: ");
        if (!isToldOnce) Fail($"after {_outcome.Seconds} s there is not exactly one message about {Damage!.Name}");
    }

    /// <summary>A notification for programs names its alarm. The one for people follows from the same ends.</summary>
    private void CheckEnd(Notice notice)
    {
        if (notice.Kind != NotificationKind.End) return;
        var about = _world.Members.FirstOrDefault(member => notice.Topic?.EndsWith($"/{member.Name}", StringComparison.Ordinal) == true);
        var isOfDamage = notice.Name == Damage?.Alarm?.Name() && about?.Number == Damage.Member;
        var isOfLostMember = about is not null && _awayFor.GetValueOrDefault(about) > NoticedWithin;
        if (isOfDamage || isOfLostMember || _withoutMajorityFor > NoticedWithin) Fail($"\"{NotificationText.Title(notice)}\" is false");
    }

    private void Fail(string why) => _outcome.WrongMessage ??= why;
}
