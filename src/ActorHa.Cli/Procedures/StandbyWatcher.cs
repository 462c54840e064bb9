using ActorHa.Ports.Api;

namespace ActorHa.Cli.Procedures;

/// <summary>Follows <c>actorha standby on</c> until nothing more will leave the host.</summary>
internal sealed class StandbyWatcher(ClusterOperator cluster, string host)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromHours(12);

    /// <summary>A VM stays if it has had no target for this long. Between two moves, obstacles come and go.</summary>
    private static readonly TimeSpan StaysAfter = TimeSpan.FromSeconds(5);

    /// <summary>A VM that has a target stays too, if no move begins for this long.</summary>
    private static readonly TimeSpan StalledAfter = TimeSpan.FromMinutes(1);

    private readonly TimeProvider _clock = cluster.Call.Terminal.Clock;

    /// <summary>The VMs that were seen on the host and do not run elsewhere yet, each with its last printed progress.</summary>
    private readonly Dictionary<string, string> _leaving = [];

    private long _lastMove;

    /// <summary>The VMs that have stayed in the end because the standby allows no restart.</summary>
    public List<string> NeedingRestart { get; private set; } = [];

    /// <summary>Whether the host is empty in the end, and its VMs run elsewhere.</summary>
    public async Task<bool> RunAsync(long? entry)
    {
        _lastMove = _clock.GetTimestamp();
        var end = await cluster.WaitAsync(Timeout, async status => status.Index < entry ? "for the journal" : await WhyWaitAsync(status));
        var plan = await cluster.PlanAsync(host);
        NeedingRestart = [.. plan.Where(vm => vm.NeedsRestart).Select(vm => vm.Vm)];
        var stalled = end.WhyUnhealthy() ?? "no move has begun: see actorha status";
        List<string> left =
        [
            .. plan.Select(vm => $"{vm.Vm} stays on {host}: {(vm.Target is null ? vm.Reason : stalled)}"),
            .. ClusterOperator.Member(end, host).RunningUnmanaged().Select(guest => $"{guest} stays on {host}: it is not managed"),
            .. Leaving(end).Where(vm => vm.Host != host).Select(vm => $"{vm.Name} has left {host}, but is not running: {vm.Reason}"),
        ];
        foreach (var line in left.DefaultIfEmpty($"{host} is empty")) cluster.Print(line);
        return left.Count == 0;
    }

    private List<VmDto> Leaving(StatusDto status) => [.. status.Vms.Where(vm => vm.Wanted && _leaving.ContainsKey(vm.Name))];

    private async Task<string?> WhyWaitAsync(StatusDto status)
    {
        foreach (var vm in status.Vms.Where(vm => vm.Host == host)) _leaving.TryAdd(vm.Name, "");
        foreach (var vm in Leaving(status)) ShowProgress(vm);
        var plan = await cluster.PlanAsync(host);
        if (!status.Quorate || (plan.Count == 0 && Leaving(status).Count == 0)) return null;
        if (Leaving(status).Exists(ClusterOperator.IsOnItsWay)) _lastMove = _clock.GetTimestamp();
        var limit = plan.Any(vm => vm.Target is not null) ? StalledAfter : StaysAfter;
        return _clock.GetElapsedTime(_lastMove) < limit ? $"still to move: {string.Join(", ", _leaving.Keys)}" : null;
    }

    private void ShowProgress(VmDto vm)
    {
        if (vm is { State: VmState.Active, Move: null } && vm.Host != host)
        {
            cluster.Print($"  {vm.Name} runs on {vm.Host}");
            _leaving.Remove(vm.Name);
            _lastMove = _clock.GetTimestamp();
        }
        else if (vm.Move is { } move)
        {
            var progress = $"  {vm.Name} is moving to {move.Target}{(move.Percent >= 20 ? $": {move.Percent / 20 * 20} % copied" : "")}";
            if (_leaving[vm.Name] != progress) cluster.Print(progress);
            _leaving[vm.Name] = progress;
        }
    }
}
