using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace ActorHa.Agent.Actors;

/// <summary>
/// Akka's timers on a <see cref="TimeProvider"/>: exact to some milliseconds, never early, and at rest nothing wakes. Akka's own wheel
/// turns a hundred times a second, and is late by up to two turns.
/// </summary>
public sealed class ExactScheduler(Config config, ILoggingAdapter log) : SchedulerBase(config, log), IDisposable
{
    private static readonly TimeSpan Coarse = TimeSpan.FromMilliseconds(1);

    // Akka makes a scheduler by its class name, in the thread that makes the system, and hands it nothing of ours.
    [ThreadStatic]
    private static TimeProvider? _given;

    private readonly TimeProvider _time = _given ?? TimeProvider.System;
    private readonly long _began = (_given ?? TimeProvider.System).GetTimestamp();
    private volatile bool _over;

    /// <inheritdoc/>
    public override TimeSpan MonotonicClock => _time.GetElapsedTime(_began);

    /// <inheritdoc/>
    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    /// <inheritdoc/>
    protected override DateTimeOffset TimeNow => _time.GetUtcNow();

    /// <summary>Makes a system whose timers follow a clock.</summary>
    public static ActorSystem With(TimeProvider time, Func<ActorSystem> make)
    {
        _given = time;
        try
        {
            return make();
        }
        finally
        {
            _given = null;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _over = true;

    /// <inheritdoc/>
    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Set(delay, null, () => receiver.Tell(message, sender), cancelable);

    /// <inheritdoc/>
    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Set(initialDelay, interval, () => receiver.Tell(message, sender), cancelable);

    /// <inheritdoc/>
    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
        Set(delay, null, action, cancelable);

    /// <inheritdoc/>
    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        Set(delay, null, action.Run, cancelable);

    /// <inheritdoc/>
    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
        Set(initialDelay, interval, action, cancelable);

    /// <inheritdoc/>
    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        Set(initialDelay, interval, action.Run, cancelable);

    private void Set(TimeSpan delay, TimeSpan? every, Action work, ICancelable? cancelable)
    {
        if (_over || cancelable is { IsCancellationRequested: true }) return;
        new Alarm(this, every, work, cancelable).Start(delay);
    }

    /// <summary>One timer. The system's timer holds it while it is armed.</summary>
    private sealed class Alarm(ExactScheduler owner, TimeSpan? every, Action work, ICancelable? cancelable)
    {
        private ITimer? _timer;
        private CancellationTokenRegistration _cancelled;
        private TimeSpan _due;

        public void Start(TimeSpan delay)
        {
            _due = owner.MonotonicClock + delay;
            _timer = owner._time.CreateTimer(_ => Ring(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            // Before it is set: one that rings at once ends this as well.
            if (cancelable is not null) _cancelled = cancelable.Token.Register(_timer.Dispose);
            _timer.Change(delay, Timeout.InfiniteTimeSpan);
        }

        private void Ring()
        {
            if (owner._over || cancelable is { IsCancellationRequested: true }) return;
            // The system's timers count whole milliseconds of a coarse clock and may be some early. Whoever then finds that it is not time
            // yet, and has asked for no other message, would wait for ever.
            var rest = _due - owner.MonotonicClock;
            if (rest > TimeSpan.Zero)
            {
                _timer!.Change(rest + Coarse, Timeout.InfiniteTimeSpan);
                return;
            }
            if (every is { } pause)
            {
                _due += pause;
                var next = _due - owner.MonotonicClock;
                _timer!.Change(next > TimeSpan.Zero ? next : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
            }
            else
            {
                _cancelled.Dispose();
                _timer!.Dispose();
            }
            Work();
        }

        private void Work()
        {
            try
            {
                work();
            }
            catch (Exception e) // on a thread of the pool it would end the process
            {
                owner.Log.Error(e, "a timer callback failed");
            }
        }
    }
}
