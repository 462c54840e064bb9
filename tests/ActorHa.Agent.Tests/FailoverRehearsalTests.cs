using ActorHa.Agent.Quorum;

namespace ActorHa.Agent.Tests;

/// <summary>An event that does not apply changes nothing, and would leave its part of the state unrehearsed.</summary>
public sealed class FailoverRehearsalTests
{
    [Fact]
    public void The_rehearsal_ends_with_a_fenced_host_and_a_running_VM()
    {
        var state = FailoverRehearsal.Rehearse();
        Assert.NotNull(state.Host(new("failed")).SwitchedOff);
        Assert.True(state.Vm(new("vm")).Active);
    }
}
