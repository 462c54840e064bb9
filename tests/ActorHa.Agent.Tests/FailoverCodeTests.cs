using ActorHa.Agent.Quorum;

namespace ActorHa.Agent.Tests;

/// <summary>The code is found by name, so the compiler does not notice a rename, here or in the runtime.</summary>
public sealed class FailoverCodeTests
{
    [Theory]
    [InlineData("FencePlugs", "OffAsync")]
    [InlineData("ModularServerDevice", "SwitchAsync")]
    [InlineData("SingleFlightWorker`1", "AfterAsync")]
    [InlineData("HostHypervisor", "PrepareAndStartAsync")]
    [InlineData("AsyncStateMachineBox`1", "MoveNext")]
    public void The_code_of_a_failover_is_found_and_prepared(string type, string method) =>
        Assert.Contains(FailoverCode.Prepare(), prepared => prepared.DeclaringType!.Name == type && prepared.Name == method);
}
