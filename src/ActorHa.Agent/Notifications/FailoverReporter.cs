using ActorHa.Core;

namespace ActorHa.Agent.Notifications;

/// <summary>
/// Finds in the journal which VMs were stopped by a failure, a reboot or a shutdown, and reports what became of them. It also reports the
/// guests that need a person. Pure; all members derive the same keys, so each outage is reported once.
/// </summary>
public sealed class FailoverReporter
{
    private readonly Dictionary<MemberName, Request> _requests = [];
    private readonly List<VmOutageTracker> _open = [];

    /// <summary>The host of each VM that has one, as of the entry being read.</summary>
    private readonly Dictionary<VmName, MemberName> _hosts = [];

    /// <summary>VMs that waited for a host when this agent started, as all do after the whole site was shut down.</summary>
    private readonly Dictionary<VmName, Epoch> _stranded;

    /// <summary>When each guest's last failure was noticed.</summary>
    private readonly Dictionary<VmName, DateTimeOffset> _guestFailed = [];

    /// <summary>Since when each VM is down; null if the journal does not show that, as after a reboot.</summary>
    private readonly Dictionary<VmName, DateTimeOffset?> _downSince = [];

    /// <summary>VMs that were reported as down, and have not run since.</summary>
    private readonly HashSet<VmName> _reportedDown = [];

    /// <summary>VMs that have been down since before this agent started. Another member may have reported them.</summary>
    private readonly HashSet<VmName> _downAtStart;

    /// <summary>Since when each of those has been seen down without a break. It is not during a cluster stop or observe mode.</summary>
    private Dictionary<VmName, DateTimeOffset> _waitsSince = [];

    private ClusterState _state;

    /// <param name="first">The state before the first entry that will be read.</param>
    public FailoverReporter(ClusterState first)
    {
        _state = first;
        _downAtStart = [.. first.Config.Vms.Keys.Where(vm => IsDown(first, vm))];
        _stranded = first.Vms.Where(vm => IsStranded(vm.Value)).ToDictionary(vm => vm.Key, vm => vm.Value.Epoch);
    }

    /// <summary>Reads the next entries, and returns what is to be reported now.</summary>
    /// <param name="entries">Those since the last call.</param>
    /// <param name="state">The state after them.</param>
    /// <param name="now">The wall clock.</param>
    /// <param name="seen">What the journal does not show.</param>
    public IReadOnlyList<NotificationItem> Read(
        IReadOnlyList<JournalEntry> entries, ClusterState state, DateTimeOffset now, OutageView seen)
    {
        if (entries.Count > 0)
        {
            _hosts.Clear();
            foreach (var vm in _state.Vms.Keys.Where(_state.IsOwned)) _hosts[vm] = _state.Vm(vm).Owner!.Host;
        }
        foreach (var entry in entries)
            foreach (var e in entry.Events) Take(entry, e);
        _state = state;
        _downAtStart.RemoveWhere(vm => !IsDown(state, vm));
        foreach (var guest in seen.Stuck) Track(guest, seen, now);
        TrackOverdueSinceStart(seen, now);
        var items = _open.Select(outage => outage.Report(state, now, seen, _reportedDown)).OfType<NotificationItem>().ToList();
        _open.RemoveAll(outage => outage.IsOver(state));
        _reportedDown.RemoveWhere(vm => !IsTracked(vm));
        foreach (var vm in _downSince.Keys.Where(vm => !IsTracked(vm)).ToList()) _downSince.Remove(vm);
        return items;
    }

    /// <summary>How the keys begin that report the guests of a host which has stopped responding.</summary>
    internal static string KeyOfLost(MemberName host) => $"lost/{host}/";

    private static bool IsDown(ClusterState state, VmName vm) =>
        state.Config.Vms.ContainsKey(vm) && state.Vm(vm).Wanted && !state.Answers(vm);

    /// <summary>The same outage can happen again without an entry between, so those that have ended are counted.</summary>
    private static string NextKey(string prefix, OutageView seen)
    {
        var ended = 0;
        while (seen.WasNotified($"{prefix}/{ended}")) ended++;
        return $"{prefix}/{ended}";
    }

    private static bool IsStranded(VmState vm) =>
        vm is { Wanted: true, Active: false, Start: null, Epoch.Number: > 0, GaveUpOn.IsEmpty: true }
        && (vm.Owner is null || vm.Stop is not null);

    private static string KeyOf(JournalEntry entry) => $"recovery/{entry.Lineage}/{entry.Index}";

    /// <summary>By epoch, because a host that was shut down does not see the entries about that again when it has booted.</summary>
    private static string RestartKey(JournalEntry entry, Epoch epoch) => $"restart/{entry.Lineage}/{epoch.Number:D12}";

    private void Take(JournalEntry entry, Event e)
    {
        switch (e)
        {
            case FenceRequested r:
                // Only a host whose device reports it off is switched without a challenge, in the entry of the request.
                var wasOff = entry.Events.Any(other => other is FenceSwitching);
                _requests[r.Host] = new Request(entry.When, entry.Because, r.Reason, wasOff) { LastHeard = entry.When - r.Silence };
                break;
            case var _ when RenewedSilence.In(e) is { } again && _requests.TryGetValue(again.Host, out var disputed):
                _requests[again.Host] = disputed with { LastHeard = entry.When - again.Silence };
                break;
            case FenceReasonChanged { Operator: not null } ordered:
                _requests[ordered.Host] = new Request(entry.When, entry.Because, FenceReason.Operator, false);
                break;
            case HostFenced f:
                Fenced(entry, f.Host);
                break;
            case HostJoined j:
                Booted(entry, j.Host);
                break;
            case HostLeaving l:
                _open.Add(new VmOutageTracker("", entry.When, $"{l.Host} was shut down", entry.Because) { Leaving = l.Host });
                break;
            case AgentStarted a:
                foreach (var outage in _open.Where(outage => outage.Leaving == a.Member)) outage.Leaving = null;
                break;
            case VmStopping s when _open.FindLast(outage => outage.Leaving == entry.Who) is { } shutdown:
                var key = RestartKey(entry, s.Epoch);
                if (string.CompareOrdinal(key, shutdown.Key) > 0) shutdown.Key = key;
                Move(s.Vm, shutdown, entry.When, downSince: entry.When);
                break;
            case VmFailed f when !IsTracked(f.Vm):
                var crash = new VmOutageTracker($"{KeyOf(entry)}/{f.Vm}", entry.When, $"it had failed on {entry.Who}", entry.Because);
                Open(crash, [f.Vm], entry.When, downSince: _downAtStart.Contains(f.Vm) ? null : entry.When);
                break;
            case GuestFailed g:
                _guestFailed[g.Vm] = entry.When;
                break;
            case GuestRestartOrdered r:
                var cause = r.Cause == FailureCause.Storage ? r.Reason : $"its guest had failed on {entry.Who}";
                var began = _guestFailed.Remove(r.Vm, out var noticed) ? noticed : entry.When;
                Open(new VmOutageTracker($"{KeyOf(entry)}/{r.Vm}", began, cause, entry.Because), [r.Vm], entry.When);
                break;
            case GuestAnswered g:
                Runs(g.Vm, entry.Who, entry.When, hasAnswered: true);
                break;
            case VmSourceChanged c:
                if (!IsTracked(c.Vm))
                    Open(new VmOutageTracker($"{KeyOf(entry)}/{c.Vm}", entry.When, "its host was lost"), [c.Vm], entry.When);
                _open.Find(outage => outage.Vms.ContainsKey(c.Vm))!.Losses[c.Vm] = c;
                break;
            case VmAssigned a:
                _hosts[a.Vm] = a.Host;
                _stranded.Remove(a.Vm);
                break;
            case VmReleased r:
                _hosts.Remove(r.Vm);
                if (r.WasKilled) _open.Find(outage => outage.Vms.ContainsKey(r.Vm))?.Killed.Add(r.Vm);
                break;
            case VmActive a:
                Runs(a.Vm, entry.Who, entry.When);
                break;
            case VmAdopted a:
                Runs(a.Vm, a.Host, entry.When);
                break;
            case VmHandedOver h:
                Runs(h.Vm, h.Host, entry.When);
                break;
        }
    }

    /// <summary>Gives a guest that needs a person an outage, unless the journal has.</summary>
    private void Track(GuestAnswer guest, OutageView seen, DateTimeOffset now)
    {
        var vm = guest.Vm;
        if (guest.LostHost is { } host)
        {
            var key = NextKey($"{KeyOfLost(host)}{_state.Host(host).Joined.Number}", seen);
            var lost = _open.Find(outage => outage.Lost == host);
            if (lost is null) _open.Add(lost = new VmOutageTracker(key, now, $"{host} stopped responding") { Lost = host });
            foreach (var outage in _open.Where(outage => outage != lost)) outage.Vms.Remove(vm);
            lost.Add(vm, now);
            return;
        }
        if (IsTracked(vm) || (_downAtStart.Contains(vm) && seen.WasToldOf(vm))) return;
        if (CommonCauseOf(guest) is not { } common)
        {
            var cause = _state.PhaseOf(vm) == VmPhase.Active ? "its guest had failed" : "it could not be started";
            Open(new VmOutageTracker(KeyOfStuck(vm, seen), now, cause), [vm], now);
            return;
        }

        // Their failures were noticed some seconds apart. One message names them all.
        var alike = seen.Down.Where(other => CommonCauseOf(other) == common && !IsTracked(other.Vm)).Select(other => other.Vm).ToList();
        Open(new VmOutageTracker(KeyOfStuck(alike[0], seen), now - DownGuests.OverdueAfter, common), alike, now);
    }

    /// <summary>A wait that may end by itself gets two minutes, also if the agent that saw it begin has gone with the power.</summary>
    private void TrackOverdueSinceStart(OutageView seen, DateTimeOffset now)
    {
        var waiting = seen.Down.Where(guest => guest.LostHost is null && _downAtStart.Contains(guest.Vm)).Select(guest => guest.Vm);
        _waitsSince = waiting.ToDictionary(vm => vm, vm => _waitsSince.GetValueOrDefault(vm, now));
        var overdue = _waitsSince.Where(wait => now - wait.Value >= DownGuests.OverdueAfter).Select(wait => wait.Key);
        if (overdue.Where(vm => !IsTracked(vm) && !seen.WasToldOf(vm)).ToList() is not [var first, ..] untold) return;
        Open(new VmOutageTracker(KeyOfStuck(first, seen), now - DownGuests.OverdueAfter, "it had to wait for its start"), untold, now);
    }

    private string KeyOfStuck(VmName vm, OutageView seen) => NextKey($"stuck/{vm}/{_state.Vm(vm).Epoch.Number}", seen);

    /// <summary>What has happened to a running guest, if that usually hits others too; otherwise null.</summary>
    private string? CommonCauseOf(GuestAnswer guest)
    {
        if (guest.LostHost is not null || _state.PhaseOf(guest.Vm) != VmPhase.Active) return null;
        if (guest.IsUncertain) return "the network was lost";
        return _state.Vm(guest.Vm).Health?.Failure?.Cause == FailureCause.Storage ? "the storage was lost" : null;
    }

    private bool IsTracked(VmName vm) => _open.Exists(outage => outage.Vms.ContainsKey(vm));

    private void Fenced(JournalEntry entry, MemberName host)
    {
        var lost = TakeVmsOf(host);
        if (!_requests.Remove(host, out var request))
            request = new Request(entry.When, "", _state.Host(host).Request?.Reason ?? FenceReason.SilentHost, false);
        // A power-off that an operator has ordered needs no notification.
        if (request.Reason.IsByPerson()) return;
        var cause = Api.HostOutage.Describe(host, request.Reason, request.WasOff);
        Open(new VmOutageTracker(KeyOf(entry), request.At, cause, request.Because, entry.Because), lost, entry.When, request.LastHeard);
    }

    private void Booted(JournalEntry entry, MemberName host)
    {
        // VMs that an orderly shutdown has stopped are reported with that.
        bool IsShutDown(VmName vm) => _stranded.ContainsKey(vm) || _open.Exists(o => o.Leaving == host && o.Vms.ContainsKey(vm));
        var lost = TakeVmsOf(host).Where(vm => !IsShutDown(vm)).ToList();
        var detail = $"{host} has booted again without a shutdown, as after a power failure or a reset";
        Open(new VmOutageTracker(KeyOf(entry), entry.When, $"{host} rebooted unexpectedly", detail), lost, entry.When);
        if (_stranded.Count == 0) return;
        var key = RestartKey(entry, _stranded.Values.MaxBy(epoch => epoch.Number));
        Open(new VmOutageTracker(key, entry.When, $"{host} has booted", entry.Because), [.. _stranded.Keys], entry.When);
        _stranded.Clear();
    }

    private List<VmName> TakeVmsOf(MemberName host)
    {
        var vms = _hosts.Where(vm => vm.Value == host).Select(vm => vm.Key).ToList();
        foreach (var vm in vms) _hosts.Remove(vm);
        return vms;
    }

    private void Open(VmOutageTracker outage, List<VmName> vms, DateTimeOffset at, DateTimeOffset? downSince = null)
    {
        foreach (var vm in vms) Move(vm, outage, at, downSince);
        _open.Add(outage);
    }

    /// <summary>A VM belongs to one outage, the newest. That also limits the number of open ones.</summary>
    private void Move(VmName vm, VmOutageTracker to, DateTimeOffset at, DateTimeOffset? downSince)
    {
        foreach (var outage in _open) outage.Vms.Remove(vm);
        to.Add(vm, at);
        _downSince.TryAdd(vm, downSince);
    }

    /// <summary>A guest with probes is down until they answer. The two times come from the clocks of different members.</summary>
    private void Runs(VmName vm, MemberName host, DateTimeOffset at, bool hasAnswered = false)
    {
        _hosts[vm] = host;
        _stranded.Remove(vm);
        if (!hasAnswered && _state.HasProbes(vm)) return;
        _downSince.Remove(vm, out var since);
        foreach (var outage in _open.Where(outage => outage.Vms.ContainsKey(vm))) outage.Vms[vm] = at >= since ? at - since : null;
    }

    private sealed record Request(DateTimeOffset At, string Because, FenceReason Reason, bool WasOff)
    {
        /// <summary>The host's last sign of life; null = not known.</summary>
        public DateTimeOffset? LastHeard { get; init; }
    }
}
