using ActorHa.Core;
using Akka.Actor;

namespace ActorHa.Agent.Actors;

/// <summary>
/// Holds one VM's supervisor, lets it stop after the VM's removal, and starts another when there is work again. Any thread may call it.
/// </summary>
/// <remarks>
/// A removed VM cannot be forgotten. A process of it may still appear and must be stopped, and the rules need its last disks if it is
/// added again. So all supervisors of a VM share one <see cref="VmLifecycle"/>, and at most one of them uses it at a time.
/// </remarks>
/// <param name="start">Starts a supervisor with this handle.</param>
public sealed class VmSupervisorHandle(Func<VmSupervisorHandle, IActorRef> start)
{
    private readonly Lock _lock = new();
    private IActorRef? _actor;
    private bool _isInState = true;

    /// <summary>The newest order that <see cref="_actor"/> was sent.</summary>
    private VmOrdered? _lastOrder;

    /// <summary>The newest order that it has read.</summary>
    private VmOrdered? _lastRead;

    private bool HasReadLastOrder => ReferenceEquals(_lastRead, _lastOrder);

    /// <summary>Returns the supervisor, which is started if there is none.</summary>
    public IActorRef GetOrStart()
    {
        lock (_lock) return _actor ??= start(this);
    }

    /// <summary>Says whether the cluster's state has the VM. While it does, there is a supervisor.</summary>
    public void Update(bool isInState)
    {
        lock (_lock)
        {
            _isInState = isInState;
            if (isInState) GetOrStart();
        }
    }

    /// <summary>
    /// Sends an order, unless the supervisor has it already. One that it has not read is sent again, because a full mailbox may have
    /// dropped it. The supervisor does not stop before it has read it.
    /// </summary>
    public void Send(VmOrder order)
    {
        lock (_lock)
        {
            if (HasReadLastOrder && _lastOrder?.Order == order) return;
            _lastOrder = new VmOrdered(order);
            GetOrStart().Tell(_lastOrder);
        }
    }

    /// <summary>Called by a supervisor for each order.</summary>
    public void NoteRead(VmOrdered order)
    {
        lock (_lock) _lastRead = order;
    }

    /// <summary>Called by a supervisor that has nothing to do. If this returns true, it must process no further message.</summary>
    public bool TryRelease()
    {
        lock (_lock)
        {
            if (_isInState || !HasReadLastOrder) return false;
            _actor = null;
            _lastOrder = null;
            _lastRead = null;
            return true;
        }
    }
}
