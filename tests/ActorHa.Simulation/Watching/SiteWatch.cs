using ActorHa.Agent.Notifications;
using ActorHa.Core;
using ActorHa.Simulation.Everyday;
using ActorHa.World;

namespace ActorHa.Simulation.Watching;

/// <summary>
/// Follows a site of the everyday table with the checks of what its users are promised and told. Its findings end the run, like those of
/// the world's audit.
/// </summary>
internal sealed class SiteWatch
{
    /// <summary>The seconds between two looks.</summary>
    public const double Step = 0.5;

    private readonly WorldModel _world;
    private readonly ISiteCheck[] _checks;
    private long _read;
    private double _nextTurn;

    private SiteWatch(WorldModel world, EverydaySite site)
    {
        (_world, _read) = (world, world.Journal.State.Index);
        Mail = new(world);
        Untold = new(world, Mail);
        var ofWatchdogs = world.Hosts.SelectMany(IEnumerable<ISiteCheck> (host) =>
        [
            new WatchdogTermsCheck(world, host, site.HasSecondLink),
            new ArmingEvidenceCheck(world, host, site.HasSecondLink),
            new ResetCheck(world, host),
        ]);
        ISiteCheck[] ofReplicas = [new LossCheck(world), new LossAdviceCheck(world, Mail), new UnusedReplicaCheck(world)];
        _checks =
        [
            Untold, new HeadlineCheck(world, Mail), new DowntimeCheck(world, Mail),
            .. site.HasWatchdogs ? ofWatchdogs : [],
            .. site.HasReplicas ? ofReplicas : [],
        ];
    }

    public SiteMail Mail { get; }

    public UntoldGuestCheck Untold { get; }

    /// <summary>Begins to follow a site whose guests run.</summary>
    public static SiteWatch Follow(WorldModel world, EverydaySite site)
    {
        var watch = new SiteWatch(world, site);
        watch.Mail.Begin();
        watch.Look();
        return watch;
    }

    private void Look()
    {
        _world.Time.After(TimeSpan.FromSeconds(Step), Look);
        if (_world.Time.Now.Seconds >= _nextTurn)
        {
            _nextTurn = _world.Time.Now.Seconds + NotificationCoordinator.Every.TotalSeconds;
            Mail.Turn();
        }

        List<JournalEntry> entries = _world.Journal.State.Index > _read ? [.. _world.Journal.Entries.Where(e => e.Index > _read)] : [];
        _read = _world.Journal.State.Index;
        foreach (var check in _checks)
        {
            entries.ForEach(check.Read);
            check.Look();
        }
    }
}

/// <summary>One check of a <see cref="SiteWatch"/>.</summary>
internal interface ISiteCheck
{
    /// <summary>Takes an entry that was committed since the last look.</summary>
    void Read(JournalEntry entry)
    {
    }

    /// <summary>Looks at the world, every <see cref="SiteWatch.Step"/> seconds.</summary>
    void Look();
}
