using ActorHa.Ports.Api;
using static ActorHa.Cli.Procedures.ClusterOperator;

namespace ActorHa.Cli.Procedures;

/// <summary>Undoes a self-test, wherever it has ended. Every step can be repeated.</summary>
internal sealed class SelfTestCleanUp(ClusterOperator cluster, SelfTestPlan plan)
{
    /// <summary>A failed drill ends within minutes, and its host withdraws the request when no command can take effect any more.</summary>
    private static readonly TimeSpan FenceTimeout = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(30);

    private readonly TestGuest _guest = new(cluster, plan.Storage);

    public async Task RunAsync()
    {
        var status = await cluster.WaitAsync(FenceTimeout, WhyFenceIsPending);
        foreach (var target in plan.Targets.Where(target => target.HasDevice && Member(status, target.Host).Off))
            await cluster.PowerOnAsync(target.Host);
        // Any host may have the guest's definition or its disk.
        status = await cluster.WaitAsync(BootTimeout, WhyHostIsAwayAsync);
        if (Vm(status, TestGuest.Name) is not null) await RemoveGuestAsync(Hosts(status)[0]);
        foreach (var host in Hosts(status)) await _guest.AskAsync(host, SelfTestAction.Delete);
        // A host deletes its replica only when the guest is gone, which another host may have seen to after it was asked.
        foreach (var host in Hosts(status).SkipLast(1)) await _guest.AskAsync(host, SelfTestAction.Delete);
        foreach (var target in plan.Targets)
        {
            var away = target.Moves.Where(move => Vm(status, move.Vm)?.Host != target.Host).ToList();
            if (away.Count > 0) await cluster.WaitUntilReadyAsync(BootTimeout, plan.ToDrill());
            foreach (var move in away) await cluster.MoveAsync(move.Vm, target.Host, mayRestart: false);
        }

        // The hosts list their guests every few seconds. Until then doctor, the next command, would call the deleted one unmanaged.
        await TryWaitAsync(ListTimeout, async _ =>
            (await cluster.GetAsync<GuestListDto>(ApiContract.Guests)).Guests.Any(guest => guest.Name == TestGuest.Name)
                ? "the guest is still listed"
                : null);
    }

    /// <summary>The alarm says how long that will last.</summary>
    private static string? WhyFenceIsPending(StatusDto status)
    {
        if (status.Members.FirstOrDefault(member => member.FenceRequest is not null) is not { } host) return null;
        return status.Alarms.FirstOrDefault(alarm => alarm.Name == "set-may-strike")?.Because ?? $"{host.Name} has a fence pending";
    }

    private async Task<string?> WhyHostIsAwayAsync(StatusDto status)
    {
        var site = await cluster.GetAsync<SiteDto>(ApiContract.Site);
        var answering = site.Members.Where(member => member.Word is not null).Select(member => member.Name).ToList();
        return Hosts(status).Find(host => Member(status, host).Off || !answering.Contains(host)) is { } away ? $"{away} is not back" : null;
    }

    private async Task TryWaitAsync(TimeSpan timeout, Func<StatusDto, Task<string?>> whyWait)
    {
        try
        {
            await cluster.WaitAsync(timeout, whyWait);
        }
        catch (ProcedureException)
        {
            // The clean-up goes on without it.
        }
    }

    private async Task RemoveGuestAsync(string host)
    {
        // The host refuses this if another guest has the test guest's name.
        await _guest.AskAsync(host, SelfTestAction.Describe);
        // The journal remembers unsent writes that are not kept yet, and would apply that to the next test's guest.
        await TryWaitAsync(StepTimeout, status => Task.FromResult(Vm(status, TestGuest.Name)?.Replication?.Problem));
        await cluster.OrderAsync(ApiContract.Vm, new VmCommand(TestGuest.Name, VmAction.Stop, null, cluster.Call.Terminal.Operator));
        await cluster.WaitAsync(StepTimeout, status => Vm(status, TestGuest.Name)?.Host is null ? null : "the guest has not stopped");
        await _guest.AskAsync(host, SelfTestAction.Remove);
        await cluster.WaitAsync(StepTimeout, async status =>
        {
            var isKnownToAll = Hosts(status).TrueForAll(each => Member(status, each).ConfigNumber == status.ConfigNumber);
            var isRemoved = Vm(status, TestGuest.Name) is null && isKnownToAll;
            var isGivenBack = !(await cluster.GetAsync<GuestListDto>(ApiContract.Guests)).BeingGivenBack.ContainsKey(TestGuest.Name);
            return isRemoved && isGivenBack ? null : "the guest is being removed";
        });
    }
}
