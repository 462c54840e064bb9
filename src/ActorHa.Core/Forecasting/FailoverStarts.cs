using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Follows the VMs of one failover through the entries from its proof on, until each runs again on any host.</summary>
internal sealed class FailoverStarts(PastFailover failover)
{
    private readonly OrderedDictionary<VmName, PastStart> _vms = [];

    /// <summary>VMs that were not lost with the host, or of which nothing more is to be noted.</summary>
    private readonly HashSet<VmName> _closed = [];

    /// <summary>The host is back, or another was lost, so no further VM belongs to this failover.</summary>
    private bool _hasAllVms;

    private bool _isPastWindow;

    public ImmutableArray<PastStart> Vms => [.. _vms.Values];

    /// <summary>See <see cref="PastFailover.IsComplete"/>.</summary>
    public bool IsComplete => _isPastWindow && _vms.Keys.All(vm => Pending(vm) is null);

    /// <summary>Reads the next entry.</summary>
    public void Read(JournalEntry entry)
    {
        _isPastWindow |= entry.When - failover.ProofEntry.When > PastFailover.Window;
        _hasAllVms |= _isPastWindow || (entry.Index > failover.ProofEntry.Index && entry.Events.Any(EndsPlacement));
        foreach (var e in entry.Events) Take(e, failover.Since(entry));
    }

    private bool EndsPlacement(Event e) => e is HostFenced || (e is HostAdmitted admitted && admitted.Host == failover.Host);

    private void Take(Event e, TimeSpan at)
    {
        switch (e)
        {
            case VmReleased released when Pending(released.Vm) is null:
                _closed.Add(released.Vm);
                break;
            case VmWanted { Running: false } stop when Pending(stop.Vm) is { } vm:
                _vms[stop.Vm] = vm with { Reason = $"stopped by {stop.Operator}" };
                _closed.Add(stop.Vm);
                break;
            case VmWanted wanted when !_vms.ContainsKey(wanted.Vm):
                _closed.Add(wanted.Vm);
                break;
            case VmAssigned assigned when IsOpen(assigned.Vm):
                _vms[assigned.Vm] = new(assigned.Vm, assigned.Host);
                break;
            case VmWaiting waiting when IsOpen(waiting.Vm):
                _vms[waiting.Vm] = _vms.GetValueOrDefault(waiting.Vm, new(waiting.Vm)) with { Reason = waiting.Reason };
                break;
            case VmStarting starting when Pending(starting.Vm) is { } vm:
                _vms[starting.Vm] = vm with { Started = at };
                break;
            case VmFailed failed when Pending(failed.Vm) is { } vm:
                _vms[failed.Vm] = vm with { Reason = $"failed: {failed.Reason}" };
                break;
            case VmActive active when Pending(active.Vm) is { } vm:
                _vms[active.Vm] = vm with { Running = at, Reason = "" };
                break;
            case VmAdopted adopted when Pending(adopted.Vm) is { } vm:
                _vms[adopted.Vm] = vm with { Target = adopted.Host, Running = at, Reason = "" };
                break;
            // A later answer would be that of another process.
            case VmStarting again:
                _closed.Add(again.Vm);
                break;
            case GuestAnswered answer when !_closed.Contains(answer.Vm) && _vms.GetValueOrDefault(answer.Vm) is { Running: not null } vm:
                _vms[answer.Vm] = vm with { Answered = at };
                _closed.Add(answer.Vm);
                break;
        }
    }

    private bool IsOpen(VmName vm) => _vms.ContainsKey(vm) ? Pending(vm) is not null : !_hasAllVms && !_closed.Contains(vm);

    private PastStart? Pending(VmName vm) => !_closed.Contains(vm) && _vms.GetValueOrDefault(vm) is { Running: null } start ? start : null;
}
