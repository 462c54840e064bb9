using System.Text.RegularExpressions;
using ActorHa.Agent.Notifications;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation.Everyday;

/// <summary>Checks the messages of an everyday event against what is true in the world.</summary>
internal sealed class MessageCheck
{
    /// <summary>
    /// For a guest that stays down: the manual's two minutes, the longest wait for a watchdog, and the time until another member sends.
    /// </summary>
    private const double NeedsPersonWithin = 120 + 96 + 35;

    /// <summary>For any other guest that is down: the manual's five minutes, and one to notice it.</summary>
    private const double AnyWithin = 360;

    /// <summary>No member can know sooner that another has failed.</summary>
    private const double NoticedWithin = 40;

    private readonly WorldModel _world;
    private readonly SiteMail _mail;
    private readonly Outcome _outcome;
    private readonly Func<SimMember, bool> _hasMajority;

    /// <summary>For each guest that is down: for how long somebody could have been told, and how many messages came before.</summary>
    private readonly Dictionary<GuestOutcome, (double Seconds, int Earlier)> _untold = [];

    private readonly HashSet<GuestOutcome> _toldLate = [];
    private readonly Dictionary<SimMember, double> _awayFor = [];
    private double _withoutMajorityFor;
    private double _nextTurn;

    public MessageCheck(
        WorldModel world, SiteControls controls, Outcome outcome, Func<SimMember, SimMember, bool> reaches,
        Func<SimMember, bool> hasMajority)
    {
        (_world, _outcome, _hasMajority) = (world, outcome, hasMajority);
        _mail = new(world, controls, reaches) { OnNotice = CheckEnd };
        _mail.Begin();
    }

    /// <summary>The lasting fault of this run, if any.</summary>
    public Damage? Damage { get; init; }

    /// <summary>Follows one step of the world.</summary>
    public void Advance(double step)
    {
        foreach (var member in _world.Members) _awayFor[member] = member.Machine.Runs ? 0 : _awayFor.GetValueOrDefault(member) + step;
        _withoutMajorityFor = _world.Members.Any(_hasMajority) ? 0 : _withoutMajorityFor + step;
        if (_outcome.Seconds >= _nextTurn)
        {
            _nextTurn += NotificationCoordinator.Every.TotalSeconds;
            _mail.Turn();
        }

        foreach (var guest in _outcome.Guests) Follow(guest, step);
        var isTimeToLook = _outcome.Seconds == Damage.MailedWithin || _outcome.Seconds == Damage.SecondsBeforeEvent - 1;
        if (Damage is { Alarm: { } alarm } && isTimeToLook) CheckAnnounced(alarm);
    }

    /// <summary>Judges the guests that are still down.</summary>
    public void Finish()
    {
        _outcome.Messages = _mail.Delivered.Count;
        foreach (var guest in _toldLate.Where(guest => guest.NeedsPerson))
            Fail($"{guest.Name} needs a person, and nobody is told within {NeedsPersonWithin} s");
    }

    private void Follow(GuestOutcome guest, double step)
    {
        if (!guest.NeedsPerson)
        {
            _untold.Remove(guest);
            _toldLate.Remove(guest);
            return;
        }

        var (seconds, earlier) = _untold.GetValueOrDefault(guest, (0, _mail.Delivered.Count));
        if (_mail.CanSend && !_mail.Delivered.Skip(earlier).Any(notice => TellsOf(notice, guest))) seconds += step;
        _untold[guest] = (seconds, earlier);
        if (seconds > NeedsPersonWithin) _toldLate.Add(guest);
        if (seconds > AnyWithin) Fail($"{guest.Name} is down, and nobody is told within {AnyWithin} s");
    }

    private static bool TellsOf(Notice notice, GuestOutcome guest) =>
        notice.Kind == NotificationKind.Alarm && NotificationText.Body(notice).Any(line => Regex.IsMatch(line, $@"\b{guest.Name}\b"));

    private void CheckAnnounced(AlarmKind alarm)
    {
        var isToldOnce = _mail.Delivered is [{ Kind: NotificationKind.Alarm } only] && only.Text.Contains($"{alarm.Name()}: ");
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
