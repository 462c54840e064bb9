using System.Collections.Concurrent;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Vms;

/// <summary>
/// Tracks this host's guests whose process exists but that do not run: paused, stopped by the hypervisor, panicked, or waiting for a
/// disk. It raises alarms, because without a health block the cluster does not restart them.
/// </summary>
/// <param name="host">This host: the other members show its alarms, too.</param>
/// <param name="time">The clock; null = the system's.</param>
public sealed class GuestStateMonitor(MemberName host, TimeProvider? time = null)
{
    /// <summary>Snapshots, backups and migrations pause a guest for seconds.</summary>
    private static readonly TimeSpan LongPause = TimeSpan.FromMinutes(1);

    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private readonly ConcurrentDictionary<VmName, HaltedGuest> _halted = new();

    /// <summary>Whether this guest's failure is recorded. The health rules then restart it, or raise their own alarm.</summary>
    public Func<VmName, bool> HasFailed { get; init; } = _ => false;

    /// <summary>One alarm for each guest that is hung, or has been paused for long.</summary>
    public IEnumerable<AlarmDto> Alarms => _halted.ToArray()
        .Where(vm => IsAlarming(vm.Value) && !HasFailed(vm.Key))
        .OrderBy(vm => vm.Key)
        .Select(vm => AlarmOf(vm.Value.Notice));

    /// <summary>The VMs whose guests are paused, for whatever reason and however briefly.</summary>
    public IEnumerable<VmName> Paused => _halted.Where(vm => vm.Value.Notice.Kind != VmNoticeKind.GuestPanicked).Select(vm => vm.Key);

    /// <summary>Raised for each notice, on the thread of the host's watcher. A handler must not block.</summary>
    public event Action<VmNotice>? Heard;

    /// <summary>The newest notice about each guest that does not run.</summary>
    public IEnumerable<VmNotice> Standing => _halted.Values.Select(guest => guest.Notice);

    /// <summary>Processes an event from the hypervisor.</summary>
    public void Hear(VmNotice notice)
    {
        switch (notice.Kind)
        {
            case VmNoticeKind.Stopped or VmNoticeKind.GuestPanicked or VmNoticeKind.Paused:
                var isSame = _halted.TryGetValue(notice.Vm, out var before) && before.Notice.Pid == notice.Pid;
                _halted[notice.Vm] = new HaltedGuest(notice, isSame ? before!.Since : _time.GetTimestamp());
                break;
            case VmNoticeKind.Resumed or VmNoticeKind.Exited or VmNoticeKind.GuestShutdown:
                _halted.TryRemove(notice.Vm, out _);
                break;
        }
        Heard?.Invoke(notice);
    }

    /// <summary>
    /// Forgets the guests whose process a scan has not found. A stop by ActorHa causes no event, and the VM may have a new process by
    /// now.
    /// </summary>
    public void Found(IEnumerable<FoundVm> running)
    {
        var there = running.Select(found => (found.Vm, found.Pid)).ToHashSet();
        foreach (var gone in _halted.Where(vm => !there.Contains((vm.Key, vm.Value.Notice.Pid)))) _halted.TryRemove(gone);
    }

    private bool IsAlarming(HaltedGuest guest) =>
        guest.Notice.Kind != VmNoticeKind.Paused || _time.GetElapsedTime(guest.Since) >= LongPause;

    private AlarmDto AlarmOf(VmNotice notice) => AlarmKind.GuestStandsStill.Raise(notice.Kind == VmNoticeKind.Paused
        ? $"{notice.Vm} has been paused on {host} for more than a minute: {notice.Detail}"
        : $"{notice.Vm} runs on {host}, but its guest is paused or hung: {notice.Detail}", notice.Vm.Value);

    private sealed record HaltedGuest(VmNotice Notice, long Since);
}
