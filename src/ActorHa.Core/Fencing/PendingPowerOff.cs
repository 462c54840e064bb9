namespace ActorHa.Core;

/// <summary>
/// For how long an order to switch off that a device has taken may still cut the power. Darkness does not say that it has: the host may
/// have been dark before, or have gone dark by itself. So time is waited for, however the fence has ended (decision 0048).
/// </summary>
internal static class PendingPowerOff
{
    /// <summary>A chassis may cut the power seconds after it has answered: so much is granted to any, before a drill has told.</summary>
    public static readonly TimeSpan Sluggish = TimeSpan.FromSeconds(5);

    /// <summary>The longest time from a device's answer to darkness.</summary>
    public static TimeSpan AfterAnswer(Timers timers) => timers.DevicePatience > Sluggish ? timers.DevicePatience : Sluggish;

    /// <summary>
    /// Whether an order of anybody's may cut the power of a host that comes on now. One that was lost on its way may strike for much
    /// longer: a host comes on meanwhile, and waits with its VMs (rule 12).
    /// </summary>
    public static bool MayCome(ClusterState s, View v, MemberName host) => Left(s, v, host) > TimeSpan.Zero;

    /// <summary>For how long that is still so.</summary>
    public static TimeSpan Left(ClusterState s, View v, MemberName host)
    {
        var h = s.Host(host);
        var timers = s.Config.Timers;
        var wait = AfterAnswer(timers);
        // Who proved the host off may have seen that its device is slower still.
        if (v.Fencers.GetValueOrDefault(host)?.StrikesFor is { } seen && seen > wait) wait = seen;
        var last = h.SwitchEnded;
        if (!h.OpenSwitches.IsEmpty)
        {
            // An executor that recorded no end may not know that the request is over. It sends for as long as it takes itself for
            // quorate, and its last order is on its way then.
            wait += timers.QuorumTimeout + timers.DevicePatience;
            last = Math.Max(last, Math.Max(h.OpenSwitches.Max, v.RequestEnded.GetValueOrDefault(host)));
        }
        return last == 0 ? TimeSpan.Zero : wait - v.SinceLearned(last);
    }
}
