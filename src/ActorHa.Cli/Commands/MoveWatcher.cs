using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary>Orders a move and follows it. Interrupting this does not cancel the move.</summary>
/// <param name="call">The command's run.</param>
/// <param name="order">The move.</param>
/// <param name="toTheEnd">Follow it until it is over; otherwise only until it is known to be live.</param>
internal sealed class MoveWatcher(CommandContext call, VmCommand order, bool toTheEnd)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>An agent that restarts is back within this time. The move itself has no limit here: it may wait for a backup.</summary>
    private static readonly TimeSpan AgentAway = TimeSpan.FromMinutes(1);

    /// <summary>The VMs whose moves began with this order: the VM, and those that must run with it.</summary>
    private HashSet<string>? _group;

    /// <summary>The live move was refused for that reason, or has failed and left its guest running.</summary>
    private bool _mayNeedRestart;

    private long _told;
    private bool _hasProgressLine;

    /// <summary>Exit code 0: it has moved, or is being migrated. 1: it was refused, or has stayed.</summary>
    public async Task<int> RunAsync()
    {
        var before = await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);
        var asksFirst = order.Live is null && call.Terminal.IsInteractive && Of(before, order.Vm)?.State == VmState.Active;
        if (!asksFirst) return await MoveAsync(order, before);

        var code = await MoveAsync(order with { Live = true }, before);
        if (!_mayNeedRestart || !call.Terminal.Agrees("Try again, and restart what cannot move live?")) return code;
        return await MoveAsync(order, await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel));
    }

    private async Task<int> MoveAsync(VmCommand move, StatusDto before)
    {
        var result = await call.Agent.PostAsync(ApiContract.Vm, move, call.Cancel);
        (_mayNeedRestart, _group) = (result.NeedsRestart, null);
        var code = await call.TellAsync(result);
        if (code != ExitCodes.Ok || result.Index is not { } index) return code;
        _told = index;
        try
        {
            return await FollowAsync(index, before);
        }
        catch (OperationCanceledException)
        {
            await call.Terminal.Error.WriteLineAsync($"\nactorha: the move goes on; to abort it: actorha vm move --cancel {order.Vm}");
            return ExitCodes.NoAnswer;
        }
    }

    private async Task<int> FollowAsync(long index, StatusDto before)
    {
        var clock = call.Terminal.Clock;
        for (var heard = clock.GetTimestamp(); ; await Task.Delay(Pause, clock, call.Cancel))
        {
            try
            {
                var status = await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);
                await TellEntriesAsync();
                heard = clock.GetTimestamp();
                if (status.Index >= index && await JudgeAsync(status, before) is { } code) return code;
            }
            catch (NoAnswerException) when (clock.GetElapsedTime(heard) < AgentAway)
            {
                // The agent continues the move after its restart.
            }
        }
    }

    /// <summary>The exit code; null while the move goes on.</summary>
    private async Task<int?> JudgeAsync(StatusDto status, StatusDto before)
    {
        var vm = Of(status, order.Vm);
        _group ??=
            [.. status.Vms.Where(other => other.Move is not null && Of(before, other.Name)?.Move is null).Select(other => other.Name)];
        if (vm?.Move is { } move)
        {
            if (move.Percent is not { } percent) return null;
            if (!toTheEnd) return ExitCodes.Ok;
            if (call.Terminal.OutputIsTerminal) await call.Terminal.Out.WriteAsync($"\r  {percent,3} % copied");
            _hasProgressLine = call.Terminal.OutputIsTerminal;
            return null;
        }
        var moved = status.Vms.Where(each => each == vm || _group.Contains(each.Name)).ToList();
        if (moved.Exists(each => each is { Move: not null } or { State: VmState.Assigned or VmState.Starting })) return null;
        await EndProgressLineAsync();
        if (vm is { State: VmState.Active, Host: { } host } && host != Of(before, order.Vm)?.Host)
        {
            if (moved.Find(other => other.State != VmState.Active || other.Host != host) is { } stayed)
                return await FailAsync(stayed.Name, stayed);
            await call.Terminal.Out.WriteLineAsync(Terminal.Plain($"{order.Vm} runs on {host}"));
            return ExitCodes.Ok;
        }
        return await FailAsync(order.Vm, vm);
    }

    private static VmDto? Of(StatusDto status, string name) => status.Vms.FirstOrDefault(vm => vm.Name == name);

    private async Task<int> FailAsync(string name, VmDto? vm)
    {
        _mayNeedRestart = vm?.State == VmState.Active;
        var now = vm is null ? "it is no longer configured" : $"it is {vm.State.ToString().ToLowerInvariant()}";
        var where = vm?.Host is { } same ? $" on {same}" : "";
        var why = vm?.Reason is { Length: > 0 } reason ? $" ({reason})" : "";
        await call.Terminal.Error.WriteLineAsync(Terminal.Plain($"actorha: {name} has not moved: {now}{where}{why}"));
        return ExitCodes.Refused;
    }

    private async Task TellEntriesAsync()
    {
        var path = $"{ApiContract.History}?vm={Uri.EscapeDataString(order.Vm)}&after={_told}&limit=1000";
        foreach (var entry in (await call.Agent.GetAsync<HistoryDto>(path, call.Cancel)).Entries)
        {
            _told = entry.Index;
            if (!toTheEnd || entry.Command is "search" or "stray") continue;
            await EndProgressLineAsync();
            await call.Terminal.Out.WriteLineAsync($"  {Terminal.Plain(entry.Because)}");
        }
    }

    private async Task EndProgressLineAsync()
    {
        if (_hasProgressLine) await call.Terminal.Out.WriteLineAsync();
        _hasProgressLine = false;
    }
}
