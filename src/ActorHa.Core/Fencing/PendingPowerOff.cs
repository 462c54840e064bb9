namespace ActorHa.Core;

/// <summary>
/// How long a power-off command that a device has accepted may still take effect. An "off" reading does not show that it has, because the
/// host may have lost power for another reason. So members wait a fixed time, however the fence has ended (decision 0048).
/// </summary>
internal static class PendingPowerOff
{
    /// <summary>A chassis may cut the power seconds after it has answered. Every device is allowed at least this long.</summary>
    public static readonly TimeSpan Sluggish = TimeSpan.FromSeconds(5);

    /// <summary>The longest time from a device's answer to the loss of power.</summary>
    public static TimeSpan AfterAnswer(Timers timers) => timers.DevicePatience > Sluggish ? timers.DevicePatience : Sluggish;

    /// <summary>
    /// Whether any member's command could cut the power of a host that is powered on now. A command that is delayed in the network may take
    /// effect much later: the host may boot meanwhile, but gets no VMs (rule 12).
    /// </summary>
    public static bool MayCome(ClusterState s, View v, MemberName host) => Left(s, v, host) > TimeSpan.Zero;

    /// <summary>How much longer <see cref="MayCome"/> holds.</summary>
    public static TimeSpan Left(ClusterState s, View v, MemberName host)
    {
        var h = s.Host(host);
        var timers = s.Config.Timers;
        var wait = AfterAnswer(timers);
        // The member that proved the host off may have measured an even slower device.
        if (v.Fencers.GetValueOrDefault(host)?.StrikesFor is { } seen && seen > wait) wait = seen;
        if (AfterAnswerInDrill(s, host) is { } drilled && drilled > wait) wait = drilled;
        var last = h.SwitchEnded;
        if (!h.OpenSwitches.IsEmpty)
        {
            // An executor that recorded no end may not know that the request is over. It keeps sending while it considers itself quorate,
            // and its last command may still be in flight then.
            wait += timers.QuorumTimeout + timers.DevicePatience;
            last = Math.Max(last, Math.Max(h.OpenSwitches.Max, v.RequestEnded.GetValueOrDefault(host)));
        }
        return last == 0 ? TimeSpan.Zero : wait - v.SinceLearned(last);
    }

    /// <summary>
    /// A drill is where a device turns out to be later than <see cref="AfterAnswer"/>. The power-off is repeated meanwhile, and each
    /// repetition may take as long as the first. Null = no drill has proven the host off, or the usual wait is enough.
    /// </summary>
    private static TimeSpan? AfterAnswerInDrill(ClusterState s, MemberName host)
    {
        if (s.Host(host).Drill is not { Off: > 0 } drill) return null;
        // One measurement is no upper bound, so it is doubled.
        if (drill.Visible is { } delay) return delay > AfterAnswer(s.Config.Timers) ? delay * 2 : null;
        // Without a measurement, the device may be as late as a drill allows.
        return UnneededFences.OrderLasts;
    }
}
