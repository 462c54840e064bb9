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

    /// <summary>A backup job of all guests, or Ceph's recovery, can take a night.</summary>
    private static readonly TimeSpan WorkTimeout = TimeSpan.FromHours(12);

    /// <summary>Whether the first host of an unfinished update has booted since it was told to.</summary>
    public static bool HasRebooted(StatusDto status, UpdateProgress progress) =>
        progress.Hosts is [var plan, ..] && Member(status, plan.Host).Incarnation > progress.RebootOf;

    /// <summary>Plans the update without changing anything.</summary>
    public async Task<UpdateProgress> PlanAsync()
    {
        var status = await cluster.WaitUntilReadyAsync(TimeSpan.Zero);
        List<HostUpdatePlan> plans = [];
        foreach (var host in Hosts(status).OrderBy(host => host == status.Member))
        {
            if (Member(status, host).Standby is not null) throw new ProcedureException($"{host} is in standby: actorha standby off {host}");
            // The backup of a stopped VM gives it a host for a while.
            var vms = (await cluster.PlanAsync(host, isLater: true)).Where(vm => Vm(status, vm.Vm)?.Wanted != false).ToList();
            if (vms.FirstOrDefault(vm => vm is { Target: null, Intended: false } && Vm(status, vm.Vm)?.Failover == true) is { } stuck)
                throw new ProcedureException($"{stuck.Vm} cannot leave {host}: {stuck.Reason}");
            var unmanaged = Member(status, host).RunningUnmanaged().Select(name => new PlannedMoveDto(name, null, false, "not managed"));
            var state = await AskAsync(Member(status, host), UpdateAction.Show);
            if ((state.Backup ?? state.StorageNeed) is { } work) cluster.Print($"The update will have to wait for {host}: {work}");
            plans.Add(new(
                host,
                state.Command,
                [.. vms.Where(vm => vm.Target is not null).OrderByDescending(vm => vm.Restarts)],
                [.. vms.Where(vm => vm.Target is null), .. unmanaged]));
        }
        return new(plans) { Began = cluster.Call.Terminal.Clock.GetUtcNow() };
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
            if (!HasRebooted(status, progress) && !isAfterReboot)
            {
                var host = await PrepareAsync(plan, progress);
                progress = file.Save(progress with { RebootOf = host.Incarnation, ContinuesAfterReboot = plan.Host == status.Member });
                await RebootAsync(host, progress.ContinuesAfterReboot);
                if (progress.ContinuesAfterReboot) return;
            }
            await RestoreAsync(plan, progress);
            var finished = new FinishedHost(plan.Host, progress.RebootOf.GetValueOrDefault() + 1, plan.Command.Count > 0);
            progress = progress with { Finished = [.. progress.Finished, finished] };
            progress = file.Save(progress with { Hosts = [.. progress.Hosts.Skip(1)], RebootOf = null });
        }
        file.Delete();
        cluster.Print(Summary(progress, isAfterReboot));
    }

    /// <summary>This machine reboots last, so a person's run that gets to the end has only finished an earlier one.</summary>
    private static string Summary(UpdateProgress progress, bool isAfterReboot)
    {
        if (!isAfterReboot) return "That update is finished. This run has updated no host: for a new update, run the command again.";
        var without = progress.Finished.Where(host => !host.HadCommand).Select(host => host.Host).ToList();
        return without.Count == 0
            ? "All hosts are updated."
            : $"All hosts are rebooted. Not updated, for lack of a member.update-command: {string.Join(", ", without)}.";
    }

    /// <summary>
    /// Empties the host, and runs its command. The moves are ordered here because a standby would restart a guest that cannot move live.
    /// </summary>
    private async Task<MemberDto> PrepareAsync(HostUpdatePlan plan, UpdateProgress progress)
    {
        cluster.Print($"Emptying {plan.Host}.");
        foreach (var move in plan.Moves)
        {
            RequireNoFurtherBoot(await WaitForWorkAsync(goesDown: plan.Host), progress);
            await cluster.MoveAsync(move.Vm, move.Target!, progress.AllowsRestarts || move.Restarts);
        }
        var host = await RequireEmptyAsync(plan, progress);
        await SetStandbyAsync(plan.Host, on: true);
        if (plan.Command.Count > 0) await RunCommandAsync(host);
        await RequireEmptyAsync(plan, progress);
        return host;
    }

    /// <summary>Checks that the host is empty. The other members must be healthy too, because the reboot takes a vote away.</summary>
    private async Task<MemberDto> RequireEmptyAsync(HostUpdatePlan plan, UpdateProgress progress)
    {
        await WaitForWorkAsync(goesDown: plan.Host);
        var status = await cluster.WaitUntilReadyAsync(StepTimeout);
        RequireNoFurtherBoot(status, progress);
        var host = Member(status, plan.Host);
        var guests = status.Vms.Where(vm => vm.Host == plan.Host).Select(vm => vm.Name).Concat(host.RunningUnmanaged());
        if (guests.Except(plan.Staying.Select(guest => guest.Vm)).ToList() is [_, ..] unplanned)
            throw new ProcedureException($"{plan.Host} has guests that were not in the plan: {string.Join(", ", unplanned)}");
        return host;
    }

    /// <summary>
    /// Waits until no host runs a backup, because a job fails for each guest that leaves before its turn. A host that is to go down must
    /// also not be needed by the storage.
    /// </summary>
    private Task<StatusDto> WaitForWorkAsync(string? goesDown) => cluster.WaitAsync(WorkTimeout, async status =>
    {
        foreach (var host in Hosts(status).Select(name => Member(status, name)))
        {
            if (host.Off) throw new ProcedureException($"{host.Name} is off");
            var state = await AskAsync(host, UpdateAction.Show);
            var work = state.Backup ?? (host.Name == goesDown ? state.StorageNeed : null);
            if (work is not null) return $"{host.Name}: {work}";
        }
        return null;
    });

    /// <summary>An updated host that has crashed must not get all guests unnoticed. The next run accepts its new boot.</summary>
    private void RequireNoFurtherBoot(StatusDto status, UpdateProgress progress)
    {
        var known = progress.Finished.Where(host => Hosts(status).Contains(host.Host)).ToList();
        var now = known.ConvertAll(host => host with { Incarnation = Member(status, host.Host).Incarnation });
        if (now.Except(known).Select(host => host.Host).ToList() is not [_, ..] booted) return;
        file.Save(progress with { Finished = now });
        throw new ProcedureException($"{string.Join(", ", booted)} has booted again since its update: actorha history says why");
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
        foreach (var move in plan.Moves)
        {
            await WaitForWorkAsync(goesDown: null);
            await cluster.MoveAsync(move.Vm, plan.Host, progress.AllowsRestarts || move.Restarts);
        }
        // A guest that must run apart from one of these goes down next.
        foreach (var guest in plan.Staying)
            await cluster.WaitAsync(BootTimeout, status => IsStarting(Vm(status, guest.Vm)) ? $"{guest.Vm} is still starting" : null);

        static bool IsStarting(VmDto? vm) => vm is { Wanted: true, Failover: true } && (IsOnItsWay(vm) || vm.Guest?.Answers == false);
    }

    private Task SetStandbyAsync(string host, bool on) =>
        cluster.OrderAsync(ApiContract.Standby, new StandbyCommand(host, on, $"{cluster.Call.Terminal.Operator} (update)"));

    private Task<UpdateStateDto> AskAsync(MemberDto host, UpdateAction action) =>
        cluster.Call.Agent.RequestAsync<UpdateRequest, UpdateStateDto>(
            ApiContract.HostUpdate, new(host.Name, host.Incarnation, action), RequestTimeout, cluster.Call.Cancel);
}
