using ActorHa.Core;

namespace ActorHa.Agent.Notifications;

/// <summary>The VMs that one cause has stopped, until all of them were reported as running again.</summary>
/// <param name="key">The same on every member.</param>
/// <param name="began">When the cause was noticed.</param>
/// <param name="cause">In a few words, such as "applejack lost power".</param>
/// <param name="details">The journal's sentences about it.</param>
internal sealed class VmOutageTracker(string key, DateTimeOffset began, string cause, params string[] details)
{
    /// <summary>A VM that does not run after this time is reported as down.</summary>
    private static readonly TimeSpan MaxDowntime = TimeSpan.FromMinutes(2);

    private const int MaxListed = 20;
    private const int MaxNames = 50;
    private DateTimeOffset _dueAt = began + MaxDowntime;
    private bool _wasReported;

    public string Key { get; set; } = key;

    /// <summary>The host that is being shut down, which stops its VMs one after the other; null for other causes.</summary>
    public MemberName? Leaving { get; set; }

    /// <summary>Each VM, with the time at which it last began to run or to answer.</summary>
    public SortedDictionary<VmName, DateTimeOffset?> Vms { get; } = [];

    /// <summary>The VMs that go on with a replica.</summary>
    public Dictionary<VmName, VmSourceChanged> Losses { get; } = [];

    /// <summary>Adds a VM that has stopped at this time.</summary>
    public void Add(VmName vm, DateTimeOffset at)
    {
        if (Leaving is not null && Vms.Count == 0) _dueAt = at + MaxDowntime;
        Vms[vm] = null;
    }

    /// <summary>
    /// The notification that is to be reported now, if anything. The state decides what runs; VMs reported as running are removed.
    /// </summary>
    public NotificationItem? Report(ClusterState state, DateTimeOffset now)
    {
        // The alarm cluster-stopped says why nothing runs.
        if (state.IsStopped) _dueAt = now + MaxDowntime;
        foreach (var unwanted in Vms.Keys.Where(vm => !IsWanted(state, vm)).ToList()) Vms.Remove(unwanted);
        var up = Vms.Keys.Where(vm => HostOf(state, vm) is not null).ToList();
        var down = Vms.Keys.Except(up).ToList();
        var isComplete = down.Count == 0 && !HasMoreToStop(state);
        if (Vms.Count == 0 || (!isComplete && now < _dueAt)) return null;
        if (_wasReported && up.Count == 0) return null;

        // The bad news is reported once. After it, VMs that come back are good news, even while others stay down.
        var isAlarm = down.Count > 0 && !_wasReported;
        var item = new NotificationItem(
            KeyOf(state, up, isComplete, isAlarm), isAlarm ? NotificationNames.VmDown : NotificationNames.Recovery, Text(state, up, down),
            Lasts: false)
        {
            Headline = Headline(state, up, down, isAlarm),
            Subject = isAlarm || isComplete ? Key : null,
        };
        foreach (var vm in up) Vms.Remove(vm);
        (_wasReported, _dueAt) = (_wasReported || isAlarm, now + MaxDowntime);
        return item;
    }

    /// <summary>Whether nothing more will be reported.</summary>
    public bool IsOver(ClusterState state) => Vms.Count == 0 && !HasMoreToStop(state);

    private static bool IsWanted(ClusterState state, VmName vm) =>
        !state.IsObserving && state.Config.Vms.ContainsKey(vm) && state.Vm(vm).Wanted;

    /// <summary>Where a VM runs. One whose probes do not answer, or whose host is about to be fenced, does not count.</summary>
    private static MemberName? HostOf(ClusterState state, VmName vm)
    {
        if (!state.Answers(vm)) return null;
        var host = state.Vm(vm).Owner!.Host;
        return state.Host(host).IsClosed ? null : host;
    }

    private static bool IsSilent(ClusterState state, VmName vm) => state.PhaseOf(vm) == VmPhase.Active && !state.Answers(vm);

    private static string WhyDown(ClusterState state, VmName vm)
    {
        if (IsSilent(state, vm)) return $"{vm} runs on {state.Vm(vm).Owner!.Host}, but does not answer";
        return $"{vm} does not run" + (state.Vm(vm).Waiting is { } why ? $" ({PlainText.Short(why, 100)})" : "");
    }

    private static string Names(IReadOnlyList<VmName> vms)
    {
        var length = 0;
        var named = vms.TakeWhile(vm => (length += vm.Value.Length + 2) <= MaxNames).ToList();
        return string.Join(", ", named) + (named.Count < vms.Count ? $" and {vms.Count - named.Count} more" : "");
    }

    private bool HasMoreToStop(ClusterState state) =>
        Leaving is { } host && state.Host(host).Leaving && state.Vms.Any(vm => vm.Value.Active && state.Owns(host, vm.Key));

    private string KeyOf(ClusterState state, List<VmName> up, bool isComplete, bool isAlarm)
    {
        if (isComplete) return Key;
        return isAlarm ? $"{Key}/down" : $"{Key}/part/{up.Max(vm => state.Vm(vm).Epoch.Number)}";
    }

    private string Headline(ClusterState state, List<VmName> up, List<VmName> down, bool isAlarm)
    {
        var parts = up.GroupBy(vm => HostOf(state, vm))
            .Select(on => $"{Names([.. on])} {(on.Count() == 1 ? "runs" : "run")} on {on.Key} again");
        if (up.FindAll(Losses.ContainsKey) is [_, ..] behind) parts = parts.Append($"{Names(behind)} lost recent writes");
        if (down.Count == 0) return string.Join("; ", parts.Append(cause));
        var what = down.Exists(vm => IsSilent(state, vm)) ? "answer" : "run";
        var missing = $"{Names(down)} {(down.Count == 1 ? "does" : "do")} not {what}";
        return string.Join("; ", isAlarm ? [missing, cause, .. parts] : [.. parts, missing, cause]);
    }

    private string Text(ClusterState state, List<VmName> up, List<VmName> down)
    {
        var missing = down.Select(vm => WhyDown(state, vm));
        var running = up.Select(vm => $"{vm} {(state.HasProbes(vm) ? "answers" : "runs")} on {HostOf(state, vm)}{After(Vms[vm])}");
        var results = missing.Concat(running).Take(MaxListed).ToList();
        if (Vms.Count > MaxListed) results.Add($"{Vms.Count - MaxListed} more VMs are not listed");
        results.AddRange(up.Where(Losses.ContainsKey).Take(MaxListed).Select(vm => Losses[vm].Describe()));
        return string.Join("; ", results.Concat(details.Where(d => d.Length > 0).Select(d => PlainText.Short(d))));
    }

    /// <summary>The two times come from the clocks of different members.</summary>
    private string After(DateTimeOffset? at) => at >= began ? $" after {(at.Value - began).TotalSeconds:0.0} s" : "";
}
