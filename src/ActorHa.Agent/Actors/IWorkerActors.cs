using ActorHa.Core;

namespace ActorHa.Agent.Actors;

/// <summary>The decision loop's interface to the watchers, fencers and VM supervisors.</summary>
public interface IWorkerActors
{
    /// <summary>Distributes a new committed state, with its boots, timers, VMs and fence devices.</summary>
    void UpdateState(ClusterState state);

    /// <summary>Says whether a majority has confirmed that the last state is the newest; false at first.</summary>
    void Confirm(bool isCurrent)
    {
    }

    /// <summary>Distributes the orders that follow from the committed state.</summary>
    void Dispatch(Orders orders);

    /// <summary>Gives the watchdog's thread a new order, without blocking.</summary>
    void OrderWatchdog(WatchdogOrder order);

    /// <summary>Takes the device stamps that limit how long the next power-off commands for this host can take effect.</summary>
    void StampPlugs(MemberName host);
}
