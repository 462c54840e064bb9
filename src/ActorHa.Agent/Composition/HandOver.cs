using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Composition;

/// <summary>What a host that goes down still owns.</summary>
/// <param name="HandsOff">Nothing is stopped or given up: maintenance, or no majority is left that could record it.</param>
/// <param name="Vms">Its VMs, each with the time for its guest's own shutdown.</param>
public sealed record OwnedVms(bool HandsOff, IReadOnlyList<(VmName Vm, TimeSpan Grace)> Vms)
{
    /// <summary>How long they may take to be migrated, before those that are left are stopped.</summary>
    public TimeSpan MigrationTime { get; init; }

    /// <summary>How long one of them may wait for others to stop first.</summary>
    public TimeSpan OrderTime { get; init; }

    /// <summary>How long it may take to send the last writes of replicated VMs; zero = none is left to send.</summary>
    public TimeSpan SendTime { get; init; }

    /// <summary>How long it may take until all have stopped.</summary>
    public TimeSpan LongestTime => MigrationTime + OrderTime + SendTime + Vms.Select(vm => vm.Grace).DefaultIfEmpty().Max();

    /// <summary>What a host owns by what its mind knows.</summary>
    public static OwnedVms By(MemberName host, ClusterState s, View v) =>
        new(
            s.Maintenance is not null || !v.Quorate,
            [.. s.Vms.Keys.Where(vm => s.Owns(host, vm)).Select(vm => (vm, s.StopGraceOf(vm)))])
        {
            MigrationTime = s.Config.Policies.Shutdown == ShutdownPolicy.Migrate ? s.Config.Policies.MigrationTimeout : TimeSpan.Zero,
            OrderTime = VmRelations.Of(s.Config.Vms).Ordered.Any(vm => s.Owns(host, vm)) ? StopOrder.Limit : TimeSpan.Zero,
            SendTime = s.Vms.Keys.Any(vm => ReplicaHosts.IsToSend(s, vm, host)) ? s.Config.Policies.MigrationTimeout : TimeSpan.Zero,
        };
}

/// <summary>
/// A host that goes down gives its VMs up before its agent ends, for then the init system signals their processes, and QEMU ends at once
/// without a word to its guest. Where nothing can be given up (no majority, maintenance) the guests are asked all the same.
/// </summary>
/// <param name="look">What is still owned; null where the journal was never read.</param>
/// <param name="hypervisor">Null on a witness.</param>
/// <param name="wait">Told each second how much longer the init system must have patience.</param>
/// <param name="time">Monotonic clock.</param>
public sealed class HandOver(Func<OwnedVms?> look, IHypervisor? hypervisor, Action<TimeSpan> wait, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan More = TimeSpan.FromSeconds(30);

    /// <summary>Beyond the longest grace: a kill, a search, a flush, an entry, and the grace of one that was just starting.</summary>
    private static readonly TimeSpan Beyond = TimeSpan.FromSeconds(60);

    /// <summary>Ends when nothing is owned any more, when the guests have ended, or when all have had their time.</summary>
    /// <param name="accepted">Whether it is recorded that this host leaves.</param>
    public async Task RunAsync(bool accepted)
    {
        var began = time.GetTimestamp();
        var most = Beyond + (look()?.LongestTime ?? default);
        TimeSpan Past() => time.GetElapsedTime(began);
        if (accepted)
        {
            await UntilAsync(() => !IsAwaited() || Past() > most);
            if (Past() > most) return;
        }
        if (hypervisor is null || look() is not { Vms: var left }) return;
        var ends = left.Select(v => hypervisor.StopAsync(v.Vm, v.Grace, CancellationToken.None)).ToArray();
        // A majority that has come back may still record that they are given up: then nobody needs a proof that this host is off.
        await UntilAsync(() => (ends.All(e => e.IsCompleted) && !(accepted && IsAwaited())) || Past() > most + most);
    }

    private bool IsAwaited() => look() is { HandsOff: false } and ({ Vms.Count: > 0 } or { SendTime.Ticks: > 0 });

    private async Task UntilAsync(Func<bool> done)
    {
        long? told = null;
        while (!done())
        {
            if (told is not { } t || time.GetElapsedTime(t) > Second)
            {
                wait(More);
                told = time.GetTimestamp();
            }
            await Task.Delay(Pause, time);
        }
    }
}
