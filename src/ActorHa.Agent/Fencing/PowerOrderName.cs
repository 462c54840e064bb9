using ActorHa.Core;

namespace ActorHa.Agent.Fencing;

/// <summary>
/// Names an order for <see cref="Ports.IFenceDevice.NameOrder"/>. ActorHa repeats a fence, and a power-on by the policy, with new journal
/// entries for as long as the device fails. Those repetitions share one name, or their logins would lock the device's account.
/// </summary>
public static class PowerOrderName
{
    /// <summary>The name of an order about a host in this state.</summary>
    public static string Of(FenceOrder order, HostState host)
    {
        if (!order.SwitchOn) return $"fence {order.Request}";
        var isByPolicy = host.PowerOn is { Operator: PowerOnOrder.ByPolicy } recorded && recorded.Index == order.Switch;
        return isByPolicy ? $"power-on by the policy after {order.Incarnation}" : $"power-on {order.Switch}";
    }
}
