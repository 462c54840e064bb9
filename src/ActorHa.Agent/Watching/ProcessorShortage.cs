using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Watching;

/// <summary>Says whether this agent is short of processor time. One thread notes its waits, and any thread may ask.</summary>
public sealed class ProcessorShortage(MemberName self)
{
    /// <summary>The start of a few guests makes the agent wait for less than this.</summary>
    private static readonly TimeSpan AlarmAfter = TimeSpan.FromSeconds(10);

    /// <summary>Longer than the checks take to recover from the timeouts that the shortage has caused.</summary>
    private static readonly TimeSpan AlarmLasts = TimeSpan.FromMinutes(1);

    /// <summary>A starting agent wants a whole processor, so it waits on any busy host. That raises no alarm.</summary>
    private static readonly TimeSpan Startup = TimeSpan.FromMinutes(1);

    /// <summary>The time with a shortage less the time without one, between zero and <see cref="AlarmAfter"/>.</summary>
    private TimeSpan _balance;
    private TimeSpan _alarmLeft;
    private TimeSpan _uptime;
    private volatile bool _isRecent;
    private volatile bool _isLasting;

    /// <summary>The agent was short of a processor just now, which explains a timeout.</summary>
    public bool IsRecent => _isRecent;

    /// <summary>The alarm is raised.</summary>
    public bool IsLasting => _isLasting;

    /// <summary>The alarm, if it is raised.</summary>
    public IEnumerable<AlarmDto> Alarms
    {
        get
        {
            if (!IsLasting) yield break;
            yield return AlarmKind.ProcessorShort.Raise(
                $"the agent of {self} waits for a processor most of the time, so its checks time out: "
                + "reduce the load there, or remove the agent's processor limit",
                self.Value);
        }
    }

    /// <summary>Notes one measurement. A wait of less than half of the time is no shortage.</summary>
    /// <param name="passed">The time since the previous measurement.</param>
    /// <param name="waited">The longest wait of any thread for a processor in that time.</param>
    /// <returns>The part of <paramref name="passed"/> in which the agent was short of a processor.</returns>
    public TimeSpan Note(TimeSpan passed, TimeSpan waited)
    {
        var isShort = waited >= passed / 2;
        _balance = Clamp(isShort ? _balance + passed : _balance - passed, AlarmAfter);
        _uptime += passed;
        var isAlarming = _balance == AlarmAfter && _uptime > Startup;
        _alarmLeft = isAlarming ? AlarmLasts : Clamp(_alarmLeft - passed, AlarmLasts);
        _isRecent = _balance > TimeSpan.Zero;
        _isLasting = _alarmLeft > TimeSpan.Zero;
        return isShort ? Clamp(waited, passed) : TimeSpan.Zero;
    }

    private static TimeSpan Clamp(TimeSpan time, TimeSpan most) => new(Math.Clamp(time.Ticks, 0, most.Ticks));
}
