using System.Diagnostics;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// Proxmox VE's own quorum, without which it starts nothing. It is told to expect one vote only when every other node of its cluster is a
/// host of ours and proven off: two parts of a cluster that both have quorum would both write to <c>/etc/pve</c>.
/// </summary>
/// <param name="files">Where quorum and nodes are read.</param>
/// <param name="hosts">Knows which hosts are proven off.</param>
/// <param name="device">Changes the QDevice's vote.</param>
/// <param name="self">This host.</param>
/// <param name="timeout">How long quorum may take to return.</param>
/// <param name="pvecm">Runs <c>pvecm</c> with these arguments; null, or its error.</param>
/// <param name="log">The log.</param>
internal sealed class ProxmoxQuorumControl(
    ProxmoxClusterFiles files,
    HostFenceStates hosts,
    QDeviceControl device,
    MemberName self,
    TimeSpan timeout,
    Func<string[], string?> pvecm,
    Action<string> log)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>Asking costs a Perl program, so the checks of all VMs share one answer.</summary>
    private static readonly TimeSpan StatusLifetime = TimeSpan.FromSeconds(3);

    private readonly Lock _asking = new();
    private (long At, bool IsDown)? _status;
    private long _blockedSince;
    private bool _hasWarned;

    /// <summary>Whether quorum is missing, and proof that our other hosts are off would bring it back.</summary>
    internal bool NeedsOthersOff()
    {
        if (HasQuorum()) return false;
        if (OtherNodes() is not { } others || !others.TrueForAll(hosts.Has)) return false;
        return !others.TrueForAll(hosts.IsProvenOff) && !IsCorosyncDown();
    }

    /// <summary>Names what Proxmox lacks here to start a VM; null if it has quorum or may take it.</summary>
    /// <param name="home">The node that has the VM, and whose vote a failover would lack.</param>
    internal string? Lack(MemberName home)
    {
        if (HasQuorum()) return LackWithout(home);
        if (IsCorosyncDown()) return "a running corosync (systemctl status corosync)";
        return MayRunAlone() ? null : "quorum in Proxmox (pvecm status)";
    }

    /// <summary>Logs once that the cluster has only two votes.</summary>
    internal void WarnOfTwoVotes()
    {
        var warn = files.Corosync().NeedsBothNodes;
        if (warn && !_hasWarned)
            log("Proxmox has two votes and no QDevice: while one host is off, no VM starts on the other until ActorHa has proven it off. "
                + "To avoid that delay, add a QDevice on the witness (pvecm qdevice setup)");
        _hasWarned = warn;
    }

    /// <summary>Gets quorum where that is allowed. Returns at once where it is not.</summary>
    /// <returns>Null when Proxmox VE has quorum here.</returns>
    internal StartRefusal? Ensure(CancellationToken cancel)
    {
        if (HasQuorum()) return null;
        if (!MayRunAlone()) return IsCorosyncDown() ? CorosyncDown : Waiting();
        if (files.Corosync().DeviceVotes > 0 && LowerDeviceVote() is { } notLowered) return notLowered;
        if (HasQuorum()) return null;
        if (!MayRunAlone()) return Waiting();
        var error = pvecm(["expected", "1"]);
        if (SaysCorosyncIsDown(error)) return CorosyncDown;
        var refused = error is null ? "" : $", which failed: {error}";
        log($"Proxmox has no quorum, and every other host is proven off: running pvecm expected 1{refused}");
        for (var began = Stopwatch.GetTimestamp(); !HasQuorum(); cancel.WaitHandle.WaitOne(Pause))
        {
            if (cancel.IsCancellationRequested) return StartRefusal.Cancelled;
            if (error is not null || Stopwatch.GetElapsedTime(began) > timeout) return new StartRefusal($"{NoQuorum}{refused}");
        }

        return null;
    }

    /// <summary>See <see cref="Ports.IHasQuorumDevice.LookAtDeviceAsync"/>.</summary>
    internal (DeviceVote Vote, bool IsMissing) LookAtDevice()
    {
        if (files.IsKnownAbsent) return (DeviceVote.NeverLowered, false);
        var corosync = files.Corosync();
        // The reading also serves LackWithout. Two nodes without a QDevice need none, because a proof replaces the other's vote.
        var status = corosync.DeviceVotes > 0 || corosync.Nodes.Count > 2 ? device.Look() : null;
        if (corosync.DeviceVotes == 0) return (DeviceVote.NeverLowered, false);
        var vote = status switch
        {
            { IsLowered: true } => DeviceVote.Lowered,
            // A reload has put the vote back, and it is about to be lowered again.
            { Nodes: 1, IsQuorate: false } when device.IsChanged => DeviceVote.Lowered,
            // corosync is restarting, and the vote is lowered again when it runs.
            null when device.IsChanged => DeviceVote.Lowered,
            _ when hosts.IsCurrent && OtherNodes()?.TrueForAll(hosts.Has) != true => DeviceVote.NeverLowered,
            { Nodes: 1, IsQuorate: true, DeviceVotesHere: true } => DeviceVote.Confirmed,
            _ => DeviceVote.Unconfirmed,
        };
        return (vote, status is { DeviceVotesHere: false });
    }

    /// <summary>See <see cref="Ports.IHasQuorumDevice.HasQuorumAsync"/>.</summary>
    internal bool? LookAtQuorum() => files.HasOwnNode ? files.HasQuorum : null;

    /// <summary>See <see cref="Ports.IHasQuorumDevice.RestoreVoteAsync"/>.</summary>
    internal void RestoreVote(bool isOtherHostRunning)
    {
        if (device.IsChanged && files.Corosync().DeviceVotes is > 0 and var votes) device.Restore(votes, isOtherHostRunning, MayLowerVote);
    }

    private StartRefusal? LowerDeviceVote()
    {
        if (!hosts.IsCurrent) return new StartRefusal($"{NoQuorum}, and neither has ActorHa") { IsBlocked = true };
        try
        {
            device.Lower(MayLowerVote);
            return null;
        }
        catch (IOException e)
        {
            return new StartRefusal($"{NoQuorum}, and the QDevice's vote cannot be lowered: {e.Message}");
        }
    }

    /// <summary>A member without ActorHa's quorum could not tell the others, and would not learn that a host has returned.</summary>
    private bool MayLowerVote() => hosts.IsCurrent && MayRunAlone();

    /// <summary>What is missing if that node's death would cost the quorum, and leave a node that is not proven off.</summary>
    private string? LackWithout(MemberName home)
    {
        if (home == self || hosts.IsProvenOff(home)) return null;
        if (device.Newest is not { } status) return null;
        var corosync = files.Corosync();
        var votes = corosync.Nodes.ToLookup(node => files.MemberOf(node.Name), node => status.Votes.GetValueOrDefault(node.Id ?? -1));
        var lost = votes[home].Sum();
        if (lost == 0 || lost <= status.SpareVotes) return null;
        if (OtherNodes()?.TrueForAll(node => node == home || hosts.IsProvenOff(node)) == true) return null;
        if (corosync.DeviceVotes > 0 && !status.DeviceVotesHere) return "a QDevice that votes (pvecm status)";
        var offline = votes.Where(node => node.Sum() == 0).Select(node => node.Key).ToList();
        var cause = offline.Count > 0 ? $"offline: {string.Join(", ", offline)}" : "pvecm status";
        return $"enough votes for Proxmox's quorum without {home} ({cause})";
    }

    private string NoQuorum => $"Proxmox starts nothing on {self}: it has no quorum";

    private StartRefusal CorosyncDown => new($"Proxmox starts nothing on {self}: corosync is not running (systemctl status corosync)");

    private StartRefusal Waiting()
    {
        var others = OtherNodes();
        var strangers = others?.FindAll(node => !hosts.Has(node)) ?? [];
        var reason = (others, strangers) switch
        {
            (null, _) => "corosync.conf does not list this node",
            (_, [_, ..]) => $"its cluster has nodes that ActorHa cannot prove off ({string.Join(", ", strangers)})",
            _ when others.FindAll(node => !hosts.IsProvenOff(node)) is [_, ..] up => $"{string.Join(", ", up)} is not proven off",
            _ => "the other nodes have only just been proven off",
        };
        // With a third vote the other host may hold the quorum. A failure lets the VM go there; waiting would keep it down for good.
        Interlocked.CompareExchange(ref _blockedSince, Stopwatch.GetTimestamp(), 0);
        var isRecent = Stopwatch.GetElapsedTime(Volatile.Read(ref _blockedSince)) < timeout;
        return new StartRefusal($"{NoQuorum}, and {reason}") { IsBlocked = isRecent || files.Corosync().NeedsBothNodes };
    }

    private bool HasQuorum()
    {
        if (!files.HasQuorum) return false;
        Volatile.Write(ref _blockedSince, 0);
        return true;
    }

    private bool MayRunAlone() => OtherNodes()?.TrueForAll(hosts.IsProvenOff) == true;

    /// <summary>Null where this node is not listed itself: then the list is not the cluster's.</summary>
    private List<MemberName>? OtherNodes()
    {
        var nodes = files.ClusterNodes();
        return nodes.Remove(self) ? nodes : null;
    }

    private bool IsCorosyncDown()
    {
        lock (_asking)
        {
            if (_status is { } last && Stopwatch.GetElapsedTime(last.At) < StatusLifetime) return last.IsDown;
            var isDown = SaysCorosyncIsDown(pvecm(["status"]));
            _status = (Stopwatch.GetTimestamp(), isDown);
            return isDown;
        }
    }

    /// <summary>corosync's tools print "Cannot initialize CMAP service" when its daemon is not there.</summary>
    private static bool SaysCorosyncIsDown(string? error) => error?.Contains("Cannot initialize", StringComparison.Ordinal) == true;
}
