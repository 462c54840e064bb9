using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Notifications;

/// <summary>The VMs that one cause has stopped, until all of them were reported as running again.</summary>
/// <param name="key">The same on every member.</param>
/// <param name="began">When the cause was noticed.</param>
/// <param name="cause">In a few words, such as "applejack lost power".</param>
/// <param name="details">The journal's sentences about it.</param>
internal sealed class VmOutageTracker(string key, DateTimeOffset began, string cause, params string[] details)
{
    /// <summary>A VM that does not run after this time is reported as down.</summary>
    private static readonly TimeSpan MaxDowntime = DownGuests.OverdueAfter;

    private const int MaxListed = 20;
    private DateTimeOffset _dueAt = began + MaxDowntime;
    private bool _wasReported;

    public string Key { get; set; } = key;

    /// <summary>The host that is being shut down, which stops its VMs one after the other; null for other causes.</summary>
    public MemberName? Leaving { get; set; }

    /// <summary>The host that has stopped responding, and on which the journal still has the VMs running; null for other causes.</summary>
    public MemberName? Lost { get; init; }

    /// <summary>Each VM, with its downtime if it runs again and that time is known.</summary>
    public SortedDictionary<VmName, TimeSpan?> Vms { get; } = [];

    /// <summary>The VMs that go on with a replica.</summary>
    public Dictionary<VmName, VmSourceChanged> Losses { get; } = [];

    /// <summary>The VMs that did not shut down in time.</summary>
    public HashSet<VmName> Killed { get; } = [];

    /// <summary>Adds a VM that has stopped at this time.</summary>
    public void Add(VmName vm, DateTimeOffset at)
    {
        if (Leaving is not null && Vms.Count == 0) _dueAt = at + MaxDowntime;
        Vms[vm] = null;
    }

    /// <summary>
    /// The notification that is to be reported now, if anything. The state decides what runs; VMs reported as running are removed.
    /// </summary>
    /// <param name="state">The committed state.</param>
    /// <param name="now">The wall clock.</param>
    /// <param name="seen">What the journal does not show.</param>
    /// <param name="reportedDown">The VMs that any outage has reported as down. This method adds to them.</param>
    public NotificationItem? Report(ClusterState state, DateTimeOffset now, OutageView seen, HashSet<VmName> reportedDown)
    {
        // The alarm cluster-stopped says why nothing runs.
        if (state.IsStopped) _dueAt = now + MaxDowntime;
        foreach (var unwanted in Vms.Keys.Where(vm => !IsWanted(state, vm)).ToList()) Vms.Remove(unwanted);
        var up = Vms.Keys.Where(vm => !seen.IsDown(vm) && HostOf(state, vm) is { } host && (host != Lost || seen.IsHeard(host))).ToList();
        var down = Vms.Keys.Except(up).ToList();
        var isComplete = down.Count == 0 && !HasMoreToStop(state);
        var stuck = seen.Stuck.Where(guest => Vms.ContainsKey(guest.Vm)).ToList();
        var isSettled = stuck.Count == down.Count && !HasMoreToStop(state);
        var isDue = isSettled || now >= _dueAt;
        // Until the time is up, the VMs that may still come back by themselves are not mentioned.
        if (!isDue) down = [.. down.Intersect(stuck.Select(guest => guest.Vm))];

        // The bad news is reported once. After it, VMs that come back are good news, even while others stay down.
        var news = down.FindAll(vm => !reportedDown.Contains(vm));
        var isAlarm = news.Count > 0;
        var hasGoodNews = isDue && up.Count > 0;
        if (!isAlarm && !hasGoodNews) return null;
        var name = isAlarm ? NotificationNames.VmDown : NotificationNames.Recovery;
        var item = new NotificationItem(KeyOf(state, up, isComplete, news), name, Text(state, up, down, stuck), Lasts: false)
        {
            Headline = Headline(state, up, down, isAlarm),
            Subject = isAlarm || isComplete ? Key : null,
        };
        foreach (var vm in up) Vms.Remove(vm);
        reportedDown.UnionWith(news);
        _wasReported |= isAlarm;
        if (isDue) _dueAt = now + MaxDowntime;
        return item;
    }

    /// <summary>Whether nothing more will be reported.</summary>
    public bool IsOver(ClusterState state) => Vms.Count == 0 && !HasMoreToStop(state);

    /// <summary>The self-test reports on its own guest.</summary>
    private static bool IsWanted(ClusterState state, VmName vm) =>
        vm.Value != SelfTestRequest.Guest && !state.IsObserving && state.Config.Vms.ContainsKey(vm) && state.Vm(vm).Wanted;

    /// <summary>Where a VM runs. One whose probes do not answer, or whose host is about to be fenced, does not count.</summary>
    private static MemberName? HostOf(ClusterState state, VmName vm)
    {
        if (!state.Answers(vm)) return null;
        var host = state.Vm(vm).Owner!.Host;
        return state.Host(host).IsClosed ? null : host;
    }

    private bool IsSilent(ClusterState state, VmName vm) =>
        Lost is null && state.PhaseOf(vm) == VmPhase.Active && !state.Host(state.Vm(vm).Owner!.Host).IsClosed;

    private string WhyDown(ClusterState state, VmName vm)
    {
        if (IsSilent(state, vm)) return $"{vm} runs on {state.Vm(vm).Owner!.Host}, but does not answer";
        var reason = state.Vm(vm).Waiting is { } why ? $" ({PlainText.Short(SecretOptions.WithoutDiskLogins(why), 100)})" : "";
        return $"{vm} does not run{reason}";
    }

    private static string Names(IEnumerable<VmName> vms) => GuestNames.Short([.. vms.Select(vm => vm.Value)]);

    private bool HasMoreToStop(ClusterState state) =>
        Leaving is { } host && state.Host(host).Leaving && state.Vms.Any(vm => vm.Value.Active && state.Owns(host, vm.Key));

    private string KeyOf(ClusterState state, List<VmName> up, bool isComplete, List<VmName> news)
    {
        if (isComplete) return Key;
        if (news.Count == 0) return $"{Key}/part/{up.Max(vm => state.Vm(vm).Epoch.Number)}";
        return _wasReported ? $"{Key}/down/{news[0]}" : $"{Key}/down";
    }

    private string Headline(ClusterState state, List<VmName> up, List<VmName> down, bool isAlarm)
    {
        var parts = up.GroupBy(vm => HostOf(state, vm))
            .Select(on => $"{Names(on)} {(on.Count() == 1 ? "runs" : "run")} on {on.Key} again");
        var behind = up.FindAll(vm => Losses.GetValueOrDefault(vm) is { Loss: not { Ticks: 0 } });
        if (behind.Count > 0) parts = parts.Append($"{Names(behind)} lost recent writes");
        if (up.FindAll(Killed.Contains) is [_, ..] killed) parts = parts.Append($"{Names(killed)} had to be killed");
        if (down.Count == 0) return string.Join("; ", parts.Append(cause));
        var (one, several) = down.Exists(vm => IsSilent(state, vm)) ? ("does not answer", "do not answer") : ("is down", "are down");
        var missing = $"{Names(down)} {(down.Count == 1 ? one : several)}";
        return string.Join("; ", isAlarm ? [missing, cause, .. parts] : [.. parts, missing, cause]);
    }

    private string Text(ClusterState state, List<VmName> up, List<VmName> down, List<GuestAnswer> stuck)
    {
        var missing = down.Select(vm => WhyDown(state, vm));
        var running = up.Select(vm => $"{vm} {(state.HasProbes(vm) ? "answers" : "runs")} on {HostOf(state, vm)}{After(Vms[vm])}");
        var results = missing.Concat(running).Take(MaxListed).ToList();
        var omitted = up.Count + down.Count - MaxListed;
        if (omitted > 0) results.Add($"{omitted} more VMs are not listed");
        results.AddRange(up.Where(Losses.ContainsKey).Take(MaxListed).Select(vm => Losses[vm].Describe()));
        var killed = up.Concat(down).Where(Killed.Contains).Take(MaxListed);
        results.AddRange(killed.Select(vm => $"{vm} did not shut down within its stop-grace, and was killed"));
        var unexplained = stuck.Where(guest => state.Vm(guest.Vm).Waiting is null);
        var reasons = unexplained.Select(guest => PlainText.Short(SecretOptions.WithoutDiskLogins(guest.Because)));
        results.AddRange(reasons.Distinct().Take(MaxListed));
        return string.Join("; ", results.Concat(details.Where(d => d.Length > 0).Select(d => PlainText.Short(d))));
    }

    private static string After(TimeSpan? downtime) => downtime is { } time ? $" after {time.TotalSeconds:0.0} s" : "";
}
