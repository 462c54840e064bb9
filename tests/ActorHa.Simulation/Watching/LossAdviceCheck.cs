using ActorHa.Agent.Notifications;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation.Watching;

/// <summary>No headline or message offers to give up a guest's writes while their host is booting, joining or sending.</summary>
internal sealed class LossAdviceCheck : ISiteCheck
{
    /// <summary>The power of a host that is off is read every half minute.</summary>
    private const double NoticedWithin = 40;

    /// <summary>A host that has booted joins, and sends the last writes, within this time.</summary>
    private const double SendsWithin = 20;

    private readonly WorldModel _world;
    private readonly SiteMail _mail;

    /// <summary>For how long each host has been on its way back in sight of the other, and for how long of that it has been up.</summary>
    private readonly (double Seconds, double Up)[] _returning = new (double, double)[2];

    public LossAdviceCheck(WorldModel world, SiteMail mail)
    {
        (_world, _mail) = (world, mail);
        mail.OnNotice += notice => Check(notice.Kind == NotificationKind.End ? "" : string.Join('\n', NotificationText.Body(notice)));
    }

    public void Look()
    {
        foreach (var host in _world.Hosts)
        {
            var (seconds, up) = _returning[host.Number];
            var isReturning = host.Machine.Runs && IsInSight(host);
            _returning[host.Number] = isReturning ? (seconds + SiteWatch.Step, host.IsUp ? up + SiteWatch.Step : 0) : default;
        }
        var isDue = _world.Time.Now.Seconds % NotificationCoordinator.Every.TotalSeconds < SiteWatch.Step;
        if (!isDue || !Awaiting().Any()) return;
        foreach (var views in _mail.Running().Where(views => views.Member.HasWorkingAgent)) Check(views.Headline().Sentence);
    }

    private bool IsInSight(SimMember host) =>
        _world.OtherHost(host, salt: 0) is var other && _world.CanRecord(other) && _world.Chassis.Shows(other, host);

    /// <summary>The guests that are down, and whose newest data is on a returning host. After a recovery, a person chooses.</summary>
    private IEnumerable<VmName> Awaiting() =>
        from vm in _world.WantedGuests
        where _world.HostOf(vm) is null && _world.Journal.State.Vm(vm) is { IsReplicaUnknown: false, Replication: not { Chosen: not null } }
        let home = SimReplication.Of(_world, vm)?.Home
        where home is not null && _returning[home.Number] is { Seconds: > NoticedWithin, Up: < SendsWithin }
        select vm;

    private void Check(string text)
    {
        foreach (var vm in Awaiting().Where(vm => text.Contains($"actorha vm start {vm} --use-copy-on", StringComparison.Ordinal)))
            _world.Audit.Breach("advice", $"people are offered a loss of the writes of {vm}, whose host is on its way back: {text}");
    }
}
