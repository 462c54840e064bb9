using ActorHa.Core;
using ActorHa.Simulation.Watching;
using ActorHa.World;

namespace ActorHa.Simulation.Everyday;

/// <summary>Plays one event on one site, with or without ActorHa, and measures what the site's users would see.</summary>
internal sealed class EverydayRun
{
    private const double Step = 0.5;

    /// <summary>A run ends when nothing has been amiss for so many seconds after the event's last step.</summary>
    private const double QuietFor = 45;

    /// <summary>Whatever is still down so many seconds after the event's last step needs a person.</summary>
    private const double GivesUpAfter = 1200;

    private readonly WorldModel _world;
    private readonly Outcome _outcome = new();
    private readonly EverydaySite _site;
    private readonly SiteControls _controls;
    private readonly AdviceCheck _advice;
    private readonly HostSilence[] _silences;
    private MessageCheck? _messages;
    private int _storyBegins;

    /// <summary>Every process that each guest has had.</summary>
    private readonly Dictionary<VmName, HashSet<SimGuest>> _processes =
        EverydaySite.Guests.ToDictionary(guest => guest.Name, _ => new HashSet<SimGuest>());

    /// <summary>The seconds for which each guest must still run until it has booted. A live migration does not change them.</summary>
    private readonly Dictionary<VmName, double> _bootLeft = EverydaySite.Guests.ToDictionary(guest => guest.Name, _ => 0.0);

    /// <param name="site">The site.</param>
    /// <param name="world">A world in which it is set up already; null = a new one.</param>
    public EverydayRun(EverydaySite site, WorldModel? world = null)
    {
        (_site, _world) = (site, world ?? new(seed: 1, Cadence.Agent));
        _silences = [.. _world.Hosts.Select(host => new HostSilence(host, site.SuspectAfter))];
        _controls = new(_world, site);
        _advice = new(_world, Reaches);
    }

    public IReadOnlyList<string> Story => _world.Story[_storyBegins..];

    private bool IsQuiet =>
        _outcome.Guests.All(guest => !guest.NeedsPerson)
        && !EverydaySite.Guests.Any(IsUnreplicated)
        && _world.Members.All(member => member.Mind is not null || member is { IsHost: false, Machine.Powered: false })
        && _world.Hosts.All(host => !_world.Journal.State.Host(host.Name).IsClosed);

    /// <param name="happening">The event.</param>
    /// <param name="watch">That of a site which is set up already; null = this sets it up.</param>
    public Outcome PlayProtected(EverydayEvent happening, SiteWatch? watch = null)
    {
        try
        {
            if (watch is null) _site.Protect(_world);
            _messages = new(_world, watch ?? SiteWatch.Follow(_world, _site), _outcome, HasMajority) { Damage = happening.Damage };
            Begin(happening);
            while (_controls.PendingSteps > 0) Advance();
            for (double waited = 0, quiet = 0; waited < GivesUpAfter && quiet < QuietFor; waited += Step)
            {
                Advance();
                quiet = IsQuiet ? quiet + Step : 0;
            }
        }
        catch (BreachException)
        {
            _outcome.Breach = _world.Audit.Breaches[0];
        }
        return Finish();
    }

    /// <summary>Whether a guest serves again within so many seconds, if the event takes no step after the given time.</summary>
    public bool ComesBackUnattended(EverydayEvent happening, EverydayGuest guest, double from, double within)
    {
        _site.Protect(_world);
        Begin(happening);
        while (_outcome.Seconds < from) Advance();
        var asItWorks = happening.Damage?.WithoutThePart(_site) ?? _site;
        if (AdviceCheck.LooksLikeAPulledCord(asItWorks, _world.Hosts[guest.Home])) return false;
        _controls.IsAbandoned = true;
        var outcome = _outcome.Guests[EverydaySite.Guests.IndexOf(guest)];
        while (outcome.NeedsPerson && _outcome.Seconds < from + within) Advance();
        return !outcome.NeedsPerson;
    }

    /// <summary>
    /// The same site without agents. Each guest starts as soon as its own host has booted and has the storage. With a
    /// dead QDevice, Proxmox VE also needs the other host.
    /// </summary>
    public Outcome PlayPlain(EverydayEvent happening, double seconds)
    {
        foreach (var member in _world.Members)
        {
            member.IsInstalled = false;
            member.Machine.PowerOn();
        }
        _world.Run(_world.BootTime.TotalSeconds);
        StartGuestsAtHome();
        Begin(happening);
        while (_outcome.Seconds < seconds)
        {
            StartGuestsAtHome();
            Advance();
        }
        return Finish();
    }

    private void StartGuestsAtHome()
    {
        foreach (var guest in EverydaySite.Guests)
        {
            var host = _world.Hosts[guest.Home];
            var lacksVotes = _world.Corosync.IsQDeviceDead && !_world.Hosts.All(each => each.IsUp);
            var canStart = host.IsUp && !lacksVotes && host.Machine is { StorageMissing: false, StorageStalls: false };
            if (canStart && host.Hypervisor.ProcessOf(guest.Name) is null) host.Machine.SpawnByRight(guest.Name);
        }
    }

    private void Begin(EverydayEvent happening)
    {
        foreach (var guest in EverydaySite.Guests)
        {
            var process = _world.Hosts[guest.Home].Hypervisor.ProcessOf(guest.Name)
                ?? throw new StoryException($"{guest.Name} does not run on its host on the site {_site.Name}:\n{string.Join('\n', Story)}");
            _processes[guest.Name].Add(process.Guest);
        }
        foreach (var member in _world.Members)
            member.Machine.BootTime = TimeSpan.FromSeconds(member.IsHost ? SiteControls.HostBoot : SiteControls.WitnessBoot);
        _storyBegins = _world.Story.Count;
        _world.Say("event", happening.Name);
        happening.Play(_controls);
    }

    private void Advance()
    {
        _world.Run(Step);
        _outcome.Seconds += Step;
        foreach (var (guest, outcome) in EverydaySite.Guests.Zip(_outcome.Guests))
        {
            Watch(guest, outcome);
            NoteCall(guest, outcome);
        }
        foreach (var host in _world.Hosts) Watch(host, _outcome.Hosts[host.Number]);
        var lacksAPart = _world.Corosync.IsQDeviceDead
            || _world.Hosts.Any(host => host.Machine.BmcIsDead || (host.IsUp && (host.Mind is null || host.Machine.StorageStalls)));
        if (lacksAPart) _outcome.WithoutAPart += Step;
        _outcome.WrongAdvice ??= _advice.OfRecovery();
        _messages?.Advance(Step);
    }

    private void Watch(EverydayGuest guest, GuestOutcome outcome)
    {
        var host = HostOf(guest);
        if (host is not null)
        {
            var process = host.Hypervisor.ProcessOf(guest.Name)!.Guest;
            var isNew = _processes[guest.Name].Add(process);
            if (isNew && !process.CameByMigration) _bootLeft[guest.Name] = SiteControls.GuestBoot;
            outcome.HasMoved |= host.Number != guest.Home;
        }

        outcome.NeedsPerson = host is null || !Serves(host, guest);
        if (!outcome.NeedsPerson)
        {
            var booting = Math.Min(Step, _bootLeft[guest.Name]);
            _bootLeft[guest.Name] -= booting;
            outcome.Down += booting;
            return;
        }

        outcome.Down += Step;
    }

    private void NoteCall(EverydayGuest guest, GuestOutcome outcome)
    {
        if (outcome is { CalledAt: null, NeedsPerson: true } && _world.Members.Any(member => Calls(member, guest)))
            (outcome.CalledAt, outcome.CalledAfter) = (_outcome.Seconds, outcome.Down);
    }

    private void Watch(SimMember host, HostOutcome outcome)
    {
        if (host.Machine.Booted && !HasMajority(host)) outcome.WithoutMajority += Step;
        var isHeard = _world.Members.Any(other => other != host && Reaches(host, other)) && (host.Mind is not null || host.EtcdUp);
        _silences[host.Number].Note(isHeard, _controls.HasLink(host), Step, outcome);
    }

    private bool HasMajority(SimMember member) =>
        _world.Members.Count(voter => _controls.HasEtcd(voter) && (voter == member || Reaches(member, voter))) >= 2;

    private bool Reaches(SimMember host, SimMember other)
    {
        if (!host.IsUp || !other.IsUp) return false;
        var hasDirectCable = _controls.HasDirectCable && other.IsHost;
        return hasDirectCable || (_controls.HasLink(host) && _controls.HasLink(other));
    }

    private SimMember? HostOf(EverydayGuest guest) =>
        _world.Hosts.FirstOrDefault(host => host.Hypervisor.ProcessOf(guest.Name) is { Guest.IsExecuting: true });

    private bool Serves(SimMember host, EverydayGuest guest)
    {
        if (!host.IsUp || !_controls.HasLink(host) || host.Machine.StorageStalls) return false;
        return _world.Storage.Replicas.Find(replica => replica.Name == guest.Name.Value)?.TakesWritesOn(host) != false;
    }

    private bool Calls(SimMember member, EverydayGuest guest)
    {
        if (!member.IsUp || !_controls.HasLink(member) || member.Mind is not { } agent) return false;
        return GuestAnswers.Of(agent.State, agent.View, agent.Refusals).Any(answer => answer.Vm == guest.Name && answer.NeedsPerson);
    }

    private Outcome Finish()
    {
        _messages?.Finish();
        (_outcome.EndsWithoutQDevice, _outcome.EndsWithoutMajority) = (_world.Corosync.IsQDeviceDead, !_world.Hosts.Any(HasMajority));
        foreach (var (guest, outcome) in EverydaySite.Guests.Zip(_outcome.Guests))
        {
            // A run does not wait for a guest's boot.
            if (!outcome.NeedsPerson) outcome.Down += _bootLeft[guest.Name];
            outcome.Restarts = _processes[guest.Name].Count(process => !process.CameByMigration) - 1;
            outcome.UncleanRestarts = _processes[guest.Name].Count(process => process.HasLostPower);
            outcome.LostWrites = LostWritesOf(guest);
            outcome.IsLeftUnreplicated = IsUnreplicated(guest);
        }
        foreach (var (host, outcome) in _world.Hosts.Zip(_outcome.Hosts))
        {
            outcome.IsOff = !host.Machine.Powered;
            outcome.Cuts = _world.Hits.Count(hit => hit.Host == host.Name);
            outcome.Resets = host.Watchdog.Resets;
            outcome.Boot = (host.Machine.BootTime ?? _world.BootTime).TotalSeconds;
        }
        return _outcome;
    }

    private bool IsUnreplicated(EverydayGuest guest)
    {
        if (SimReplication.Of(_world, guest.Name) is not { } replication || !_world.Hosts.All(each => each.IsUp)) return false;
        return replication.Jobs.Exists(job => !job.IsEnabled || replication.PoolOf(job.Target).Disks.Contains(null));
    }

    /// <summary>A replicated guest writes once a second. On any other storage, a lost write is a breach.</summary>
    private int LostWritesOf(EverydayGuest guest)
    {
        if (SimReplication.Of(_world, guest.Name) is not { } replication) return 0;
        return replication.Writes - replication.PoolOf(replication.Home).Disks[0]!.Writes.Count;
    }
}
