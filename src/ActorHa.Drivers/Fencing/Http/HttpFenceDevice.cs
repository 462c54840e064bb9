using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Drivers.Fencing.Http;

/// <summary>
/// Limits the power-off commands of one fence: none is sent later than <see cref="HttpFenceDevice.LatestCommand"/> after the stamp.
/// </summary>
internal sealed record HttpPowerOffStamp(long TakenAt) : SwitchStamp;

/// <summary>The base class of HTTP fence devices. It runs one exchange at a time with a timeout, and returns failures as results.</summary>
public abstract class HttpFenceDevice : IFenceDevice
{
    /// <summary>
    /// How long after its stamp a command may be sent. <see cref="Core.PowerOffLifetime"/> relies on it, and on the next limit.
    /// </summary>
    public static readonly TimeSpan LatestCommand = TimeSpan.FromSeconds(60);

    /// <summary>The longest time for one exchange.</summary>
    public static readonly TimeSpan MaxTimeout = TimeSpan.FromSeconds(30);

    private readonly SemaphoreSlim _turn = new(1);
    private readonly PasswordHint _hint;
    private readonly TimeSpan _ownTimeout;

    private protected HttpFenceDevice(string? password, TimeSpan ownTimeout, TimeProvider? time)
    {
        (_hint, _ownTimeout, Time) = (new([password]), ownTimeout, time ?? BootClock.Instance);
        Pause = new(Time);
    }

    /// <inheritdoc/>
    public abstract string Name { get; }

    private protected TimeProvider Time { get; }

    /// <summary>The pause after a refused login. It holds back nothing unless the driver notes its refusals.</summary>
    private protected LoginPause Pause { get; }

    /// <inheritdoc/>
    public virtual void Expect(HostHardware? hardware, Incarnation boot)
    {
    }

    /// <inheritdoc/>
    public Task<PowerReading> ReadAsync(TimeSpan patience, CancellationToken cancel) =>
        InTurnAsync(ReadAsync, PowerReading.Unknown, patience, cancel);

    /// <inheritdoc/>
    public SwitchStamp? Stamp() => new HttpPowerOffStamp(Time.GetTimestamp());

    /// <inheritdoc/>
    public void NameOrder(string order) => Pause.NameOrder(order);

    /// <inheritdoc/>
    public async Task<SwitchAnswer> ForceOffAsync(SwitchStamp? stamp, TimeSpan patience, CancellationToken cancel)
    {
        if (stamp is null) return new(SwitchResult.NotSent, "no stamp: nothing would limit how long this command can still take effect");
        if (stamp is not HttpPowerOffStamp(var taken))
            throw new ArgumentException($"a stamp of another driver: {stamp.GetType().Name}", nameof(stamp));
        return await SwitchAsync(on: false, () => Time.GetElapsedTime(taken) <= LatestCommand, patience, cancel);
    }

    /// <inheritdoc/>
    public Task<SwitchAnswer> PowerOnAsync(TimeSpan patience, CancellationToken cancel) =>
        SwitchAsync(on: true, () => true, patience, cancel);

    /// <inheritdoc/>
    public async Task<ProtectionCheck> CheckAsync(IReadOnlyList<string> hostMacs, TimeSpan patience, CancellationToken cancel)
    {
        // A check makes several requests, but its time must stay short because a fence may have to wait for it.
        const int timeouts = 2;
        return _hint.AddTo(await InTurnAsync(CheckAsync, why => new(false, why, TimeSpan.Zero), Timeout(patience) * timeouts, cancel));
    }

    /// <summary>Runs the ordinary check, which only reads.</summary>
    public Task<ProtectionCheck> InspectAsync(IReadOnlyList<string> hostMacs, TimeSpan patience, CancellationToken cancel) =>
        CheckAsync(hostMacs, patience, cancel);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await CloseAsync();
        GC.SuppressFinalize(this);
    }

    /// <summary>Why it does not answer or does not accept the password; null if it does.</summary>
    internal Task<string?> WhyNoAnswerAsync(TimeSpan timeout, CancellationToken cancel) =>
        InTurnAsync(WhyNoAnswerAsync, why => why, timeout, cancel);

    private protected virtual async Task<string?> WhyNoAnswerAsync(CancellationToken cancel) =>
        await ReadAsync(cancel) is { Power: Power.Unknown } reading ? reading.Detail : null;

    private protected abstract Task<PowerReading> ReadAsync(CancellationToken cancel);

    /// <summary>Makes sure that the right device answers, and returns what sends the command.</summary>
    private protected abstract Task<Func<Task<SwitchAnswer>>> PrepareAsync(bool on, CancellationToken cancel);

    private protected abstract Task<ProtectionCheck> CheckAsync(CancellationToken cancel);

    private protected abstract ValueTask CloseAsync();

    private TimeSpan Timeout(TimeSpan timeout) =>
        TimeSpan.FromTicks(Math.Min(Math.Max(timeout.Ticks, _ownTimeout.Ticks), MaxTimeout.Ticks));

    /// <summary>
    /// A device that fails before the command counts as not answering, too. The fencer then goes on to the next level; after "not sent" it
    /// would try this one again.
    /// </summary>
    private Task<SwitchAnswer> SwitchAsync(bool on, Func<bool> isInTime, TimeSpan timeout, CancellationToken cancel)
    {
        var late = new SwitchAnswer(SwitchResult.NotSent, $"the stamp is older than {LatestCommand.TotalSeconds:0} s");
        return isInTime() ? InTurnAsync(SendAsync, why => new(SwitchResult.Unanswered, why), timeout, cancel) : Task.FromResult(late);

        async Task<SwitchAnswer> SendAsync(CancellationToken limit)
        {
            Pause.NoteCommand(on);
            var send = await PrepareAsync(on, limit);
            return isInTime() ? await send() : late;
        }
    }

    private async Task<T> InTurnAsync<T>(
        Func<CancellationToken, Task<T>> exchange, Func<string, T> failed, TimeSpan timeout, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(Timeout(timeout));
        var hasTurn = false;
        try
        {
            await _turn.WaitAsync(limit.Token);
            hasTurn = true;
            return await exchange(limit.Token);
        }
        catch (FenceDeviceException e)
        {
            return failed($"{Name}: {e.Message}");
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return failed($"{Name}: no answer within {Spans.Of(Timeout(timeout))}");
        }
        finally
        {
            if (hasTurn) _turn.Release();
        }
    }
}
