using ActorHa.Snmp.Security;

namespace ActorHa.Snmp.Manager;

/// <summary>
/// A manager's side of USM towards one device, without sockets: builds the datagrams of a request and judges what
/// comes back (RFC 3414 sections 3.2 and 4). Not thread-safe: one request at a time.
/// </summary>
internal sealed class UsmSession(UsmUser user, TimeProvider time) : IManagerSession
{
    private volatile EngineClock? _clock;

    /// <summary>An unsigned report claimed that the engine id has changed, so the next request begins with a discovery.</summary>
    private bool _needsDiscovery;

    public SnmpVersion Version => SnmpVersion.V3;

    public EngineMoment? Now => _clock is { IsSet: true } known ? known.Now : null;

    public int ClockWentBack { get; private set; }

    public byte[] Build(PendingSnmpRequest question)
    {
        if (question.At is null && (_needsDiscovery || TargetClock(question) is null))
        {
            var discovery = new ScopedPdu([], "", Pdu.Request(PduType.Get, question.RequestId, []));
            return new V3Message(
                question.Try(PendingSnmpRequest.Step.Discovery, time.GetTimestamp()), V3Message.LargestSize, MessageFlags.Reportable,
                SecurityParameters.Discovery, discovery, null).Encode();
        }
        var at = question.At ?? TargetClock(question)!.Now;
        var scoped = new ScopedPdu(at.Engine.Octets.ToArray(), "", question.Pdu);
        // Use the current estimate of the device's clock, because the request's own timestamp may be old.
        var earliest = TargetClock(question) is { } known && known.Engine.Equals(at.Engine) ? known.Earliest : null;
        question.Sent = true;
        return UsmMessageProtection.Seal(
            user, at, user.Level, reportable: true, question.Try(PendingSnmpRequest.Step.Request, time.GetTimestamp(), earliest),
            V3Message.LargestSize, scoped);
    }

    public DatagramOutcome Hear(PendingSnmpRequest question, ReadOnlySpan<byte> datagram)
    {
        if (!V3Message.TryDecode(datagram, out var message, out var why)) return new DatagramOutcome.Dropped(DropReason.Malformed, why);
        if (question.Asked(message.MessageId) is not { } attempt)
            return new DatagramOutcome.Dropped(DropReason.NotAsked, $"msgID {message.MessageId} was not asked");
        question.AnsweredTryAt = attempt.At;
        if (!message.Has(MessageFlags.Auth) && message.Scoped is { Pdu.Type: PduType.Report } report)
            return Unsigned(question, attempt.Step, message, report.Pdu);
        return attempt.Step == PendingSnmpRequest.Step.Discovery
            ? new DatagramOutcome.Dropped(DropReason.WrongContent, "only an unsigned report answers a discovery")
            : Signed(question, message, datagram, attempt.Earliest);
    }

    /// <summary>An unsigned report steers the discovery; it never says anything about the device's state.</summary>
    private DatagramOutcome Unsigned(PendingSnmpRequest question, PendingSnmpRequest.Step step, V3Message message, Pdu pdu)
    {
        var report = UsmStats.Read(pdu.Binds);
        // A SET that was sent is not sent again because of a report that anybody may have sent.
        var mayAskAgain = question.At is null && !(question.Type == PduType.Set && step == PendingSnmpRequest.Step.Request);
        if (report == UsmReport.UnknownEngineId && mayAskAgain)
        {
            if (message.Security.Engine.Length == 0)
                return new DatagramOutcome.Dropped(DropReason.WrongContent, "a report without engine id");
            var engine = EngineId.Of(message.Security.Engine);
            _needsDiscovery = false;
            question.Candidate = engine.Equals(_clock?.Engine) ? null : new EngineClock(engine, time);
            return StepOn(question, "names its engine again and again");
        }
        // The time is taken from signed messages only.
        if (report == UsmReport.NotInTimeWindow && user.Auth != AuthProtocol.None)
            return new DatagramOutcome.Dropped(DropReason.WrongLevel, "an unsigned report about the time");
        if (step == PendingSnmpRequest.Step.Discovery)
            return new DatagramOutcome.Dropped(DropReason.WrongContent, $"{report} to a discovery");
        _needsDiscovery |= report == UsmReport.UnknownEngineId;
        return new DatagramOutcome.Answer(new SnmpAnswer.Refused(report, Authenticated: false, Sentence(report)));
    }

    private DatagramOutcome Signed(PendingSnmpRequest question, V3Message message, ReadOnlySpan<byte> datagram, EngineMoment? earliest)
    {
        var (security, expected) = (message.Security, question.At?.Engine ?? TargetClock(question)!.Engine);
        if (!message.Has(user.Level & MessageFlags.Auth)) return new DatagramOutcome.Dropped(DropReason.WrongLevel, "not signed");
        if (!expected.Octets.SequenceEqual(security.Engine) || security.User != user.Name)
            return new DatagramOutcome.Dropped(DropReason.WrongSource, "from another engine or for another user");
        var keys = user.KeysFor(expected);
        if (user.Auth != AuthProtocol.None && !UsmMessageProtection.IsGenuine(datagram, message, keys))
            return new DatagramOutcome.Dropped(DropReason.WrongDigest, "wrong signature");
        if (!UsmMessageProtection.TryOpen(message, keys, out var scoped, out var why))
            return new DatagramOutcome.Dropped(DropReason.DecryptionError, why);

        // The engine is trusted only now that its signature has been verified.
        if (user.Auth != AuthProtocol.None) user.Remember(keys);
        var known =
            new[] { _clock, question.Candidate }.FirstOrDefault(c => c?.Engine.Equals(expected) == true) ?? new EngineClock(expected, time);
        (_clock, question.Candidate) = (known, null);
        var pdu = scoped.Pdu;
        if (pdu.Type == PduType.Report) return SignedReport(question, security, UsmStats.Read(pdu.Binds), known, earliest);
        if (!message.Has(user.Level)) return new DatagramOutcome.Dropped(DropReason.WrongLevel, "not encrypted");
        if (user.Auth != AuthProtocol.None && known.IsLate(security.Boots, security.Seconds))
            return new DatagramOutcome.Dropped(DropReason.OutsideTimeWindow, "older than the time window");
        if (question.Mismatch(pdu) is { } mismatch) return new DatagramOutcome.Dropped(DropReason.WrongContent, mismatch);
        // An unsigned response must not set the clock back.
        if (known.Hear(security.Boots, security.Seconds, user.Auth != AuthProtocol.None ? earliest : null)) ClockWentBack++;
        return new DatagramOutcome.Answer(new SnmpAnswer.Response(
            pdu.Binds, pdu.Error, pdu.Index, new EngineMoment(expected, security.Boots, security.Seconds),
            user.Auth != AuthProtocol.None));
    }

    private DatagramOutcome SignedReport(
        PendingSnmpRequest question, SecurityParameters security, UsmReport report, EngineClock known, EngineMoment? earliest)
    {
        if (report == UsmReport.NotInTimeWindow)
        {
            if (known.Resync(security.Boots, security.Seconds, earliest)) ClockWentBack++;
            // A request with a fixed timestamp is meant to expire, so it is never sent again with a newer one.
            if (question.At is null)
            {
                // The device has signed that it did not process this try.
                question.Sent = false;
                return StepOn(question, "refuses the time that it tells");
            }
        }
        return new DatagramOutcome.Answer(new SnmpAnswer.Refused(report, user.Auth != AuthProtocol.None, Sentence(report)));
    }

    private static DatagramOutcome StepOn(PendingSnmpRequest question, string otherwise) => question.MayStepOn()
        ? new DatagramOutcome.AskAgain()
        : new DatagramOutcome.Answer(new SnmpAnswer.NoAnswer(question.Sent, $"the device {otherwise}"));

    /// <summary>The engine to speak to: the one that a report has just named for this request, else the one that has signed.</summary>
    private EngineClock? TargetClock(PendingSnmpRequest question) => question.Candidate ?? _clock;

    private static string Sentence(UsmReport report) => report switch
    {
        UsmReport.UnsupportedSecurityLevel => "the device does not know this user at this security level",
        UsmReport.NotInTimeWindow => "the message is outside the device's time window",
        UsmReport.UnknownUserName => "the device has no such user",
        UsmReport.UnknownEngineId => "the message is for another engine",
        UsmReport.WrongDigest => "wrong password or authentication protocol",
        UsmReport.DecryptionError => "wrong privacy password or protocol",
        _ => "the device refused the message",
    };
}
