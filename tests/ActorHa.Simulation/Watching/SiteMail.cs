using ActorHa.Agent.Notifications;
using ActorHa.World;

namespace ActorHa.Simulation.Watching;

/// <summary>
/// Stands in for the management cluster and the mail server. As in <see cref="NotificationCoordinator"/>, the oldest agent sends for all
/// that it reaches, and an agent that has had no answer for 30 s sends for itself. A message arrives when its sender has a link.
/// </summary>
internal sealed class SiteMail(WorldModel world)
{
    private static readonly TimeSpan SendsAloneAfter = TimeSpan.FromSeconds(30);

    private readonly Dictionary<SimMember, SimNotifier> _newest = [];
    private readonly List<(SimMember Sender, Notice Notice)> _outbox = [];

    /// <summary>What people have got, oldest first.</summary>
    public List<Notice> Delivered { get; } = [];

    /// <summary>Is called for each notification when it is made, also for those to programs.</summary>
    public event Action<Notice>? OnNotice;

    /// <summary>Whether some agent runs, and could deliver a message.</summary>
    public bool CanSend => world.Members.Any(CanDeliver);

    /// <summary>Before the event, the agents have long had a sender.</summary>
    public void Begin()
    {
        foreach (var notifier in Running()) notifier.HeardAt -= SendsAloneAfter;
        Turn();
    }

    /// <summary>One turn of every agent.</summary>
    public void Turn()
    {
        var running = Running();
        var senders = running.FindAll(one => OldestFor(one) == one && world.Time.Now - one.HeardAt >= SendsAloneAfter);
        var senderOf = running.Except(senders)
            .ToDictionary(one => one, one => senders.Find(sender => world.Reaches(one.Member, sender.Member)));
        foreach (var notifier in running) notifier.Report(senderOf.GetValueOrDefault(notifier));
        foreach (var notifier in running.Where(one => senderOf.GetValueOrDefault(one) is null))
            if (world.Time.Now - notifier.HeardAt >= SendsAloneAfter) Queue(notifier);
        foreach (var (follower, sender) in senderOf.Where(pair => pair.Value is not null))
        {
            follower.Scheduler.Follow(sender!.Scheduler.Told);
            follower.HeardAt = world.Time.Now;
        }
        Deliver();

        SimNotifier OldestFor(SimNotifier one) => running.First(other => other == one || world.Reaches(one.Member, other.Member));
    }

    private bool CanDeliver(SimMember member) =>
        member is { Mind: not null, MindStuck: false, Machine.Runs: true } && world.HasLink(member);

    /// <summary>Those of the agents that run, oldest first. A real agent whose decision loop is stalled exits.</summary>
    public List<SimNotifier> Running()
    {
        var members = world.Members.Where(member => member is { Mind: not null, MindStuck: false, Machine.Runs: true }).ToList();
        foreach (var member in members.Where(member => _newest.GetValueOrDefault(member)?.Agent != member.Mind))
            _newest[member] = new(world, member, _newest.GetValueOrDefault(member));
        return [.. members.Select(member => _newest[member]).OrderBy(notifier => notifier.Began)];
    }

    private void Queue(SimNotifier sender)
    {
        foreach (var notice in sender.Step())
        {
            OnNotice?.Invoke(notice);
            if (notice.IsFor(Audience.People)) _outbox.Add((sender.Member, notice));
        }
    }

    private void Deliver()
    {
        foreach (var (_, notice) in _outbox.Where(queued => CanDeliver(queued.Sender)))
        {
            Delivered.Add(notice);
            world.Say("mail", NotificationText.Title(notice));
        }
        _outbox.RemoveAll(queued => CanDeliver(queued.Sender));
    }
}
