using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Derives the orders for the fencers and VM supervisors from the committed state, and publishes them when they change.</summary>
internal sealed class OrderPublisher(DecisionContext context, AppliedJournal journal)
{
    private static readonly Inputs NoInputs = new(ClusterState.Empty, [], IsQuorate: false);

    private Orders _published = Orders.Nothing;

    /// <summary>The published orders stay valid for as long as these inputs stay the same.</summary>
    private Inputs _inputs = NoInputs;

    /// <summary>Has the next run derive the orders again.</summary>
    public void Invalidate() => _inputs = NoInputs;

    public void Publish()
    {
        if (!journal.IsTrusted) DropPermissions();

        var inputs = new Inputs(journal.State, context.View.OwnEntries, context.View.Quorate);
        var dependsOnTime = Orders.DependOnTime(journal.State, context.View);
        if (inputs.IsSameAs(_inputs) && !dependsOnTime) return;
        _inputs = dependsOnTime ? NoInputs : inputs;

        var orders = Orders.Of(journal.State, context.View, _published);
        if (IsPublished(orders)) return;

        // An order to kill all VMs lasts as long as the agent's process. It would also end the guests that this host now gets.
        if (_published.KillAll && !orders.KillAll)
        {
            context.Emit(new StartAgentAnew("the journal no longer records this boot as fenced: this agent restarts"));
            return;
        }

        _published = orders;
        context.Emit(new OrdersChanged(orders));
    }

    /// <summary>An unreadable entry may have revoked any permission. A boot that is recorded as ended still kills its VMs.</summary>
    private void DropPermissions() =>
        context.View = context.View with { OwnEntries = [], OnWithoutQuorum = context.View.OnWithoutQuorum.Clear() };

    private bool IsPublished(Orders orders) =>
        orders.KillAll == _published.KillAll
        && orders.Spared.SequenceEqual(_published.Spared)
        && ReferenceEquals(orders.Vms, _published.Vms)
        && orders.Fences.SequenceEqual(_published.Fences);

    private readonly record struct Inputs(ClusterState State, ImmutableSortedSet<long> OwnEntries, bool IsQuorate)
    {
        public bool IsSameAs(Inputs other) =>
            ReferenceEquals(State, other.State)
            && ReferenceEquals(OwnEntries, other.OwnEntries)
            && IsQuorate == other.IsQuorate;
    }
}
