using ActorHa.Cli.Commands;
using ActorHa.Cli.Views;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Procedures;

/// <summary>
/// Issues commands and waits for their results, for updates and self-tests. A refusal or a timeout throws <see cref="ProcedureException"/>.
/// </summary>
internal sealed class ClusterOperator(CommandContext call)
{
    /// <summary>Servers test their memory for minutes, and replicas must then catch up.</summary>
    public static readonly TimeSpan BootTimeout = TimeSpan.FromMinutes(30);

    /// <summary>The timeout for steps that take seconds in a healthy cluster.</summary>
    public static readonly TimeSpan StepTimeout = TimeSpan.FromMinutes(3);

    /// <summary>The cluster ends a migration at its own time limit, but a move may wait for a backup first.</summary>
    private static readonly TimeSpan MoveTimeout = TimeSpan.FromHours(2);

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(500), ExplainEvery = TimeSpan.FromSeconds(30);

    public CommandContext Call => call;

    public static MemberDto Member(StatusDto status, string name) =>
        status.Members.FirstOrDefault(member => member.Name == name) ?? throw new ProcedureException($"there is no member {name}");

    public static List<string> Hosts(StatusDto status) => [.. status.Members.Where(m => m.Role == "host").Select(m => m.Name)];

    public static VmDto? Vm(StatusDto status, string name) => status.Vms.FirstOrDefault(vm => vm.Name == name);

    public void Print(string line) => call.Terminal.Out.WriteLine(Terminal.Plain(line));

    public Task<T> GetAsync<T>(string path) => call.Agent.GetAsync<T>(path, call.Cancel);

    public Task<FenceProbeDto> ProbeFencingAsync(string host) => Commands.FenceProbeCommand.AskAsync(call, host);

    public Task<StatusDto> StatusAsync() => GetAsync<StatusDto>(ApiContract.Status);

    /// <summary>The moves that would empty a host now, or later when no backup or other task delays them.</summary>
    public async Task<IReadOnlyList<PlannedMoveDto>> PlanAsync(string host, bool isLater = false)
    {
        var query = $"host={Uri.EscapeDataString(host)}{(isLater ? "&later=true" : "")}";
        return (await GetAsync<StandbyPlanDto>($"{ApiContract.StandbyPlan}?{query}")).Vms;
    }

    /// <summary>Gives a command, and waits until this member's status includes it.</summary>
    public async Task OrderAsync<T>(string path, T command)
    {
        var result = await call.Agent.PostAsync(path, command, call.Cancel);
        if (!result.Accepted) throw new ProcedureException(result.Because);
        await WaitAsync(StepTimeout, status => status.Index < result.Index ? $"{status.Member} has not read the newest entries" : null);
    }

    /// <summary>Waits until there is no reason to wait any more, and prints the reason from time to time.</summary>
    public Task<StatusDto> WaitAsync(TimeSpan timeout, Func<StatusDto, string?> whyWait) =>
        WaitAsync(timeout, status => Task.FromResult(whyWait(status)));

    /// <summary>The same with a reason that needs further requests. An agent that does not answer is a reason too.</summary>
    public async Task<StatusDto> WaitAsync(TimeSpan timeout, Func<StatusDto, Task<string?>> whyWait)
    {
        var clock = call.Terminal.Clock;
        var began = clock.GetTimestamp();
        var explainAt = ExplainEvery;
        while (true)
        {
            string? reason;
            try
            {
                var status = await StatusAsync();
                reason = status.ConfigNumber == 0 ? $"{status.Member} has not read a configuration" : await whyWait(status);
                if (reason is null) return status;
            }
            catch (NoAnswerException e)
            {
                reason = e.Message;
            }
            var waited = clock.GetElapsedTime(began);
            if (waited >= timeout)
                throw new ProcedureException(timeout > TimeSpan.Zero ? $"after {ShortDuration.Of(timeout)}, {reason}" : reason);
            if (waited >= explainAt)
            {
                Print($"  waiting: {reason}");
                explainAt = waited + ExplainEvery;
            }
            await Task.Delay(Poll, clock, call.Cancel);
        }
    }

    /// <summary>Waits until the site could lose any one host.</summary>
    /// <param name="timeout">The longest wait.</param>
    /// <param name="undrilled">Hosts whose guests need not be able to fail over yet, because they await a drill.</param>
    public Task<StatusDto> WaitUntilReadyAsync(TimeSpan timeout, params IReadOnlyList<string> undrilled) =>
        WaitAsync(timeout, status => WhyNotReadyAsync(status, undrilled));

    /// <summary>Switches a host on. Just after a failover that is refused, until the hypervisor has moved its definitions.</summary>
    public async Task PowerOnAsync(string host)
    {
        Print($"  switching {host} on");
        await WaitAsync(StepTimeout, async _ =>
        {
            var order = new PowerCommand(host, PowerAction.On, call.Terminal.Operator);
            var result = await call.Agent.PostAsync(ApiContract.Power, order, call.Cancel);
            return result.Accepted ? null : result.Because;
        });
    }

    /// <summary>Moves a VM, unless it is there already or is no longer meant to run. The move is live, or else may restart it.</summary>
    public async Task MoveAsync(string name, string target, bool mayRestart)
    {
        if (await SettledAsync(name) is not { Wanted: true } before || before.Host == target) return;
        Print($"  moving {name} to {target}");
        var move = new VmCommand(name, VmAction.Move, target, call.Terminal.Operator) { Live = mayRestart ? null : true };
        await OrderAsync(ApiContract.Vm, move);
        var after = await SettledAsync(name);
        if (after is not { State: VmState.Active } || after.Host != target)
            throw new ProcedureException($"{name} has not moved to {target}: {after?.Reason}");
    }

    private async Task<VmDto?> SettledAsync(string name)
    {
        var settled = await WaitAsync(MoveTimeout, status => Vm(status, name) is { } vm && IsOnItsWay(vm) ? $"{name}: {vm.Reason}" : null);
        return Vm(settled, name);
    }

    public static bool IsOnItsWay(VmDto vm) => vm is { Move: not null } or { State: VmState.Assigned or VmState.Starting };

    /// <summary>Whether a host cannot be fenced by a device until its first fence level has been drilled.</summary>
    public static bool NeedsFirstDrill(MemberDto host) => host.Protection is { Ready: false, Levels: [{ AwaitsDrill: true }, ..] };

    private async Task<string?> WhyNotReadyAsync(StatusDto status, IReadOnlyList<string> undrilled)
    {
        bool AwaitsDrill(MemberDto member) =>
            undrilled.Contains(member.Name) && (member.Protection is { Watchdog.IsOnlyFence: true } || NeedsFirstDrill(member));
        MemberDto AsDrilled(MemberDto member) =>
            AwaitsDrill(member) ? member with { Protection = member.Protection! with { Ready = true } } : member;
        // A drill or a reboot is what ends a watchdog's alarm. The forecast below says whether a failover depends on that watchdog.
        var afterDrills = status with
        {
            Members = [.. status.Members.Select(AsDrilled)],
            Alarms = [.. status.Alarms.Where(alarm => alarm.Name != "watchdog")],
        };
        // A later level that awaits its drill prevents no failover. Any other host that cannot be fenced is still not ready.
        var hasUndrilledLevel = status.Members.Any(member => member.Protection?.Levels?.Any(level => level.AwaitsDrill) == true);
        if (hasUndrilledLevel || status.Members.Any(AwaitsDrill))
            afterDrills = afterDrills with { Alarms = [.. afterDrills.Alarms.Where(alarm => alarm.Name != "not-protected")] };
        if (afterDrills.WhyUnhealthy() is { } unhealthy) return unhealthy;
        if (status.Members.FirstOrDefault(member => member.Verdict != "alive") is { } away) return $"{away.Name} is {away.Verdict}";
        if (status.Members.FirstOrDefault(member => member.Leaving) is { } leaving) return $"{leaving.Name} is being shut down";
        if (status.Vms.FirstOrDefault(vm => vm is { Wanted: true, Replication.Problem: not null }) is { } behind)
            return $"{behind.Name}: {behind.Replication!.Problem}";
        var forecast = await GetAsync<ForecastDto>(ApiContract.Forecast);
        if (forecast.Hosts.FirstOrDefault(host => host.Stranded > 0 && !undrilled.Contains(host.Host)) is { } host)
            return $"if {host.Host} died, {host.Summary} (see actorha forecast)";
        var site = await GetAsync<SiteDto>(ApiContract.Site);
        return site.Members.FirstOrDefault(member => member.Word is null) is { } silent ? $"{silent.Name}: {silent.WhyNot}" : null;
    }
}
