namespace ActorHa.Core;

/// <summary>What a host has done with the vote of its hypervisor's quorum device (Proxmox VE's QDevice).</summary>
public enum DeviceVote
{
    /// <summary>The device is not known to vote for this host alone, so a start may have to lower its vote.</summary>
    Unconfirmed,

    /// <summary>This host never lowers a vote: there is no device, or the hypervisor's cluster has nodes that are not ours.</summary>
    NeverLowered,

    /// <summary>The hypervisor has dropped all other nodes, and the device gives this host quorum.</summary>
    Confirmed,

    /// <summary>This host has set the device's vote to zero, to have quorum alone.</summary>
    Lowered,
}

/// <summary>This host's driver has looked at the quorum device.</summary>
public sealed record DeviceVoteReported(DeviceVote Vote) : LocalReport;

/// <summary>A host's newest <see cref="DeviceVoteRecorded"/>, and the entry that holds it.</summary>
public sealed record RecordedDeviceVote(DeviceVote Vote, long Index);

/// <summary>A host tells the other members what it has done with the quorum device's vote.</summary>
[Since("0.6.0")]
public sealed record DeviceVoteRecorded(MemberName Host, DeviceVote Vote) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Host, h => h with { DeviceVote = new(Vote, index) });
}

/// <summary>
/// Keeps hosts off while the last host has its hypervisor's quorum without the quorum device. The device may be dead only for that host.
/// A node that boots and reaches only the device would then have quorum too, and both would change the hypervisor's configuration.
/// </summary>
public static class HypervisorQuorum
{
    /// <summary>A failover that needs the vote lowered has lowered it within this time after the proof.</summary>
    public static readonly TimeSpan LoweredWithin = TimeSpan.FromSeconds(60);

    /// <summary>Why no policy may power this host on; null when the hypervisor's quorum is no obstacle.</summary>
    public static Refusal? WhyNoAutomaticPowerOn(ClusterState s, View v, MemberName host)
    {
        foreach (var (survivor, state) in s.EachHost())
        {
            // A lowered vote ends with the boot that lowered it.
            var isOff = survivor != v.Self && (!state.IsLiving || v.Peer(survivor).Verdict == Verdict.PoweredOff);
            if (survivor == host || isOff) continue;
            if (KnownVote(s, v, survivor) == DeviceVote.Lowered)
                return new(
                    host.Value,
                    $"{host} stays off: {survivor} has Proxmox's quorum without the QDevice. Repair the QDevice, "
                    + $"or check the network between the hosts and run actorha power on {host}",
                    AlarmKind.NoTolerance);
            if (MayBeLowering(s, v, survivor, host))
                return new(host.Value, $"{host} is not powered on yet: it is not known whether the QDevice votes for {survivor}");
        }
        return null;
    }

    /// <summary>A host records a lowered vote and its return. The last host also records what it has found since each fence.</summary>
    internal static Decision? Report(ClusterState s, View v, Refusals no)
    {
        var me = s.Host(v.Self);
        if (v.DeviceVote is not { } vote || me.Boot != v.Boot) return null;
        var recorded = RecordedVote(s, v.Self);
        if (vote == recorded) return null;
        var isAwaited = MayLower(s, v.Self) && s.Hosts.Values.Any(host => host.SwitchedOff is not null);
        if (!isAwaited && vote != DeviceVote.Lowered && recorded != DeviceVote.Lowered) return null;
        return Decision.Record("device-vote", Describe(v.Self, recorded, vote), new DeviceVoteRecorded(v.Self, vote));
    }

    // No news is no permission, because of this race:
    // 1. The host is proven off, and its failover is recorded.
    // 2. The policy powers it on.
    // 3. Seconds later the survivor's hypervisor drops that node, and only then finds that the device does not vote.
    private static bool MayBeLowering(ClusterState s, View v, MemberName survivor, MemberName host)
    {
        if (!MayLower(s, survivor)) return false;
        var vote = KnownVote(s, v, survivor);
        if (vote == DeviceVote.NeverLowered) return false;
        // A member without quorum may have missed the survivor's newest record.
        if (vote is null || (survivor != v.Self && !v.Quorate)) return true;
        return vote == DeviceVote.Unconfirmed && v.SinceLearned(s.Host(host).LastFenced) < LoweredWithin;
    }

    /// <summary>A driver lowers the vote only when every other host is proven off.</summary>
    private static bool MayLower(ClusterState s, MemberName survivor) =>
        s.Config.Hosts.Keys.All(other => other == survivor || !s.Host(other).IsLiving)
        && s.Derived.AnyOwnQuorum;

    private static DeviceVote? KnownVote(ClusterState s, View v, MemberName survivor) =>
        survivor == v.Self ? v.DeviceVote : RecordedVote(s, survivor);

    /// <summary>A lowered vote counts until it is taken back. Any other record says nothing about a later fence.</summary>
    private static DeviceVote? RecordedVote(ClusterState s, MemberName survivor)
    {
        if (s.Host(survivor).DeviceVote is not { } record) return null;
        var isCurrent = record.Vote == DeviceVote.Lowered || s.Hosts.Values.All(host => host.LastFenced <= record.Index);
        return isCurrent ? record.Vote : null;
    }

    private static string Describe(MemberName host, DeviceVote? before, DeviceVote now) => (before, now) switch
    {
        (_, DeviceVote.Lowered) => $"the QDevice does not vote, so {host} has lowered its vote: no host is powered on automatically",
        (DeviceVote.Lowered, DeviceVote.Confirmed) => $"the QDevice has its vote back on {host}",
        (DeviceVote.Lowered, _) => $"{host} no longer lowers the QDevice's vote, and does not know whether the QDevice votes",
        (_, DeviceVote.Confirmed) => $"the QDevice votes for {host}",
        (_, DeviceVote.NeverLowered) => $"{host} has no QDevice whose vote it would lower",
        _ => $"{host} waits for the QDevice's vote",
    };
}
