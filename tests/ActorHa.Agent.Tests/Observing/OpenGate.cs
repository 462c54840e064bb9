using ActorHa.Agent.Observing;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Tests.Observing;

internal static class OpenGate
{
    /// <summary>A driver as the agent of a protected cluster has it.</summary>
    public static GatedHypervisor For(IHypervisor driver)
    {
        var gate = new ActionGate();
        gate.Follow(new MemberName("host"), ClusterState.Empty with { ConfigNumber = 1 });
        return new(driver, gate, UnusedStorage.Authority);
    }
}
