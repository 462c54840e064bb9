namespace ActorHa.Drivers.Fencing.Http;

#pragma warning disable CA1001 // The semaphore holds no system resource, and a call may release it after the device was closed.

/// <summary>What the calls to one device share: they use it one after the other, and all of them learn of each answer.</summary>
internal sealed class DeviceQueue
{
    /// <summary>The device has answered. The argument is a pause that it demands before the next request.</summary>
    public event Action<TimeSpan>? Answered;

    public SemaphoreSlim Turn { get; } = new(1);

    public void NoteAnswer(TimeSpan pause) => Answered?.Invoke(pause);
}

/// <summary>
/// One reading, command or check, which may need several requests. Its timeout begins again with each answer of the device. So each
/// request has the whole timeout, and a silent device ends the call after one timeout, also if the call was still waiting for its turn.
/// </summary>
internal sealed class DeviceCall : IDisposable
{
    /// <summary>The longest time for a call, however often the device answers.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromMinutes(4);

    private readonly DeviceQueue _queue;
    private readonly TimeSpan _timeout;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _silence, _overall, _end;
    private readonly Lock _lock = new();
    private bool _isDisposed;
    private bool _hasTurn;
    private long _requestBegan;

    public DeviceCall(DeviceQueue queue, TimeSpan timeout, TimeProvider time, CancellationToken cancel)
    {
        (_queue, _timeout, _time) = (queue, timeout, time);
        _silence = new(timeout, time);
        _overall = new(Longest, time);
        _end = CancellationTokenSource.CreateLinkedTokenSource(cancel, _silence.Token, _overall.Token);
        queue.Answered += RestartTimeout;
    }

    /// <summary>Whether other calls may go between its requests. A check allows that, so that it does not hold up a fence.</summary>
    public bool GivesWay { get; init; }

    /// <summary>Says why no further request may be sent; null while one may.</summary>
    public Func<string?> WhyTooLate { get; set; } = () => null;

    public CancellationToken Cancel => _end.Token;

    public bool HasLastedTooLong => _overall.IsCancellationRequested;

    /// <summary>How long the device needed for this call's newest answer.</summary>
    public TimeSpan LastRoundTrip { get; private set; }

    public async Task TakeTurnAsync()
    {
        await _queue.Turn.WaitAsync(Cancel);
        _hasTurn = true;
    }

    /// <summary>A driver calls this before a request, but not within a login, whose state all calls share.</summary>
    public async Task GiveWayAsync()
    {
        if (!GivesWay) return;
        EndTurn();
        await TakeTurnAsync();
    }

    /// <exception cref="FenceDeviceException">It is too late for a request.</exception>
    public void BeginRequest()
    {
        if (WhyTooLate() is { } why) throw new FenceDeviceException(why);
        _requestBegan = _time.GetTimestamp();
    }

    public void EndRequest()
    {
        LastRoundTrip = _time.GetElapsedTime(_requestBegan);
        _queue.NoteAnswer(TimeSpan.Zero);
    }

    /// <summary>Waits as long as the device has demanded. That time does not count towards any call's timeout.</summary>
    public async Task PauseAsync(TimeSpan pause)
    {
        _queue.NoteAnswer(pause);
        await Task.Delay(pause, _time, Cancel);
        _queue.NoteAnswer(TimeSpan.Zero);
    }

    public void Dispose()
    {
        _queue.Answered -= RestartTimeout;
        lock (_lock) _isDisposed = true;
        _end.Dispose();
        _silence.Dispose();
        _overall.Dispose();
        EndTurn();
    }

    private void EndTurn()
    {
        if (_hasTurn) _queue.Turn.Release();
        _hasTurn = false;
    }

    private void RestartTimeout(TimeSpan pause)
    {
        // Another call's answer may be reported while this call ends.
        lock (_lock)
        {
            if (!_isDisposed) _silence.CancelAfter(pause + _timeout);
        }
    }
}
