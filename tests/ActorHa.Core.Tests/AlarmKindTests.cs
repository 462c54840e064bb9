using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Which page explains an alarm, where one sentence could be taken for another.</summary>
public sealed class AlarmKindTests
{
    /// <summary>The journal holds the words of a reason alone.</summary>
    [Fact]
    public void The_hypervisors_text_changes_nothing_else_in_the_output()
    {
        var sick = TheSite().Sees(v => v with { Well = false, WhyUnwell = "/proc: read-only file system" });
        Says(sick, AlarmKind.Degraded, "rainbowdash is unhealthy: /proc: read-only file system: it takes no VM");
        Says(sick.And(Asks(B, A)), AlarmKind.Degraded, "rainbowdash is unhealthy, so it does not contest the fence request against it");
    }

    [Fact]
    public void A_witness_without_its_agent_still_votes() =>
        Says(TheSite().Sees(W, Verdict.AgentSilent, 60), AlarmKind.AgentSilent, "the agent of witness is silent, but its etcd member responds");

    [Fact]
    public void A_member_of_another_kind_than_configured_does_not_join() =>
        Says(
            TheSite().Sees(v => v with { IsHost = false }),
            AlarmKind.NoConfiguration,
            "its own file says member.role = witness: it does not join");

    private static void Says(Case c, AlarmKind page, string because) =>
        Assert.Contains(c.Decides().Findings.Refusals, r => r.Kind == page && r.Because.Contains(because, StringComparison.Ordinal));
}
