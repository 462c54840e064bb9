using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>For how long a silent source with power counts as booting, so that nobody is offered a loss.</summary>
public sealed class ReturningSourceTests
{
    [Theory]
    [InlineData(60, true)]
    [InlineData(660, false)]
    public void A_host_that_was_last_heard_long_before_this_agent_began_gets_ten_minutes_from_then(int agentAge, bool mayBeReturning)
    {
        var c = Case.TheSite().And(new VmReplicationBegan(Mail, A, null)).As(B).Later(3600)
            .Sees(A, Verdict.Silent, heardAgo: 1800, Power.On)
            .Sees(v => v with { Started = v.Now - Sec(agentAge) });

        Assert.Equal(mayBeReturning, SourceWait.MayBeReturning(c.State, c.View, c.State.Vm(Mail).Replication!));
    }
}
