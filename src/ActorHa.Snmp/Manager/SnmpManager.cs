using System.Net;
using System.Net.Sockets;
using ActorHa.Snmp.Manager;
using ActorHa.Snmp.Security;

namespace ActorHa.Snmp;

/// <summary>
/// An SNMP client for one device. It sends one request at a time over one socket, keeps the others in a bounded queue, and discovers the
/// device's engine and time. Get, GetNext and GetBulk are retried until their timeout. A SET is never sent twice, because SNMP does not
/// detect duplicates and the device would execute each copy.
/// </summary>
public sealed class SnmpManager : IAsyncDisposable
{
    /// <summary>Limits the queue, so that requests to a silent device do not pile up.</summary>
    private const int MaxPendingRequests = 128;

    private readonly IPEndPoint _device;
    private readonly TimeProvider _time;
    private readonly SnmpRetryBackoff _pace;
    private readonly IManagerSession _session;
    private readonly SemaphoreSlim _requestLock = new(1);
    private readonly byte[] _buffer = new byte[V3Message.LargestSize + 1];
    private readonly CancellationTokenSource _closed = new();
    private Socket? _socket;
    private int _pendingRequests;
    // The start time of the first request that has gone unanswered since the last response.
    private long? _unansweredSince;

    /// <param name="device">Where the device listens.</param>
    /// <param name="user">The SNMPv3 user, with its authentication settings.</param>
    /// <param name="firstRetry">
    /// Silence before a request is repeated; doubles with each try up to 1 s; twice the last answer's time where the device is slower.
    /// </param>
    /// <param name="time">Clock for timeouts and for carrying the device's time on (monotonic).</param>
    public SnmpManager(IPEndPoint device, UsmUser user, TimeSpan? firstRetry = null, TimeProvider? time = null)
        : this(device, t => new UsmSession(user, t), firstRetry, time)
    {
    }

    /// <summary>SNMPv1 or v2c. Its answers are never authenticated: whoever can send datagrams can lie.</summary>
    /// <param name="device">Where it listens.</param>
    /// <param name="community">Version and community.</param>
    /// <param name="firstRetry">
    /// Silence before a request is repeated; doubles with each try up to 1 s; twice the last answer's time where the device is slower.
    /// </param>
    /// <param name="time">Clock for timeouts (monotonic).</param>
    public SnmpManager(IPEndPoint device, Community community, TimeSpan? firstRetry = null, TimeProvider? time = null)
        : this(device, _ => new CommunitySession(community), firstRetry, time)
    {
    }

    private SnmpManager(IPEndPoint device, Func<TimeProvider, IManagerSession> createSession, TimeSpan? firstRetry, TimeProvider? time)
    {
        _device = device;
        _time = time ?? TimeProvider.System;
        _pace = new SnmpRetryBackoff(firstRetry ?? TimeSpan.FromMilliseconds(300));
        _session = createSession(_time);
    }

    /// <summary>The device's engine and its time by now, from authenticated answers; null before the first.</summary>
    public EngineMoment? Now => _session.Now;

    /// <summary>
    /// How often the device's clock went back without a higher boot counter. A message recorded in an earlier boot of such a device may be
    /// inside its time window again, so callers should raise an alarm.
    /// </summary>
    public int ClockWentBack => _session.ClockWentBack;

    /// <summary>
    /// Whether other clients use the device too, and it serves one request at a time. Timeouts and retries then follow the device's speed.
    /// A timeout also begins again with each answer that a request has waited for: to the request before it in the queue, and to each step
    /// of a discovery.
    /// </summary>
    public bool IsDeviceShared
    {
        get => _pace.IsDeviceShared;
        init => _pace.IsDeviceShared = value;
    }

    /// <summary>Which version it speaks.</summary>
    public SnmpVersion Version => _session.Version;

    internal TimeProvider Time => _time;

    /// <summary>Datagrams that were not trusted.</summary>
    public DropCounters Dropped { get; } = new();

    /// <summary>The timeout that a request gets now if its caller asks for this one. See <see cref="IsDeviceShared"/>.</summary>
    public TimeSpan TimeoutFor(TimeSpan patience) => _pace.Timeout(patience);

    /// <summary>Reads values, all in one PDU: what is answered was so at one moment.</summary>
    public Task<SnmpAnswer> GetAsync(IReadOnlyList<Oid> names, TimeSpan patience, CancellationToken cancel = default) =>
        AskAsync(new PendingSnmpRequest(PduType.Get, [.. names.Select(VarBind.Asking)], null), patience, cancel);

    /// <summary>Reads what follows each name.</summary>
    public Task<SnmpAnswer> GetNextAsync(IReadOnlyList<Oid> names, TimeSpan patience, CancellationToken cancel = default) =>
        AskAsync(new PendingSnmpRequest(PduType.GetNext, [.. names.Select(VarBind.Asking)], null), patience, cancel);

    /// <summary>
    /// Reads what follows the first <paramref name="once"/> names, and the next <paramref name="rounds"/> rows of each
    /// other name. A device may answer with fewer rows. SNMPv1 has no such request.
    /// </summary>
    /// <exception cref="InvalidOperationException">With an SNMPv1 community.</exception>
    public Task<SnmpAnswer> GetBulkAsync(
        IReadOnlyList<Oid> names, int once, int rounds, TimeSpan patience, CancellationToken cancel = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(once);
        ArgumentOutOfRangeException.ThrowIfNegative(rounds);
        if (_session.Version == SnmpVersion.V1) throw new InvalidOperationException("SNMPv1 has no GetBulk");
        return AskAsync(new PendingSnmpRequest(PduType.GetBulk, [.. names.Select(VarBind.Asking)], null, once, rounds), patience, cancel);
    }

    /// <summary>
    /// Writes values, in one datagram that is not repeated. With <paramref name="at"/> the message carries that moment
    /// of the device's clock however late it is sent, so the device refuses it when more than
    /// <see cref="EngineMoment.WindowSeconds"/> seconds have passed since; the refusal is the answer. Without it the
    /// device's time by now is used and learnt again where it is wrong.
    /// </summary>
    /// <param name="binds">Names and values.</param>
    /// <param name="at">The moment that the message carries.</param>
    /// <param name="patience">The timeout, including the time in the queue.</param>
    /// <param name="whyNot">
    /// Called just before the datagram is sent, so that the caller can withdraw a request that has waited in the queue. It returns null to
    /// send, or the reason not to.
    /// </param>
    /// <param name="cancel">Cancels the call.</param>
    /// <exception cref="ArgumentException">A moment, for a version that cannot carry one.</exception>
    public Task<SnmpAnswer> SetAsync(
        IReadOnlyList<VarBind> binds, EngineMoment? at, TimeSpan patience, Func<string?>? whyNot = null,
        CancellationToken cancel = default) =>
        at is not null && _session.Version != SnmpVersion.V3
            ? throw new ArgumentException("only SNMPv3 carries a moment of the device's clock", nameof(at))
            : AskAsync(new PendingSnmpRequest(PduType.Set, binds, at) { WhyNot = whyNot }, patience, cancel);

    /// <summary>Ends the request that is being asked and all that wait; later ones get no answer.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_closed.IsCancellationRequested) return;
        await _closed.CancelAsync();
        // The semaphore is never released, so no request can open another socket.
        await _requestLock.WaitAsync();
        CloseSocket();
    }

    private async Task<SnmpAnswer> AskAsync(PendingSnmpRequest question, TimeSpan patience, CancellationToken cancel)
    {
        // A remaining timeout may be negative, and .NET's timers treat -1 ms as infinite.
        if (patience <= TimeSpan.Zero) return new SnmpAnswer.NoAnswer(false, "no time left");
        if (Interlocked.Increment(ref _pendingRequests) > MaxPendingRequests)
        {
            Interlocked.Decrement(ref _pendingRequests);
            return new SnmpAnswer.NoAnswer(false, $"{MaxPendingRequests} questions to this device wait already");
        }
        try
        {
            return await QueueAsync(question, patience, cancel);
        }
        finally
        {
            Interlocked.Decrement(ref _pendingRequests);
        }
    }

    private async Task<SnmpAnswer> QueueAsync(PendingSnmpRequest question, TimeSpan patience, CancellationToken cancel)
    {
        var timeout = TimeoutFor(patience);
        using var over = new CancellationTokenSource(timeout, _time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancel, _closed.Token);
        string Why(string otherwise) =>
            _closed.IsCancellationRequested ? "the manager is closed" : cancel.IsCancellationRequested ? "cancelled" : otherwise;
        void RestartTimeout()
        {
            timeout = TimeoutFor(patience);
            if (IsDeviceShared) over.CancelAfter(timeout);
        }
        try
        {
            await _requestLock.WaitAsync(end.Token);
        }
        catch (OperationCanceledException)
        {
            return new SnmpAnswer.NoAnswer(false, Why("another question was still being asked"));
        }
        try
        {
            if (_unansweredSince is null) RestartTimeout();
            var answer = await InTurnAsync(question, timeout, RestartTimeout, end.Token);
            return answer is SnmpAnswer.NoAnswer none ? none with { Why = Why(none.Why) } : answer;
        }
        finally
        {
            _requestLock.Release();
        }
    }

    private async Task<SnmpAnswer> InTurnAsync(PendingSnmpRequest question, TimeSpan patience, Action restartTimeout, CancellationToken end)
    {
        var why = $"no answer within {patience.TotalSeconds:0.###} s";
        var pause = _pace.First;
        var began = _time.GetTimestamp();
        while (!end.IsCancellationRequested)
        {
            // A SET goes out once. What is repeated here are requests, and the discovery before a SET.
            var silent = question is { Type: PduType.Set, Sent: true };
            var steps = question.Steps;
            try
            {
                if (!silent && await SendAsync(question, end) is { } held) return new SnmpAnswer.NoAnswer(false, held);
                if (await ListenAsync(question, silent ? null : pause, end) is { } answer)
                {
                    // Measure from the answered attempt, because lost datagrams say nothing about the device's speed.
                    _pace.Answered(_time.GetElapsedTime(question.AnsweredTryAt ?? began));
                    _unansweredSince = null;
                    return answer;
                }
            }
            catch (SocketException e)
            {
                why = e.SocketErrorCode == SocketError.ConnectionRefused
                    ? "the device's port is closed"
                    : $"the network says: {e.SocketErrorCode}";
                // The address we send from may be gone: the next try takes a new socket.
                if (e.SocketErrorCode != SocketError.ConnectionRefused) CloseSocket();
                if (question is { Type: PduType.Set, Sent: true }) return new SnmpAnswer.NoAnswer(true, why);
                await PauseAsync(pause, end);
            }
            catch (OperationCanceledException)
            {
                break;
            }
            if (question.Steps > steps)
            {
                // A step of the discovery already shows the device's speed. A slow device would otherwise get many copies of the next.
                _pace.Answered(_time.GetElapsedTime(question.AnsweredTryAt ?? began));
                restartTimeout();
            }
            // Back off only after silence. After learning the engine or its time, start again with the first pause.
            pause = question.Steps > steps ? _pace.First : _pace.After(pause);
        }
        _unansweredSince ??= began;
        return new SnmpAnswer.NoAnswer(question.Sent, why);
    }

    /// <summary>Listens until the request is answered, the pause is over (null), or the engine is known (null: send now).</summary>
    private async Task<SnmpAnswer?> ListenAsync(PendingSnmpRequest question, TimeSpan? pause, CancellationToken end)
    {
        using var over = pause is { } p ? new CancellationTokenSource(p, _time) : new CancellationTokenSource();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(over.Token, end);
        while (true)
        {
            int length;
            try
            {
                length = await _socket!.ReceiveAsync(_buffer, SocketFlags.None, stop.Token);
            }
            catch (OperationCanceledException) when (!end.IsCancellationRequested)
            {
                return null;
            }
            switch (_session.Hear(question, _buffer.AsSpan(0, length)))
            {
                case DatagramOutcome.Dropped dropped:
                    Dropped.Count(dropped.Reason);
                    // A response to an abandoned request shows that the device has fallen behind. Retry less often, so that it can catch
                    // up.
                    if (dropped.Reason == DropReason.NotAsked && _unansweredSince is { } since) _pace.Answered(_time.GetElapsedTime(since));
                    break;
                case DatagramOutcome.AskAgain:
                    return null;
                case DatagramOutcome.Answer answer:
                    return answer.What;
            }
        }
    }

    /// <summary>Sends the next datagram of a request; null, or why it was held back.</summary>
    private async Task<string?> SendAsync(PendingSnmpRequest question, CancellationToken end)
    {
        _socket ??= Open();
        var datagram = _session.Build(question);
        if (question.WhyNot?.Invoke() is { } why) return why;
        try
        {
            await _socket.SendAsync(datagram, SocketFlags.None, end);
            return null;
        }
        catch (SocketException)
        {
            // The kernel did not take it: often it only tells of an earlier datagram that met a closed port.
            question.Sent = false;
            throw;
        }
    }

    /// <summary>Connected: other addresses are not heard, and a closed port is told at once.</summary>
    private Socket Open()
    {
        var fresh = new Socket(_device.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            fresh.Connect(_device);
            return fresh;
        }
        catch (SocketException)
        {
            fresh.Dispose();
            throw;
        }
    }

    private void CloseSocket()
    {
        _socket?.Dispose();
        _socket = null;
    }

    private async Task PauseAsync(TimeSpan pause, CancellationToken end)
    {
        try
        {
            await Task.Delay(pause, _time, end);
        }
        catch (OperationCanceledException)
        {
            // The request has timed out: the loop above ends and says so.
        }
    }
}
