using System.Diagnostics;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// Proxmox VE's own quorum, without which it starts nothing. It is told to expect one vote only when every other node of its cluster is a
/// host of ours and proven off: two parts of a cluster that both have quorum would both write to <c>/etc/pve</c>.
/// </summary>
/// <param name="files">Where quorum and nodes are read.</param>
/// <param name="hosts">Knows which hosts are proven off.</param>
/// <param name="self">This host.</param>
/// <param name="timeout">How long quorum may take to return.</param>
/// <param name="pvecm">Runs <c>pvecm</c> with these arguments; null, or its error.</param>
/// <param name="log">The log.</param>
internal sealed class ProxmoxQuorumControl(
    ProxmoxClusterFiles files, HostFenceStates hosts, MemberName self, TimeSpan timeout, Func<string[], string?> pvecm, Action<string> log)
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

    /// <summary>Names what Proxmox lacks here to start any VM; null if it has quorum or may take it.</summary>
    internal string? Lack()
    {
        if (HasQuorum()) return null;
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
