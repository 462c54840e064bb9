namespace ActorHa.Core;

/// <summary>Rule 8: how many hosts may be fenced at once, and how many must stay eligible.</summary>
internal static class FenceBrake
{
    /// <summary>
    /// Rule 8: of two hosts, at most one has a fence pending. Of more, a majority stays eligible, which prevents mass fencing.
    /// </summary>
    /// <param name="s">Committed state.</param>
    /// <param name="host">The host to be fenced.</param>
    /// <param name="mayLeaveHalf">Half of the hosts are enough, see <see cref="MayLeaveHalf"/>.</param>
    public static string? WhyNot(ClusterState s, MemberName host, bool mayLeaveHalf = false)
    {
        var hosts = s.Config.Hosts.Keys.Count(h => h == host || s.Host(h).Counts);
        var needed = hosts <= 2 ? 1 : (hosts / 2) + 1;
        var left = s.Config.Hosts.Keys.Count(h => h != host && s.Host(h).IsFit);
        if (mayLeaveHalf && hosts > 2) needed = (hosts + 1) / 2;
        var closed = s.Config.Hosts.Keys.Where(h => h != host && s.Host(h).TakesFenceSlot).ToList();
        if (mayLeaveHalf && left >= needed && closed.Count >= MaxClosed(s))
            return $"{host} may not be fenced yet: the fence of {string.Join(" or ", closed)} must end first";
        return left >= needed ? null : $"{host} may not be fenced: only {left} other host(s) eligible to take over, {needed} needed";
    }

    /// <summary>
    /// Whether a fence may leave only half of the hosts: two of four with a witness, or three of six, can have the quorum. Not if the
    /// host still responds, because the quorum may depend on its etcd member.
    /// </summary>
    public static bool MayLeaveHalf(Verdict verdict) => verdict is Verdict.Silent or Verdict.PoweredOff;

    /// <summary>The next request, which <see cref="WhyNot"/> has allowed.</summary>
    public static FenceRequested Requested(ClusterState s, MemberName host, MemberName asker, FenceReason reason, string? person = null)
    {
        var request = new FenceRequested(s.LastEpoch.Next(), host, s.Host(host).Joined, asker, person)
        {
            LeavesHalf = WhyNot(s, host) is not null,
        };
        return request.Reason == reason ? request : request with { RecordedReason = reason };
    }

    /// <summary>How many hosts may have a fence pending at once.</summary>
    public static int MaxClosed(ClusterState s) => Math.Max(1, (s.Config.Hosts.Count - 1) / 2);
}

/// <summary>
/// A fence has had no result for so long that others no longer wait for it. Its host stays ineligible, and fences nobody.
/// </summary>
[Since("0.4.0")]
public sealed record FenceStalled(Epoch Request, MemberName Host) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Host(Host).Request is { } open && open.Number == Request
        ? s.With(Host, h => h with { Request = open with { IsStalled = true } })
        : s;
}
