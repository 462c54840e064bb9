using ActorHa.Core;

namespace ActorHa.World;

// The delivery of its messages, and its timers.
public sealed partial class SimMember
{
    /// <summary>A message; it is taken when those before it were.</summary>
    internal void Post(ILetterBox to, object message) => Post(to, message, Machine.Now);

    private void Post(ILetterBox to, object message, Instant since)
    {
        if (Mind is null) return;
        _letters.Add(new(to, message, since));
        if (Machine.Frozen) return;
        if (Lag == TimeSpan.Zero) Drain();
        else TakeLate();
    }

    /// <summary>A starved agent takes its messages one by one.</summary>
    private void TakeLate()
    {
        var at = (_busyUntil > _world.Time.Now ? _busyUntil : _world.Time.Now) + _world.UpTo(Lag);
        _busyUntil = at;
        var life = Life;
        _world.Time.After(at - _world.Time.Now, () => { if (life == Life) Drain(1); });
    }

    /// <summary>A message that comes later, for this life of the agent only.</summary>
    internal void PostLater(TimeSpan delay, ILetterBox to, object message) => PostLater(Life, delay, to, message);

    /// <summary>The same for the life that has asked for it.</summary>
    internal void PostLater(int life, TimeSpan delay, ILetterBox to, object message)
    {
        _world.Time.After(delay, () => { if (life == Life) Post(to, message); });
    }

    private void Drain(int most = int.MaxValue)
    {
        if (_draining) return;
        _draining = true;
        try
        {
            while (most-- > 0 && !Machine.Frozen && _letters.TryTake(Machine.Now, out var letter))
            {
                Waited = Machine.Now > letter.Since ? Machine.Now - letter.Since : TimeSpan.Zero;
                _world.OnMessage?.Invoke(letter.Message);
                letter.To.Take(letter.Message);
            }
        }
        finally
        {
            _draining = false;
        }
    }

    /// <summary>A timer of this life; ticks that a frozen machine misses come once, late.</summary>
    internal void Every(Func<TimeSpan> period, Action action) => Every(period, _ => action());

    /// <summary>The same; the action hears when its time was, on the machine's clock.</summary>
    private void Every(Func<TimeSpan> period, Action<Instant> action)
    {
        var life = Life;
        SimTimer? timer = null;
        timer = new SimTimer(_world, this, due =>
        {
            action(due);
            if (life == Life) timer!.Set(period());
        });
        timer.Set(_world.Jitter(period()));
    }

    /// <summary>A message that an actor writes to itself each time it has set this: it has waited since its time was.</summary>
    internal SimTimer Reminder(ILetterBox to, object message) => new(_world, this, due => Post(to, message, due));
}
