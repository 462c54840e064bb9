using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Composition;

/// <summary>The VMs that a host still owns while it shuts down.</summary>
/// <param name="CannotRelease">True in maintenance and without quorum, when the cluster stops no VM.</param>
/// <param name="Vms">The host's VMs, each with the time for its guest's own shutdown.</param>
public sealed record OwnedVms(bool CannotRelease, IReadOnlyList<(VmName Vm, TimeSpan Grace)> Vms)
{
    /// <summary>Whether the VMs are released once their guests have ended. That needs only the quorum.</summary>
    public bool ReleasesEnded { get; init; }

    /// <summary>How long they may take to be migrated, before those that are left are stopped.</summary>
    public TimeSpan MigrationTime { get; init; }

    /// <summary>How long one of them may wait for others to stop first.</summary>
    public TimeSpan OrderTime { get; init; }

    /// <summary>How long it may take to send the last writes of replicated VMs; zero = none is left to send.</summary>
    public TimeSpan SendTime { get; init; }

    /// <summary>How long it may take until all have stopped.</summary>
    public TimeSpan MaxTime => MigrationTime + OrderTime + SendTime + Vms.Select(vm => vm.Grace).DefaultIfEmpty().Max();

    /// <summary>Reads a host's VMs from the decision loop's state.</summary>
    public static OwnedVms By(MemberName host, ClusterState s, View v) =>
        new(
            s.Maintenance is not null || !v.Quorate,
            [.. s.Vms.Keys.Where(vm => s.Owns(host, vm)).Select(vm => (vm, s.StopGraceOf(vm)))])
        {
            ReleasesEnded = v.Quorate,
            MigrationTime = s.Config.Policies.Shutdown == ShutdownPolicy.Migrate ? s.Config.Policies.MigrationTimeout : TimeSpan.Zero,
            OrderTime = VmRelations.Of(s.Config.Vms).Ordered.Any(vm => s.Owns(host, vm)) ? StopOrder.Limit : TimeSpan.Zero,
            SendTime = s.Vms.Keys.Any(vm => ZfsReplicaHosts.IsToSend(s, vm, host)) ? s.Config.Policies.MigrationTimeout : TimeSpan.Zero,
        };
}

/// <summary>
/// Keeps the agent of a host that is shutting down alive until its VMs are released. After the agent exits, the init system signals QEMU,
/// which quits without shutting its guest down. If the cluster stops no VM (no quorum, or maintenance), this class shuts the guests
/// down itself.
/// </summary>
/// <param name="look">Returns the VMs that are still owned; null if the journal was never read.</param>
/// <param name="hypervisor">Null on a witness.</param>
/// <param name="wait">Called every second to extend the init system's stop timeout.</param>
/// <param name="time">Monotonic clock.</param>
public sealed class ShutdownHandover(Func<OwnedVms?> look, IHypervisor? hypervisor, Action<TimeSpan> wait, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Extension = TimeSpan.FromSeconds(30);

    /// <summary>Added to the longest stop-grace, for a kill, a scan, a flush, a journal entry, and a VM that was just starting.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(60);

    /// <summary>Completes when all VMs are released, their guests have stopped, or the time is up.</summary>
    /// <param name="accepted">Whether it is recorded that this host leaves.</param>
    public async Task RunAsync(bool accepted)
    {
        var began = time.GetTimestamp();
        var limit = Margin + (look()?.MaxTime ?? default);
        TimeSpan Past() => time.GetElapsedTime(began);
        if (accepted)
        {
            await UntilAsync(() => !IsAwaited() || Past() > limit);
            if (Past() > limit) return;
        }
        if (hypervisor is null || look() is not { Vms: var left }) return;
        var ends = left.Select(v => hypervisor.StopAsync(v.Vm, v.Grace, CancellationToken.None)).ToArray();
        // In maintenance, or if the quorum returns, the releases are recorded now, and this host need not be fenced.
        bool IsReleaseDue() => IsAwaited() || look() is { ReleasesEnded: true, Vms.Count: > 0 };
        await UntilAsync(() => (ends.All(e => e.IsCompleted) && !(accepted && IsReleaseDue())) || Past() > limit + limit);
    }

    private bool IsAwaited() => look() is { CannotRelease: false } and ({ Vms.Count: > 0 } or { SendTime.Ticks: > 0 });

    private async Task UntilAsync(Func<bool> done)
    {
        long? told = null;
        while (!done())
        {
            if (told is not { } t || time.GetElapsedTime(t) > Second)
            {
                wait(Extension);
                told = time.GetTimestamp();
            }
            await Task.Delay(Pause, time);
        }
    }
}
