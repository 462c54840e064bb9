using System.Text.RegularExpressions;
using ActorHa.Agent.Notifications;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation.Watching;

/// <summary>A guest that is down must be named in a message.</summary>
internal sealed class UntoldGuestCheck(WorldModel world, SiteMail mail) : ISiteCheck
{
    /// <summary>The manual's five minutes, and one to notice it.</summary>
    private const double NamedWithin = 360;

    /// <summary>A guest that runs for less may not be reported as back, and then the earlier message still holds.</summary>
    private const double BackAfter = 15;

    /// <summary>For each guest that is down: for how long somebody could have been told, and how many messages came before.</summary>
    private readonly Dictionary<VmName, (double Seconds, int Earlier)> _down = [];

    /// <summary>The guests that a message has named as down, with the seconds for which they have run since.</summary>
    private readonly Dictionary<VmName, double> _named = [];
    private int _messages;

    /// <summary>Whether a guest is down that no message has named yet, although one could be sent.</summary>
    public bool IsPending => _down.Keys.Any(vm => !_named.ContainsKey(vm) && CouldBeTold(vm));

    /// <summary>For how long somebody could have been told of a guest that is down, and was not.</summary>
    public double UntoldFor(VmName vm) => _down.GetValueOrDefault(vm).Seconds;

    public void Look()
    {
        var down = world.WantedGuests.Where(vm => !world.Serves(vm) && !world.IsInPeoplesHands(vm)).ToList();
        foreach (var vm in _named.Keys.Where(world.Serves).ToList())
        {
            _named[vm] += SiteWatch.Step;
            var isToldAsBack = mail.Delivered.Skip(_messages).Any(notice => TellsOf(notice, vm, NotificationKind.Recovery));
            if (isToldAsBack || _named[vm] >= BackAfter) _named.Remove(vm);
        }
        foreach (var back in _down.Keys.Except(down).ToList()) _down.Remove(back);
        foreach (var vm in down) Follow(vm);
        _messages = mail.Delivered.Count;
    }

    private void Follow(VmName vm)
    {
        var (seconds, earlier) = _down.GetValueOrDefault(vm, (0, mail.Delivered.Count));
        if (mail.Delivered.Skip(Math.Max(earlier, _messages)).Any(notice => TellsOf(notice, vm, NotificationKind.Alarm))) _named[vm] = 0;
        if (!_named.ContainsKey(vm) && CouldBeTold(vm)) seconds += SiteWatch.Step;
        _down[vm] = (seconds, earlier);
        if (seconds > NamedWithin) world.Audit.Breach("message", $"{vm} is down, and nobody is told within {NamedWithin} s");
    }

    /// <summary>
    /// Only its own agent can know what has become of a guest on a host that still responds. It reads the disks only with a
    /// majority.
    /// </summary>
    private bool CouldBeTold(VmName vm)
    {
        var owner = world.Journal.State.Vm(vm).Owner is { } recorded ? world.Member(recorded.Host) : null;
        if (owner is { IsUp: true, Machine.StorageStalls: true } && !world.CanRecord(owner)) return false;
        return mail.CanSend && owner is not { IsUp: true, HasWorkingAgent: false };
    }

    private static bool TellsOf(Notice notice, VmName vm, NotificationKind kind) =>
        notice.Kind == kind && NotificationText.Body(notice).Any(line => Regex.IsMatch(line, $@"\b{vm}\b"));
}
