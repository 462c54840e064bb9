using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace ActorHa.Agent.Actors;

/// <summary>
/// Runs Akka's timers on a <see cref="TimeProvider"/>. They are accurate to a few milliseconds, never fire early, and cost nothing when
/// idle. Akka's own timer wheel ticks a hundred times a second, and is late by up to two ticks.
/// </summary>
public sealed class ExactScheduler(Config config, ILoggingAdapter log) : SchedulerBase(config, log), IDisposable
{
    private static readonly TimeSpan TimerResolution = TimeSpan.FromMilliseconds(1);

    /// <summary>A time daemon can delay the system's timer by a tenth. Up to this pause, that does not look like a stall.</summary>
    private static readonly TimeSpan LongestSinglePause = TimeSpan.FromSeconds(1);

    // Passes the clock to the constructor, which Akka calls by reflection on the thread that creates the system.
    [ThreadStatic]
    private static TimeProvider? _nextTimeProvider;

    private readonly TimeProvider _time = _nextTimeProvider ?? TimeProvider.System;
    private readonly long _began = (_nextTimeProvider ?? TimeProvider.System).GetTimestamp();
    private volatile bool _isDisposed;

    /// <inheritdoc/>
    public override TimeSpan MonotonicClock => _time.GetElapsedTime(_began);

    /// <inheritdoc/>
    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    /// <inheritdoc/>
    protected override DateTimeOffset TimeNow => _time.GetUtcNow();

    /// <summary>Creates an actor system whose timers use this clock.</summary>
    public static ActorSystem With(TimeProvider time, Func<ActorSystem> make)
    {
        _nextTimeProvider = time;
        try
        {
            return make();
        }
        finally
        {
            _nextTimeProvider = null;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _isDisposed = true;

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
        if (_isDisposed || cancelable is { IsCancellationRequested: true }) return;
        new ScheduledAction(this, every, work, cancelable).Start(delay);
    }

    /// <summary>One scheduled action. The system's timer keeps it from being collected while it is pending.</summary>
    private sealed class ScheduledAction(ExactScheduler owner, TimeSpan? every, Action work, ICancelable? cancelable)
    {
        private ITimer? _timer;
        private CancellationTokenRegistration _cancelled;
        private TimeSpan _due;

        /// <summary>The timer is set to a time before <see cref="_due"/>.</summary>
        private bool _isSetAhead;

        public void Start(TimeSpan delay)
        {
            _due = owner.MonotonicClock + delay;
            _timer = owner._time.CreateTimer(_ => OnTimer(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            // Register before starting the timer, so that a timer that fires at once can dispose the registration.
            if (cancelable is not null) _cancelled = cancelable.Token.Register(_timer.Dispose);
            SetTimer(delay);
        }

        /// <summary>A long pause is taken in steps, each of which ends in time even if a time daemon slows the timer down.</summary>
        private void SetTimer(TimeSpan rest)
        {
            const double SlowestClock = 0.9;
            _isSetAhead = rest > LongestSinglePause;
            _timer!.Change(_isSetAhead ? rest * SlowestClock : rest, Timeout.InfiniteTimeSpan);
        }

        private void OnTimer()
        {
            if (owner._isDisposed || cancelable is { IsCancellationRequested: true }) return;
            // The system's timers use a coarse clock, and can fire a few milliseconds early. An actor that is woken before its deadline
            // may set no new timer, and would then wait for ever.
            var rest = _due - owner.MonotonicClock;
            if (rest > TimeSpan.Zero)
            {
                SetTimer(_isSetAhead ? rest : rest + TimerResolution);
                return;
            }
            if (every is { } pause)
            {
                _due += pause;
                var next = _due - owner.MonotonicClock;
                SetTimer(next > TimeSpan.Zero ? next : TimeSpan.Zero);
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
            catch (Exception e) // On a pool thread, the exception would end the process.
            {
                owner.Log.Error(e, "a timer callback failed");
            }
        }
    }
}
