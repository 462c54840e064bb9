using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation.Watching;

/// <summary>No member's headline says "Yes" while a guest has been down for ten seconds.</summary>
internal sealed class HeadlineCheck(WorldModel world, SiteMail mail) : ISiteCheck
{
    private const double NoticedWithin = 10, AskedEvery = 5;

    /// <summary>A host that sends but does not receive is still heard. Only the probes of its etcd show that.</summary>
    private const double OneWayNoticedWithin = 15;

    /// <summary>For each guest that is down, the seconds for which the members could have known that.</summary>
    private readonly Dictionary<VmName, double> _down = [];
    private int _starts;
    private SimMember[] _silent = [];

    public void Look()
    {
        var down = world.WantedGuests.Where(IsKnowablyDown).ToList();
        var started = world.Starts.Skip(_starts).Select(start => start.Vm).ToList();
        _starts = world.Starts.Count;
        var wereSilent = _silent;
        _silent = [.. world.Hosts.Where(IsSilent)];
        var heardAgain = down.Where(vm => world.HostOf(vm) is { } host && wereSilent.Contains(host) && !_silent.Contains(host));
        heardAgain = heardAgain.Concat(down.Where(HasHostJustWoken));
        if (down.Count + _down.Count == 0) return;

        // A guest that has started since the last look, or whose silent host is heard again, is down for a new cause.
        foreach (var back in _down.Keys.Except(down).Concat(started).Concat(heardAgain).ToList()) _down.Remove(back);
        foreach (var vm in down) _down[vm] = _down.GetValueOrDefault(vm) + SiteWatch.Step;
        if (down.FindIndex(IsDue) is not (>= 0 and var due)) return;

        var wrong = mail.Running().Find(views => IsUpToDate(views) && views.Headline().Word == "Yes");
        if (wrong is not null)
            world.Audit.Breach("headline", $"{wrong.Member.Name} says \"Yes\" while {down[due]} has been down for {_down[down[due]]} s");
    }

    /// <summary>It may have sent a heartbeat, and hung again, between two looks.</summary>
    private bool HasHostJustWoken(VmName vm) =>
        world.Journal.State.Vm(vm).Owner is { } owner
        && (world.Time.Now - world.Member(owner.Host).Machine.WokeAt).TotalSeconds <= SiteWatch.Step;

    private bool IsSilent(SimMember host) =>
        !host.IsUp || !world.Members.Any(other => other != host && other.IsUp && world.Carries(host, other));

    private bool IsDue(VmName vm) => _down[vm] >= (OnlySends(vm) ? OneWayNoticedWithin : NoticedWithin) && _down[vm] % AskedEvery == 0;

    private bool OnlySends(VmName vm) =>
        world.HostOf(vm) is { } host && !world.HasLink(host) && world.Members.Remove(host).Any(other => world.Network.Passes(host, other));

    /// <summary>The others learn of a guest on a host that still responds only from that host's entries.</summary>
    private bool IsKnowablyDown(VmName vm)
    {
        if (world.Serves(vm) || world.IsInPeoplesHands(vm)) return false;
        if (world.Journal.State.Vm(vm).Owner is not { } owner || world.Member(owner.Host) is not { IsUp: true } host) return true;
        return !world.HasLink(host) || (world.CanRecord(host) && host.Machine.SearchLag == TimeSpan.Zero);
    }

    /// <summary>A new agent, or one that has stood still, has its time to notice too.</summary>
    private bool IsUpToDate(SimNotifier agent) =>
        agent.Member.HasWorkingAgent
        && agent.Agent.Head.Index >= world.Journal.State.Index
        && (world.Time.Now - agent.Began).TotalSeconds >= NoticedWithin
        && (world.Time.Now - agent.Member.Machine.WokeAt).TotalSeconds >= NoticedWithin;
}
