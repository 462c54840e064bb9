using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Snmp;
using ActorHa.Snmp.Security;

namespace ActorHa.Drivers.Fencing.ModularServer;

/// <summary>
/// The chassis' SNMP clock at one moment. The chassis rejects a command with this time after 150 s (RFC 3414 section 3.2).
/// </summary>
/// <param name="Moment">Engine, boots and time.</param>
/// <param name="TakenAt">When it was taken, on our own monotonic clock (the unit of <see cref="TimeProvider.GetTimestamp"/>).</param>
public sealed record ModularServerStamp(EngineMoment Moment, long TakenAt) : SwitchStamp;

/// <summary>One slot of an Intel Modular Server, switched over SNMPv3.</summary>
public sealed class ModularServerDevice : IFenceDevice
{
    private const string SlownessHint = "if it is only slow, increase cluster.timers.device-patience";
    private const int TriesOfACheck = 3;

    /// <summary>
    /// For each answer of the first contact, when a slow chassis also answers copies of the requests. This holds up no power-off, because
    /// there is no stamp before that contact.
    /// </summary>
    private static readonly TimeSpan FirstContactTimeout = TimeSpan.FromSeconds(10);

    private readonly ModularServerChassis _chassis;
    private readonly BladeSlotCheck _check;
    private readonly int _slot;

    internal ModularServerDevice(ModularServerChassis chassis, int slot)
    {
        _chassis = chassis;
        _slot = slot;
        _check = new BladeSlotCheck(chassis, slot, ReadForCheckAsync);
    }

    /// <inheritdoc/>
    public string Name => $"modular-server {_chassis.Options.Address.Address} blade {_slot}";

    /// <summary>
    /// Reads presence, power LED and chassis serial in one request, so that they are consistent. Only an authenticated answer with presence
    /// 1 and LED 0 means off. The reading's source is the SNMP engine ID and the serial.
    /// </summary>
    public async Task<PowerReading> ReadAsync(TimeSpan patience, CancellationToken cancel) =>
        ModularServerMib.Read(await AskForPowerAsync(patience, cancel), _chassis.Options.Serial);

    /// <inheritdoc/>
    public SwitchStamp? Stamp()
    {
        // Read the local clock first. If this thread is frozen between the two readings, the stamp then counts as old.
        var takenAt = _chassis.Time.GetTimestamp();
        return _chassis.Manager.Now is { } now ? new ModularServerStamp(now, takenAt) : null;
    }

    /// <summary>Sends "forced off" in a single datagram that carries the stamp's time. To retry, call again with the same stamp.</summary>
    /// <remarks>
    /// The chassis' own time check is not enough:
    /// 1. The fencer takes a stamp, and freezes before it sends the command.
    /// 2. The chassis restarts, and forgets its boot counter.
    /// 3. When its clock reaches the stamp's time again, it would accept the old command.
    /// So the stamp's age is checked again just before the datagram is sent. Against a freeze between that check and the kernel's sending,
    /// only the chassis' clock protects.
    /// </remarks>
    public Task<SwitchAnswer> ForceOffAsync(SwitchStamp? stamp, TimeSpan patience, CancellationToken cancel)
    {
        var calledAt = _chassis.Time.GetTimestamp();
        var timeout = _chassis.Manager.TimeoutFor(patience);
        // Without a stamp, nothing would limit how long this command can still take effect.
        if (stamp is null) return NotSent("no stamp: the chassis has not been heard yet");
        if (stamp is not ModularServerStamp(var moment, var takenAt))
            throw new ArgumentException($"a stamp of another driver: {stamp.GetType().Name}", nameof(stamp));
        if (WhyStampExpired(takenAt) is { } why) return NotSent(why);

        return SwitchAsync(ModularServerMib.SwitchOff, moment, patience, WhyNotSend, cancel);

        string? WhyNotSend() => WhyStampExpired(takenAt) ?? WhyTimedOut(calledAt, timeout);

        static Task<SwitchAnswer> NotSent(string reason) => Task.FromResult(new SwitchAnswer(SwitchResult.NotSent, reason));
    }

    /// <summary>Sends "on", with the chassis' current time.</summary>
    public Task<SwitchAnswer> PowerOnAsync(TimeSpan patience, CancellationToken cancel) =>
        SwitchAsync(ModularServerMib.SwitchOn, at: null, patience, whyNot: null, cancel);

    /// <summary>
    /// Checks that the power can be read, that the slot has the host's MAC addresses, and that the user may write to the identify lamp.
    /// Only a drill shows that the user may also switch the power.
    /// </summary>
    public async Task<ProtectionCheck> CheckAsync(IReadOnlyList<string> hostMacs, TimeSpan patience, CancellationToken cancel) =>
        _chassis.Hint.AddTo(await _check.RunAsync(hostMacs, mayWrite: true, patience, cancel));

    /// <inheritdoc/>
    public async Task<ProtectionCheck> InspectAsync(IReadOnlyList<string> hostMacs, TimeSpan patience, CancellationToken cancel) =>
        _chassis.Hint.AddTo(await _check.RunAsync(hostMacs, mayWrite: false, patience, cancel));

    /// <summary>Does nothing: all slots share the chassis, which its creator disposes of.</summary>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>
    /// Reads the power, and asks again after a timeout, because the chassis may be busy with another member's check. Each try has the
    /// timeout of a fence, so a chassis that is too slow for a fence fails.
    /// </summary>
    internal async Task<(PowerReading Reading, TimeSpan RoundTrip)> ReadForCheckAsync(TimeSpan timeout, CancellationToken cancel)
    {
        if (_chassis.Manager.Now is null)
        {
            var first = await ReadAsync(timeout > FirstContactTimeout ? timeout : FirstContactTimeout, cancel);
            if (_chassis.Manager.Now is null) return (first, TimeSpan.Zero);
        }

        for (var tries = 1; ; tries++)
        {
            var began = _chassis.Time.GetTimestamp();
            var answer = await AskForPowerAsync(timeout, cancel);
            var roundTrip = _chassis.Time.GetElapsedTime(began);
            var reading = ModularServerMib.Read(answer, _chassis.Options.Serial);
            if (answer is not SnmpAnswer.NoAnswer) return (reading, roundTrip);
            if (tries == TriesOfACheck) return (reading with { Detail = $"{reading.Detail}; {SlownessHint}" }, roundTrip);
        }
    }

    private async Task<SnmpAnswer> AskForPowerAsync(TimeSpan timeout, CancellationToken cancel)
    {
        var objects = new[] { ModularServerMib.Presence(_slot), ModularServerMib.PowerLed(_slot), ModularServerMib.Serial };
        var answer = await _chassis.Manager.GetAsync(objects, timeout, cancel);
        if (answer is SnmpAnswer.Response response) FenceDeviceTrace.Snmp(response.Binds);
        return answer;
    }

    private string? WhyStampExpired(long takenAt) => _chassis.Time.GetElapsedTime(takenAt).TotalSeconds > EngineMoment.WindowSeconds
        ? $"the stamp is older than {EngineMoment.WindowSeconds} s"
        : null;

    /// <summary>
    /// Refuses a command that has been queued beyond its timeout. The fence may have been withdrawn since, so the caller must decide again.
    /// </summary>
    private string? WhyTimedOut(long calledAt, TimeSpan timeout) =>
        _chassis.Time.GetElapsedTime(calledAt) > timeout ? $"its {timeout.TotalSeconds:0.###} s timeout expired while it was queued" : null;

    private async Task<SwitchAnswer> SwitchAsync(
        int value, EngineMoment? at, TimeSpan timeout, Func<string?>? whyNot, CancellationToken cancel)
    {
        var bind = new VarBind(ModularServerMib.PowerLed(_slot), new SnmpValue.Integer(value));
        var answer = await _chassis.Manager.SetAsync([bind], at, timeout, whyNot, cancel);
        return answer switch
        {
            SnmpAnswer.Response { Error: SnmpError.None } => new SwitchAnswer(SwitchResult.Answered, "acknowledged"),
            SnmpAnswer.Response { Error: var error } when HadNoEffect(error) =>
                new SwitchAnswer(SwitchResult.Refused, $"the chassis refused: {Explain(error)}"),
            // The command failed halfway. It cannot take effect later, but only a reading shows what it has done.
            SnmpAnswer.Response { Error: var error } => new SwitchAnswer(SwitchResult.Answered, $"answered with an error: {error}"),
            SnmpAnswer.Refused { Authenticated: true } refused => new SwitchAnswer(SwitchResult.Refused, refused.Detail),
            // A report of an unknown user or a wrong password cannot be authenticated. With two devices at one address, one may refuse
            // while the other obeys. So after an unauthenticated refusal, the command may still take effect.
            SnmpAnswer.Refused refused => new SwitchAnswer(SwitchResult.Unanswered, $"{refused.Detail} (not signed, so not relied on)"),
            SnmpAnswer.NoAnswer { Sent: false } none => new SwitchAnswer(SwitchResult.NotSent, none.Why),
            SnmpAnswer.NoAnswer none => new SwitchAnswer(SwitchResult.Unanswered, none.Why),
        };
    }

    /// <summary>Whether an error comes from the validation phase of an SNMP SET, which changes nothing (RFC 3416 section 4.2.5).</summary>
    private static bool HadNoEffect(SnmpError error) => error is
        SnmpError.TooBig or SnmpError.NoSuchName or SnmpError.BadValue or SnmpError.ReadOnly or SnmpError.NoAccess
        or SnmpError.WrongType or SnmpError.WrongLength or SnmpError.WrongEncoding or SnmpError.WrongValue or SnmpError.NoCreation
        or SnmpError.InconsistentValue or SnmpError.AuthorizationError or SnmpError.NotWritable or SnmpError.InconsistentName;

    private static string Explain(SnmpError error) => error switch
    {
        SnmpError.NoAccess or SnmpError.NotWritable or SnmpError.AuthorizationError or SnmpError.ReadOnly or SnmpError.NoSuchName =>
            $"the user may not switch this slot ({error})",
        _ => error.ToString(),
    };
}
