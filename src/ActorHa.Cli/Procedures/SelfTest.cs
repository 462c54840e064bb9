using ActorHa.Cli.Commands;
using ActorHa.Ports.Api;
using static ActorHa.Cli.Procedures.ClusterOperator;

namespace ActorHa.Cli.Procedures;

/// <summary>
/// The steps of <c>actorha selftest</c>. Each but a drill ends with the guest's first write, and with a check of all earlier ones.
/// </summary>
internal sealed class SelfTest(ClusterOperator cluster, SelfTestPlan plan, SelfTestResults results)
{
    private static readonly TimeSpan FailoverTimeout = TimeSpan.FromMinutes(10), PersonTimeout = TimeSpan.FromMinutes(20);

    private readonly TestGuest _guest = new(cluster, plan.Storage);
    private readonly TimeProvider _clock = cluster.Call.Terminal.Clock;

    /// <summary>Where the guest has written last.</summary>
    private string _host = plan.Targets[0].Host;

    /// <exception cref="ProcedureException">A step has failed.</exception>
    public async Task RunAsync()
    {
        // The drills come first, because the other steps need a site that could lose any host.
        foreach (var target in plan.Targets.Where(target => plan.UndrilledDevices.Contains(target.Host)))
            await DrillAsync(target, isOfWatchdog: false);
        foreach (var target in plan.Targets.Where(target => plan.Undrilled.Contains(target.Host)))
            await DrillAsync(target, isOfWatchdog: true);
        await StartAsync();
        await MoveAsync(Hosts(await cluster.StatusAsync()).First(host => host != _host));
        await KillAsync();
        foreach (var target in plan.Targets)
        {
            foreach (var move in target.Moves) await cluster.MoveAsync(move.Vm, move.Target!, mayRestart: false);
            foreach (var (level, name) in target.Levels.Index()) await FenceAsync(target.Host, level, name);
            if (plan.PullsCord) await PullCordAsync(target.Host);
            foreach (var move in target.Moves) await cluster.MoveAsync(move.Vm, target.Host, mayRestart: false);
        }
    }

    private async Task DrillAsync(SelfTestTarget target, bool isOfWatchdog)
    {
        var host = target.Host;
        var (what, path, runbook) = isOfWatchdog
            ? ("watchdog", ApiContract.WatchdogDrill, "watchdog")
            : ("fence device", ApiContract.FenceDrill, "not-protected");
        var step = Begin($"{what} drill of", host);
        foreach (var move in target.Moves) await cluster.MoveAsync(move.Vm, move.Target!, mayRestart: false);
        await cluster.WaitUntilReadyAsync(StepTimeout, plan.ToDrill());

        // The drill is not forced, so the cluster refuses it if any guest has come to the host meanwhile.
        var order = new FenceDrillCommand(host, cluster.Call.Terminal.Operator);
        if (await FenceDrillCommands.RunAsync(cluster.Call, path, order) != ExitCodes.Ok)
            throw new ProcedureException($"the {what} of {host} has not passed its drill (actorha alarm {runbook})");
        if (isOfWatchdog) await cluster.WaitAsync(StepTimeout, status => Member(status, host).Protection?.Watchdog?.WhyNot);
        await cluster.WaitUntilReadyAsync(BootTimeout, plan.ToDrill());
        foreach (var move in target.Moves) await cluster.MoveAsync(move.Vm, host, mayRestart: false);
        step.Proof = what;
        step.HasPassed = true;
    }

    private async Task StartAsync()
    {
        var step = Begin("start", host: null);
        await _guest.AskAsync(_host, SelfTestAction.Create);
        await cluster.WaitAsync(StepTimeout, status => Vm(status, TestGuest.Name) is null ? "the guest is not configured" : null);
        var began = _clock.GetTimestamp();
        await cluster.OrderAsync(ApiContract.Vm, new VmCommand(TestGuest.Name, VmAction.Start, null, cluster.Call.Terminal.Operator));
        _host = await _guest.WaitForWriteAsync(StepTimeout, (_, _) => true, ThrowIfFailedEverywhere);
        await FinishAsync(step, _clock.GetElapsedTime(began));
        if (!plan.IsReplicated) return;

        step.HasPassed = false;
        await cluster.WaitAsync(StepTimeout, WhyNoReplica);
        step.HasPassed = true;
    }

    /// <summary>The cluster would go on trying to start the guest, but the test need not wait for that.</summary>
    private static void ThrowIfFailedEverywhere(StatusDto status)
    {
        var failures = status.Alarms.Where(alarm => alarm.Name == "vm-failed");
        if (failures.Any(alarm => alarm.Because.StartsWith($"{TestGuest.Name} ", StringComparison.Ordinal)))
            throw new ProcedureException($"no host could start the guest (actorha history --vm {TestGuest.Name})");
    }

    private static string? WhyNoReplica(StatusDto status) =>
        Vm(status, TestGuest.Name)?.Replication is { } replication ? replication.Problem : "no host has reported the guest's job";

    private async Task MoveAsync(string target)
    {
        var step = Begin("move to", target);
        await _guest.CatchUpAsync(_host);
        var began = _clock.GetTimestamp();
        await cluster.MoveAsync(TestGuest.Name, target, mayRestart: true);
        var boot = _guest.Last.Boot;
        // The data that is on the disk now may have been written on the source.
        await _guest.CatchUpAsync(target);
        _host = await _guest.WaitForWriteAsync(StepTimeout, (host, _) => host == target);
        step.Name = _guest.Last.Boot == boot ? "live move to" : "offline move to";
        await FinishAsync(step, _clock.GetElapsedTime(began));
    }

    private async Task KillAsync()
    {
        var step = Begin("kill on", _host);
        var (began, boot) = (_clock.GetTimestamp(), _guest.Last.Boot);
        await _guest.AskAsync(_host, SelfTestAction.Kill);
        _host = await _guest.WaitForWriteAsync(StepTimeout, (_, record) => record.Boot != boot);
        await FinishAsync(step, _clock.GetElapsedTime(began));
    }

    /// <summary>Drills one fence level under the guest. The cluster switches the host on again, and ends a drill that fails.</summary>
    private async Task FenceAsync(string target, int level, string levelName)
    {
        await cluster.WaitAsync(StepTimeout, WhyUncheckedAsync);
        var (step, survivor, replica) = await PrepareCutAsync("fence", target);
        var index = (await cluster.StatusAsync()).Index;
        var (began, boot) = (_clock.GetTimestamp(), _guest.Last.Boot);
        // The host that takes the guest over gives the order, as in a real failover. With swapped plugs it never answers.
        var order = _guest.DrillAsync(survivor, target, level);
        var drill = FenceDrillCommands.FollowAsync(cluster.Call, target, index, _ => Task.CompletedTask);
        _host = await _guest.WaitForWriteAsync(FailoverTimeout, (host, record) => host != target && record.Boot != boot, _ => Inspect());
        await FinishAsync(step, _clock.GetElapsedTime(began), replica);

        // The guest also fails over if a watchdog has covered for the device.
        step.HasPassed = false;
        cluster.Print($"  waiting for {target} to boot");
        _ = await drill ?? throw new ProcedureException($"the drill of {target} has no result: see actorha history");
        Inspect();
        step.Proof = levelName;
        await AwaitReturnAsync(step, target, replica);

        async Task<string?> WhyUncheckedAsync(StatusDto status) =>
            SelfTestGuards.WhyUnchecked(await cluster.GetAsync<SiteDto>(ApiContract.Site), Hosts(status), target);

        void Inspect()
        {
            if (order.Exception?.InnerException is BadRequestException refusal) throw new ProcedureException(refusal.Message);
            if (drill is { IsCompletedSuccessfully: true, Result: { Drill.Grade: FenceDrillCommands.Failed } end })
                throw new ProcedureException(end.Because);
        }
    }

    private async Task PullCordAsync(string target)
    {
        var (step, _, replica) = await PrepareCutAsync("pulled cord of", target, needsWatchdog: true);
        var boot = _guest.Last.Boot;
        HashSet<string> advised = [];
        cluster.Print($"Pull all power cords of {target} now, and of no other machine.");
        _host = await _guest.WaitForWriteAsync(PersonTimeout, (host, record) => host != target && record.Boot != boot, Inspect);
        var outage = _guest.SinceWriteOn(target);
        step.Proof = Member(await cluster.StatusAsync(), target).Protection?.ProvenOffBy;
        await FinishAsync(step, outage, replica);
        cluster.Print($"Plug {target} in again and switch it on, by its button or with actorha power on {target}.");
        await AwaitReturnAsync(step, target, replica);

        void Inspect(StatusDto status)
        {
            if (SelfTestGuards.GuestsOn(status, Member(status, target)).FirstOrDefault() is { } arrived)
                throw new ProcedureException($"DO NOT PULL THE CORDS: {arrived} now runs on {target}");
            if (status.Situation is { Command: { } command } situation && advised.Add(command)) cluster.Print(situation.Text);
        }
    }

    /// <summary>With replication, a cut has passed only when its host has kept the unsent writes, and has a new replica.</summary>
    private async Task AwaitReturnAsync(SelfTestStep step, string target, SelfTestReplicaCheck? replica)
    {
        step.HasPassed = replica is null;
        await cluster.WaitUntilReadyAsync(BootTimeout);
        if (replica is not null) await replica.CheckKeptAsync(target);
        step.HasPassed = true;
    }

    /// <summary>Brings the guest to the target, and returns the step with the host that is to take the guest over.</summary>
    private async Task<(SelfTestStep Step, string Survivor, SelfTestReplicaCheck? Replica)> PrepareCutAsync(
        string name, string target, bool needsWatchdog = false)
    {
        if (_host != target) await MoveAsync(target);
        var step = Begin(name, target);
        if (needsWatchdog) await cluster.WaitAsync(StepTimeout, status => Member(status, target).Protection?.Watchdog?.WhyNot);
        await cluster.WaitUntilReadyAsync(StepTimeout);
        var forecast = await cluster.GetAsync<ForecastDto>(ApiContract.Forecast);
        var outcome = forecast.Hosts.SelectMany(host => host.Vms).FirstOrDefault(vm => vm.Vm == TestGuest.Name);
        if (outcome?.Target is not { } survivor) throw new ProcedureException($"the guest would not fail over: {outcome?.Reason}");
        step.ForecastSeconds = outcome.Seconds;
        var site = await cluster.GetAsync<SiteDto>(ApiContract.Site);
        await _guest.CatchUpAsync(target);
        var status = await cluster.StatusAsync();
        if (SelfTestGuards.WhyNotCut(status, site, target, []) is { } why) throw new ProcedureException(why);
        return (step, survivor, plan.IsReplicated ? new(cluster, _guest, status) : null);
    }

    private SelfTestStep Begin(string name, string? host)
    {
        results.Steps.Add(new() { Name = name, Host = host });
        cluster.Print($"Step {results.Steps.Count}: {name} {host}".TrimEnd());
        return results.Steps[^1];
    }

    private async Task FinishAsync(SelfTestStep step, TimeSpan toFirstWrite, SelfTestReplicaCheck? replica = null)
    {
        step.Seconds = toFirstWrite.TotalSeconds;
        var writes = await _guest.CheckAsync(_host);
        step.Writes = writes;
        if (writes.Doubled > 0) throw new ProcedureException("two processes have written to the guest's disk");
        if (replica is not null) await replica.CheckLossAsync(step, writes, _host);
        else if (writes.Lost > 0)
            throw new ProcedureException(plan.IsReplicated ? "writes were lost" : $"writes were lost: is {plan.Storage} really shared?");
        step.HasPassed = true;
    }
}
