using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Drivers.Fencing.Http;

/// <summary>
/// Limits the power-off commands of one fence: none is sent later than <see cref="HttpFenceDevice.LatestCommand"/> after the stamp.
/// </summary>
internal sealed record HttpPowerOffStamp(long TakenAt) : SwitchStamp;

/// <summary>The base class of HTTP fence devices. It sends one request at a time, each with a timeout, and returns failures.</summary>
public abstract class HttpFenceDevice : IFenceDevice
{
    /// <summary>
    /// How long after its stamp a command may be sent. <see cref="Core.PowerOffLifetime"/> relies on it, and on the next limit.
    /// </summary>
    public static readonly TimeSpan LatestCommand = TimeSpan.FromSeconds(60);

    /// <summary>The longest time for one request.</summary>
    public static readonly TimeSpan MaxTimeout = TimeSpan.FromSeconds(30);

    private readonly DeviceQueue _queue = new();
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

    /// <summary>The configuration key that sets the timeout of a request.</summary>
    private protected abstract string TimeoutKey { get; }

    /// <inheritdoc/>
    public virtual void Expect(HostHardware? hardware, Incarnation boot)
    {
    }

    /// <inheritdoc/>
    public Task<PowerReading> ReadAsync(TimeSpan patience, CancellationToken cancel) =>
        InTurnAsync(ReadAsync, fault => PowerReading.Unknown(fault.Why), patience, cancel);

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
        return await SwitchAsync(on: false, taken, patience, cancel);
    }

    /// <inheritdoc/>
    public Task<SwitchAnswer> PowerOnAsync(TimeSpan patience, CancellationToken cancel) =>
        SwitchAsync(on: true, Time.GetTimestamp(), patience, cancel);

    /// <inheritdoc/>
    public Task<ProtectionCheck> CheckAsync(IReadOnlyList<string> hostMacs, TimeSpan patience, CancellationToken cancel)
    {
        return InTurnAsync(CheckAsync, Failed, patience, cancel, givesWay: true);

        ProtectionCheck Failed(FenceDeviceFault fault)
        {
            var check = new ProtectionCheck(false, fault.Why, TimeSpan.Zero);
            return fault.MayBePassword ? _hint.AddTo(check) : check;
        }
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
    internal Task<FenceDeviceFault?> WhyNoAnswerAsync(TimeSpan timeout, CancellationToken cancel) =>
        InTurnAsync(WhyNoAnswerAsync, fault => fault, timeout, cancel);

    private protected virtual async Task<FenceDeviceFault?> WhyNoAnswerAsync(DeviceCall call) =>
        await ReadAsync(call) is { Power: Power.Unknown } reading ? new(reading.Detail, MayBePassword: false) : null;

    private protected abstract Task<PowerReading> ReadAsync(DeviceCall call);

    /// <summary>Makes sure that the right device answers, and returns what sends the command.</summary>
    private protected abstract Task<Func<Task<SwitchAnswer>>> PrepareAsync(bool on, DeviceCall call);

    private protected abstract Task<ProtectionCheck> CheckAsync(DeviceCall call);

    private protected abstract ValueTask CloseAsync();

    private TimeSpan Timeout(TimeSpan timeout) =>
        TimeSpan.FromTicks(Math.Min(Math.Max(timeout.Ticks, _ownTimeout.Ticks), MaxTimeout.Ticks));

    /// <summary>
    /// A device that fails before the command counts as not answering, too. The fencer then goes on to the next level; after "not sent" it
    /// would try this one again.
    /// </summary>
    private async Task<SwitchAnswer> SwitchAsync(bool on, long stampedAt, TimeSpan timeout, CancellationToken cancel)
    {
        if (WhyTooLate() is { } why) return new(SwitchResult.NotSent, why);
        return await InTurnAsync(SendAsync, fault => new(SwitchResult.Unanswered, fault.Why), timeout, cancel);

        string? WhyTooLate() =>
            Time.GetElapsedTime(stampedAt) > LatestCommand ? $"the stamp is older than {LatestCommand.TotalSeconds:0} s" : null;

        async Task<SwitchAnswer> SendAsync(DeviceCall call)
        {
            Pause.NoteCommand(on);
            var send = await PrepareAsync(on, call);
            if (WhyTooLate() is { } late) return new(SwitchResult.NotSent, late);
            // A command is sent again after a login or a redirect, each time with a new timeout. So every request checks the stamp.
            call.WhyTooLate = WhyTooLate;
            return await send();
        }
    }

    private async Task<T> InTurnAsync<T>(
        Func<DeviceCall, Task<T>> run, Func<FenceDeviceFault, T> failed, TimeSpan patience, CancellationToken cancel, bool givesWay = false)
    {
        var timeout = Timeout(patience);
        using var call = new DeviceCall(_queue, timeout, Time, cancel) { GivesWay = givesWay };
        try
        {
            await call.TakeTurnAsync();
            return await run(call);
        }
        catch (FenceDeviceException e)
        {
            return failed(new($"{Name}: {e.Message}", e.IsLoginRefused));
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return failed(new($"{Name}: {WhyEnded(call, timeout)}", MayBePassword: false));
        }
    }

    private string WhyEnded(DeviceCall call, TimeSpan timeout)
    {
        if (call.HasLastedTooLong) return $"its answers have taken more than {Spans.Of(DeviceCall.Longest)} in all";
        var silence = $"no answer within {Spans.Of(timeout)}";
        return timeout < MaxTimeout ? $"{silence}; if it is only slow, increase {TimeoutKey}" : silence;
    }
}
