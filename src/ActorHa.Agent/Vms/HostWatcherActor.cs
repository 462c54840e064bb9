using System.Collections.Immutable;
using ActorHa.Agent.Actors;
using ActorHa.Core;
using ActorHa.Ports;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Vms;

/// <summary>What the watcher of this host's hypervisor hears.</summary>
public abstract record HostWatcherMessage;

/// <summary>Search now.</summary>
public sealed record LookNow : HostWatcherMessage;

/// <summary>Time to search.</summary>
public sealed record LookTick : HostWatcherMessage;

/// <summary>A supervisor wants to know what is found of its VM.</summary>
public sealed record Enlist(VmName Vm, IActorRef Supervisor) : HostWatcherMessage;

/// <summary>The search has ended.</summary>
public sealed record Found(IReadOnlyList<FoundVm> Vms, Instant Asked) : HostWatcherMessage
{
    /// <summary>What the hypervisor was doing to them just before.</summary>
    public IReadOnlyDictionary<VmName, VmActivity> Activities { get; init; } = ImmutableDictionary<VmName, VmActivity>.Empty;

    /// <summary>All guests of this host; null = not known.</summary>
    public IReadOnlyList<HostGuest>? Guests { get; init; }
}

/// <summary>The search has failed.</summary>
public sealed record SearchFailed(string Why) : HostWatcherMessage;

/// <summary>What the hypervisors' own configurations say.</summary>
public sealed record Described(ImmutableArray<VmDescription> Vms) : HostWatcherMessage;

/// <summary>Time in which that search should have ended.</summary>
public sealed record SearchDue : HostWatcherMessage;

/// <summary>The hypervisor did not answer, or did not do as it was told.</summary>
public sealed record NotFound(string Why) : HostWatcherMessage;

/// <summary>The hypervisor has reported an event about a VM.</summary>
public sealed record HypervisorEventReceived(VmNotice Notice) : HostWatcherMessage;

/// <summary>This host's life was declared over: every VM process is killed at once.</summary>
public sealed record KillEverything : HostWatcherMessage
{
    /// <summary>See <see cref="Orders.Spared"/>.</summary>
    public ImmutableSortedSet<VmName> Spared { get; init; } = [];
}

/// <summary>Searches this host for VM processes, at the start and every few seconds, and hands out what the hypervisor notices.</summary>
public sealed class HostWatcherActor(
    IHypervisor hypervisor, IActorRef quorum, ILogger log, GuestStateMonitor? troubles) : StateMachineActor<HostWatcherMessage>
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(5);

    /// <summary>
    /// A search takes milliseconds. One that takes so long is held by something stuck, and might be for ever: nobody may
    /// take this host for well meanwhile. The simulated world says so after the same time.
    /// </summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(2);

    private readonly Dictionary<VmName, IActorRef> _supervisors = [];
    private HashSet<VmName> _arrived = [];
    private ICancelable? _due;
    private bool _looking;
    private bool _again;
    private KillEverything? _killAll;
    private bool _describing;

    /// <summary>The same where nobody wants to know which guests stand still.</summary>
    public HostWatcherActor(IHypervisor hypervisor, IActorRef quorum, ILogger log)
        : this(hypervisor, quorum, log, null)
    {
    }

    /// <inheritdoc/>
    protected override void PreStart()
    {
        After(TimeSpan.Zero, new LookTick());
        Listen();
    }

    /// <inheritdoc/>
    protected override void Take(HostWatcherMessage message)
    {
        switch (message)
        {
            case LookTick:
                After(Every, message);
                Look();
                Describe();
                break;
            case Described d:
                _describing = false;
                if (!d.Vms.IsDefault) quorum.Tell(new VmsDescribed(d.Vms));
                break;
            case LookNow:
                Look();
                break;
            case Enlist e:
                _supervisors[e.Vm] = e.Supervisor;
                Look();
                break;
            case Found f:
                Looked();
                quorum.Tell(new WellSaid(true, ""));
                if (f.Guests is { } guests) quorum.Tell(new GuestsListed([.. guests], f.Asked));
                troubles?.Found(f.Vms);
                DescribeArrivals(f);
                // What could not be killed at first is tried again with each search, for ever.
                if (_killAll is not null) Kill(f.Vms.Select(v => v.Vm).Where(_supervisors.ContainsKey));
                var processes = f.Vms.ToLookup(v => v.Vm);
                foreach (var (vm, supervisor) in _supervisors)
                {
                    var found = processes[vm].FirstOrDefault();
                    var activity = f.Activities.GetValueOrDefault(vm, VmActivity.None);
                    supervisor.Tell(new VmLooked(found?.Pid, found?.Epoch, f.Asked) { Activity = activity });
                }
                break;
            case SearchFailed f:
                Looked();
                Unwell(f.Why);
                break;
            // No second search beside it: that would be stuck too. What it finds at last is old then, so another follows it.
            case SearchDue:
                _again = true;
                _due = After(Every, message);
                Unwell($"the hypervisor does not answer: a search has not ended within {TimeLimit.TotalSeconds:0} s");
                break;
            case NotFound n:
                Unwell(n.Why);
                break;
            case HypervisorEventReceived n:
                Listen();
                PassOn(n.Notice);
                break;
            case KillEverything kill:
                _killAll = kill;
                Kill(_supervisors.Keys);
                break;
        }
    }

    private void PassOn(VmNotice notice)
    {
        var supervisor = _supervisors.GetValueOrDefault(notice.Vm);
        if (notice.Kind == VmNoticeKind.DisksChanged)
        {
            // It reads the disks with every message; what has changed is said by the journal's entry.
            supervisor?.Tell(new VmTick());
            return;
        }

        VmLog.Notice(log, notice.Vm, notice.Kind, notice.Detail);
        troubles?.Hear(notice);
        if (notice.Kind is not (VmNoticeKind.Exited or VmNoticeKind.GuestShutdown)) return;
        var ended = new VmEnded(notice.Pid, notice.Kind == VmNoticeKind.GuestShutdown, notice.Detail);
        supervisor?.Tell(ended with { MayHaveMoved = notice.MayHaveMoved, WasMigrated = notice.WasMigrated, By = notice.EndedBy });
    }

    private void Kill(IEnumerable<VmName> vms)
    {
        foreach (var vm in vms.Except(_killAll!.Spared))
            Pipe(async _ => Killed(await hypervisor.StopAsync(vm, TimeSpan.Zero, CancellationToken.None)), e => new NotFound(e.Message));
    }

    private static HostWatcherMessage Killed(StopAnswer answer) =>
        answer.Drained ? new LookNow() : new NotFound($"{answer.Vm} could not be killed: {answer.Detail}");

    private void Look()
    {
        if (_looking) { _again = true; return; }
        (_looking, _again) = (true, false);
        _due = After(TimeLimit, new SearchDue());
        var asked = Now;
        Pipe(ct => SearchAsync(asked, ct), e => new SearchFailed(e.Message));
    }

    private async Task<HostWatcherMessage> SearchAsync(Instant asked, CancellationToken cancel)
    {
        if (hypervisor is not IFollowsOperations follows) return new Found(await hypervisor.FindAsync(cancel), asked);
        var search = await follows.SearchAsync(cancel);
        return new Found(search.Vms, asked) { Activities = search.Activities, Guests = search.Guests };
    }

    /// <summary>Beside the search, which waits for no configuration: what it lies on may stand still for seconds.</summary>
    private void Describe()
    {
        if (_describing || hypervisor is not IDescribesVms describes) return;
        _describing = true;
        // What cannot be read now is read the next time; what was told last stands.
        Pipe(async ct => new Described([.. await describes.DescribeAsync(ct)]), _ => new Described(default));
    }

    /// <summary>A VM that was migrated here is adopted only when its configuration is known to have followed.</summary>
    private void DescribeArrivals(Found found)
    {
        var arrived = found.Activities.Where(a => a.Value is { CameByMigration: true, IsInert: false }).Select(a => a.Key).ToHashSet();
        if (!arrived.IsSubsetOf(_arrived)) Describe();
        _arrived = arrived;
    }

    private void Unwell(string why)
    {
        VmLog.NotAnswering(log, why);
        quorum.Tell(new WellSaid(false, why));
        foreach (var supervisor in _supervisors.Values) supervisor.Tell(new VmNotSeen(why));
    }

    private void Looked()
    {
        _looking = false;
        _due?.Cancel();
        if (_again) Look();
    }

    private void Listen() =>
        Pipe(async ct => new HypervisorEventReceived(await hypervisor.Notices.ReadAsync(ct)),
            e => new NotFound($"no more hypervisor events: {e.Message}"));
}
