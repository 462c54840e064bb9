using ActorHa.Snmp.Security;
using ActorHa.Snmp.Wire;

namespace ActorHa.Snmp.Manager;

/// <summary>
/// A manager's session for SNMPv1 and v2c. Nothing is signed, so only the random request id and the community distinguish a response from a
/// forgery.
/// </summary>
internal sealed class CommunitySession(Community community) : IManagerSession
{
    public SnmpVersion Version => community.Version;

    public EngineMoment? Now => null;

    public int ClockWentBack => 0;

    public byte[] Build(PendingSnmpRequest question)
    {
        question.Sent = true;
        return new CommunityMessage(Version, community.Octets, question.Pdu, null).Encode();
    }

    public DatagramOutcome Hear(PendingSnmpRequest question, ReadOnlySpan<byte> datagram)
    {
        if (!CommunityMessage.TryDecode(datagram, out var message, out var why))
            return new DatagramOutcome.Dropped(DropReason.Malformed, why);
        if (message.Version != Version || !message.Community.AsSpan().SequenceEqual(community.Octets))
            return new DatagramOutcome.Dropped(DropReason.WrongSource, "of another version or community");
        if (message.Pdu is not { Type: PduType.Response } pdu) return new DatagramOutcome.Dropped(DropReason.WrongContent, "no answer");
        if (pdu.RequestId != question.RequestId)
            return new DatagramOutcome.Dropped(DropReason.NotAsked, $"request id {pdu.RequestId} was not asked");
        if (question.Mismatch(pdu) is { } mismatch) return new DatagramOutcome.Dropped(DropReason.WrongContent, mismatch);
        return new DatagramOutcome.Answer(new SnmpAnswer.Response(pdu.Binds, pdu.Error, pdu.Index, At: null, Authenticated: false));
    }
}
