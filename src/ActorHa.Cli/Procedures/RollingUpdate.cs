using ActorHa.Ports.Api;
using static ActorHa.Cli.Procedures.ClusterOperator;

namespace ActorHa.Cli.Procedures;

/// <summary>
/// Updates the hosts in turn, and this machine last. Every step can be repeated, so an interrupted update begins its current host anew,
/// unless that has rebooted.
/// </summary>
internal sealed class RollingUpdate(ClusterOperator cluster, ProcedureProgressFile<UpdateProgress> file)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30), CommandTimeout = TimeSpan.FromHours(2);

    /// <summary>Plans the update without changing anything.</summary>
    public async Task<UpdateProgress> PlanAsync()
    {
        var status = await cluster.WaitUntilReadyAsync(TimeSpan.Zero);
        List<HostUpdatePlan> plans = [];
        foreach (var host in Hosts(status).OrderBy(host => host == status.Member))
        {
            if (Member(status, host).Standby is not null) throw new ProcedureException($"{host} is in standby: actorha standby off {host}");
            var vms = await cluster.PlanAsync(host);
            if (vms.FirstOrDefault(vm => vm.Target is null && Vm(status, vm.Vm)?.Failover == true) is { } stuck)
                throw new ProcedureException($"{stuck.Vm} cannot leave {host}: {stuck.Reason}");
            var unmanaged = Member(status, host).RunningUnmanaged().Select(name => new PlannedMoveDto(name, null, false, "not managed"));
            plans.Add(new(
                host,
                (await AskAsync(Member(status, host), UpdateAction.Show)).Command,
                [.. vms.Where(vm => vm.Target is not null).OrderByDescending(vm => vm.Restarts)],
                [.. vms.Where(vm => vm.Target is null), .. unmanaged]));
        }
        return new(plans);
    }

    /// <summary>Returns when all hosts are updated, or when this machine reboots.</summary>
    /// <param name="progress">The remaining work.</param>
    /// <param name="isAfterReboot">No person has started this run, so it reboots nothing.</param>
    public async Task RunAsync(UpdateProgress progress, bool isAfterReboot)
    {
        progress = file.Save(progress with { ContinuesAfterReboot = false });
        while (progress.Hosts is [var plan, ..])
        {
            // A host that is on its way down or up is not ready, so this also waits for an earlier run's reboot.
            var status = await cluster.WaitUntilReadyAsync(BootTimeout);
            var hasRebooted = Member(status, plan.Host).Incarnation > progress.RebootOf;
            if (!hasRebooted && !isAfterReboot)
            {
                var host = await PrepareAsync(plan, progress.AllowsRestarts);
                progress = file.Save(progress with { RebootOf = host.Incarnation, ContinuesAfterReboot = plan.Host == status.Member });
                await RebootAsync(host, progress.ContinuesAfterReboot);
                if (progress.ContinuesAfterReboot) return;
            }
            await RestoreAsync(plan, progress);
            progress = file.Save(progress with { Hosts = [.. progress.Hosts.Skip(1)], RebootOf = null });
        }
        file.Delete();
        cluster.Print("All hosts are updated.");
    }

    /// <summary>
    /// Empties the host, and runs its command. The moves are ordered here because a standby would restart a guest that cannot move live.
    /// </summary>
    private async Task<MemberDto> PrepareAsync(HostUpdatePlan plan, bool allowsRestarts)
    {
        cluster.Print($"Emptying {plan.Host}.");
        foreach (var move in plan.Moves) await cluster.MoveAsync(move.Vm, move.Target!, allowsRestarts || move.Restarts);
        var host = await RequireEmptyAsync(plan);
        await SetStandbyAsync(plan.Host, on: true);
        if (plan.Command.Count > 0) await RunCommandAsync(host);
        await RequireEmptyAsync(plan);
        return host;
    }

    /// <summary>Checks that the host is empty. The other members must be healthy too, because the reboot takes a vote away.</summary>
    private async Task<MemberDto> RequireEmptyAsync(HostUpdatePlan plan)
    {
        var status = await cluster.WaitUntilReadyAsync(StepTimeout);
        var host = Member(status, plan.Host);
        var guests = status.Vms.Where(vm => vm.Host == plan.Host).Select(vm => vm.Name).Concat(host.RunningUnmanaged());
        if (guests.Except(plan.Staying.Select(guest => guest.Vm)).ToList() is [_, ..] unplanned)
            throw new ProcedureException($"{plan.Host} has guests that were not in the plan: {string.Join(", ", unplanned)}");
        return host;
    }

    private async Task RunCommandAsync(MemberDto host)
    {
        var log = $"journalctl -u {UpdateStateDto.Unit} on {host.Name}";
        cluster.Print($"Running the update command on {host.Name}. Its output is in {log}.");
        var state = await AskAsync(host, UpdateAction.Run);
        await cluster.WaitAsync(CommandTimeout, async _ =>
        {
            state = await AskAsync(host, UpdateAction.Show);
            return state.IsRunning ? "the update command is still running" : null;
        });
        if (!state.HasSucceeded)
            throw new ProcedureException($"the update command has failed, so {host.Name} was not rebooted and stays in standby: see {log}");
    }

    private async Task RebootAsync(MemberDto host, bool isThisMachine)
    {
        cluster.Print($"Rebooting {host.Name}.");
        if (isThisMachine) cluster.Print("That is this machine. The update goes on after its boot: see journalctl -fu actorha-update");
        try
        {
            await AskAsync(host, UpdateAction.Reboot);
        }
        catch (NoAnswerException)
        {
            // The shutdown can be faster than the answer. The wait for the new boot shows whether the request has arrived.
        }
    }

    private async Task RestoreAsync(HostUpdatePlan plan, UpdateProgress progress)
    {
        await cluster.WaitAsync(
            BootTimeout, status => Member(status, plan.Host).Incarnation > progress.RebootOf ? null : $"{plan.Host} has not booted yet");
        await cluster.WaitUntilReadyAsync(BootTimeout);
        cluster.Print($"{plan.Host} is back.");
        await SetStandbyAsync(plan.Host, on: false);
        foreach (var move in plan.Moves) await cluster.MoveAsync(move.Vm, plan.Host, progress.AllowsRestarts || move.Restarts);
    }

    private Task SetStandbyAsync(string host, bool on) =>
        cluster.OrderAsync(ApiContract.Standby, new StandbyCommand(host, on, $"{cluster.Call.Terminal.Operator} (update)"));

    private Task<UpdateStateDto> AskAsync(MemberDto host, UpdateAction action) =>
        cluster.Call.Agent.RequestAsync<UpdateRequest, UpdateStateDto>(
            ApiContract.HostUpdate, new(host.Name, host.Incarnation, action), RequestTimeout, cluster.Call.Cancel);
}
