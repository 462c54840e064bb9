using ActorHa.Snmp.Agent;
using ActorHa.Snmp.Manager;
using ActorHa.Snmp.Security;
using ActorHa.Testing;

namespace ActorHa.Snmp.Tests;

/// <summary>What a manager does not take from whoever can send datagrams.</summary>
public sealed class DistrustTests
{
    private static readonly UsmUser Signing = new("bert", AuthProtocol.Sha1, "maplesyrup");
    private static readonly UsmUser Unsigned = new("bert", AuthProtocol.None, null);
    private static readonly EngineId Engine = EngineId.Parse("80001f880302fc00000001");
    private static readonly EngineId Other = EngineId.Parse("80001f880302fc00000002");

    private readonly ShiftedTime time = new();

    private static PendingSnmpRequest Get() => new(PduType.Get, [VarBind.Asking(OneNumber.Name)], null);

    private static PendingSnmpRequest Set(EngineMoment at) => new(PduType.Set, [new VarBind(OneNumber.Name, new SnmpValue.Integer(3))], at);

    private UsmSession Knowing(UsmUser user)
    {
        var (session, question) = (new UsmSession(user, time), Get());
        var agent = new AgentSession(Engine, 7, [new AgentUser(user, true)], new OneNumber(), time);
        for (var i = 0; i < 5; i++)
            if (session.Hear(question, agent.Answer(session.Build(question))!) is DatagramOutcome.Answer) return session;
        throw new InvalidOperationException("no answer");
    }

    /// <summary>What fits the last try of a question in every respect, but for who says it, and when.</summary>
    private static byte[] Answer(UsmSession session, PendingSnmpRequest question, UsmUser by, EngineMoment at, PduType type = PduType.Response, params VarBind[] binds)
    {
        var pdu = new Pdu(type, question.RequestId, 0, 0, binds.Length > 0 ? binds : question.Binds);
        var level = type == PduType.Report ? 0 : by.Level;
        return UsmMessageProtection.Seal(by, at, level, false, Recorded.Decode(session.Build(question)).MessageId, V3Message.LargestSize, new ScopedPdu([], "", pdu));
    }

    private static DropReason Dropped(DatagramOutcome heard) => Assert.IsType<DatagramOutcome.Dropped>(heard).Reason;

    [Fact]
    public void A_signed_answer_to_the_question_for_the_engines_name_is_none()
    {
        var (session, question) = (new UsmSession(Signing, time), Get());
        Assert.Equal(DropReason.WrongContent, Dropped(session.Hear(question, Answer(session, question, Signing, new EngineMoment(Engine, 7, 0)))));
        Assert.Null(session.Now);
    }

    [Fact]
    public void An_answer_of_another_engine_or_for_another_user_is_none_signed_or_not()
    {
        foreach (var user in new[] { Signing, Unsigned })
        {
            var (session, question) = (Knowing(user), Get());
            var now = session.Now!;
            var stranger = new UsmUser("ernie", user.Auth, "maplesyrup");
            Assert.Equal(DropReason.WrongSource, Dropped(session.Hear(question, Answer(session, question, user, now with { Engine = Other }))));
            Assert.Equal(DropReason.WrongSource, Dropped(session.Hear(question, Answer(session, question, stranger, now))));
            Assert.IsType<DatagramOutcome.Answer>(session.Hear(question, Answer(session, question, user, now)));
        }
    }

    [Fact]
    public void What_nobody_has_signed_is_no_step_back_of_the_clock()
    {
        foreach (var user in new[] { Signing, Unsigned })
        {
            var session = Knowing(user);
            time.Advance(TimeSpan.FromSeconds(100));
            var (question, now) = (Get(), session.Now!);
            Assert.IsType<DatagramOutcome.Answer>(session.Hear(question, Answer(session, question, user, now with { Seconds = now.Seconds - 90 })));
            Assert.Equal(user == Signing ? 1 : 0, session.ClockWentBack);
        }
    }

    [Fact]
    public void A_clock_that_is_ahead_of_ours_is_followed()
    {
        var (session, question) = (Knowing(Signing), Get());
        var ahead = session.Now! with { Seconds = session.Now!.Seconds + 30 };
        Assert.IsType<DatagramOutcome.Answer>(session.Hear(question, Answer(session, question, Signing, ahead)));
        Assert.Equal(ahead, session.Now);
    }

    [Fact]
    public void However_often_the_device_says_that_it_is_another_engine_the_next_question_asks_for_its_name()
    {
        var session = Knowing(Signing);
        for (var times = 1; times <= 2; times++)
        {
            var set = Set(session.Now!);
            var report = Answer(session, set, Signing, session.Now!, PduType.Report, new VarBind(UsmStats.Name(UsmReport.UnknownEngineId), new SnmpValue.Counter(1)));
            Assert.Equal(UsmReport.UnknownEngineId, Assert.IsType<SnmpAnswer.Refused>(Assert.IsType<DatagramOutcome.Answer>(session.Hear(set, report)).What).Report);
            Assert.Empty(Recorded.Decode(session.Build(Get())).Security.Engine);
        }
    }

    [Fact]
    public void Names_that_no_message_can_carry_are_refused()
    {
        Assert.Equal("name", Assert.Throws<ArgumentException>(() => new UsmUser("", AuthProtocol.None, null)).ParamName);
        Assert.Equal("name", Assert.Throws<ArgumentException>(() => new UsmUser(new string('u', 33), AuthProtocol.None, null)).ParamName);
        Assert.Equal(32, new UsmUser(new string('u', 32), AuthProtocol.None, null).Name.Length);
        Assert.Equal("priv", Assert.Throws<ArgumentException>(() => new UsmUser("u", AuthProtocol.None, null, PrivProtocol.Aes128, "privPassword")).ParamName);
        foreach (var length in new[] { 0, 4, 33 }) Assert.Throws<ArgumentException>(() => EngineId.Of(new byte[length]));
        foreach (var length in new[] { 5, 32 }) Assert.Equal(length, EngineId.Of(new byte[length]).Octets.Length);
    }
}
