using System.Collections.Concurrent;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Vms;

/// <summary>
/// Guests of this host that stand still while their processes live: their hypervisor has stopped them, they panicked, or wait for their
/// disk. The cluster takes them for running, and starts nothing anew: people must know.
/// </summary>
/// <param name="host">This host: the other members show its alarms, too.</param>
public sealed class GuestTroubles(MemberName host)
{
    private readonly ConcurrentDictionary<VmName, VmNotice> _stand = new();

    /// <summary>What needs a person.</summary>
    public IEnumerable<AlarmDto> Alarms => _stand.OrderBy(vm => vm.Key).Select(vm => AlarmOf(vm.Key, vm.Value.Detail));

    /// <summary>The hypervisor has noticed something.</summary>
    public void Hear(VmNotice notice)
    {
        if (notice.Kind is VmNoticeKind.Stopped or VmNoticeKind.GuestPanicked) _stand[notice.Vm] = notice;
        // An I/O error alone may be the guest's to bear.
        else if (notice.Kind != VmNoticeKind.IoError) _stand.TryRemove(notice.Vm, out _);
    }

    /// <summary>
    /// These are all that run here. Who ended by our own order is told by no notice, and may have been started anew since the last search.
    /// </summary>
    public void Found(IEnumerable<FoundVm> running)
    {
        var there = running.Select(found => (found.Vm, found.Pid)).ToHashSet();
        foreach (var gone in _stand.Where(vm => !there.Contains((vm.Key, vm.Value.Pid)))) _stand.TryRemove(gone);
    }

    private AlarmDto AlarmOf(VmName vm, string why) =>
        new("guest-stands-still", $"{vm} runs on {host}, and its guest stands still: {why}");
}
