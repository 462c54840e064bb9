using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Watching;

/// <summary>
/// Raises one alarm while a bond or a guest's multipath device of this member has lost a port or a path. The decision loop is not told, so
/// nothing is moved or fenced for it.
/// </summary>
/// <param name="member">This member.</param>
/// <param name="faults">Describes what is lost now. It may block.</param>
/// <param name="time">The clock.</param>
public sealed class RedundancyMonitor(MemberName member, Func<IReadOnlyList<string>> faults, TimeProvider time)
{
    private const int MaxNamed = 3;

    private static readonly TimeSpan Every = TimeSpan.FromSeconds(15);

    /// <summary>The alarm begins, and ends, only when the new state has lasted this long.</summary>
    private static readonly TimeSpan Lasting = TimeSpan.FromMinutes(1);

    private bool _isLost;
    private long _since;

    /// <summary>The alarm, if there is one.</summary>
    public IReadOnlyList<AlarmDto> Alarms { get; private set; } = [];

    /// <summary>Checks periodically until cancelled, on a dedicated thread because a program may hang.</summary>
    public Task RunAsync(CancellationToken cancel)
    {
        Task OnItsOwn() => Task.Factory.StartNew(Look, cancel, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return PeriodicLoop.RunAsync(Every, time, OnItsOwn, cancel, atOnce: false);
    }

    /// <summary>Checks once.</summary>
    public void Look()
    {
        var found = faults();
        var isLost = found.Count > 0;
        if (isLost != _isLost) (_isLost, _since) = (isLost, time.GetTimestamp());
        var hasLasted = time.GetElapsedTime(_since) >= Lasting;
        if (isLost && (hasLasted || Alarms.Count > 0)) Alarms = [AlarmFor(found)];
        if (!isLost && hasLasted) Alarms = [];
    }

    private AlarmDto AlarmFor(IReadOnlyList<string> found)
    {
        var more = found.Count > MaxNamed ? $"; and {found.Count - MaxNamed} more" : "";
        var what = string.Join("; ", found.Take(MaxNamed).Select(fault => PlainText.Short(fault)));
        return AlarmKind.RedundancyLost.Raise($"{member} has lost redundancy: {what}{more}", member.Value);
    }
}
