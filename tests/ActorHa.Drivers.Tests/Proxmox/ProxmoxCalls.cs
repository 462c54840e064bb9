using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Ports;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>Calls of the driver that all tests of Proxmox VE make.</summary>
internal static class ProxmoxCalls
{
    /// <summary>An order; <paramref name="clear"/> names the hosts that are known not to run the VM.</summary>
    public static StartOrder Order((VmName Vm, string Id) vm, long epoch, string[]? clear = null) =>
        new(vm.Vm, new Epoch(epoch), vm.Id) { Driver = "proxmox", ClearHosts = clear?.Select(h => new MemberName(h)).ToHashSet() };

    /// <summary>A start that must succeed.</summary>
    public static async Task<StartAnswer> StartAsync(HostHypervisor agent, (VmName Vm, string Id) vm, long epoch, string[]? clear = null)
    {
        var started = await agent.StartAsync(Order(vm, epoch, clear), CancellationToken.None);
        Assert.True(started.Started, started.Detail);
        return started;
    }

    public static async Task<VmDescription> DescribeAsync(HostHypervisor agent, VmName vm) =>
        (await agent.DescribeAsync(CancellationToken.None)).Single(d => d.Vm == vm);

    public static Task<string> LacksAsync(HostHypervisor agent, (VmName Vm, string Id) vm) =>
        agent.LacksAsync(vm.Vm, new VmDefinition("proxmox", vm.Id), CancellationToken.None);

    /// <summary>A step of a migration whose other host is hostb.</summary>
    public static Task<MigrationAnswer> StepAsync(HostHypervisor agent, (VmName Vm, string Id) vm, MigrationStep step) =>
        agent.MigrateAsync(vm.Vm, new MigrationOrder(1, step, new MemberName("hostb")) { Driver = "proxmox", Definition = vm.Id });

    public static Task<StopAnswer> KillAsync(HostHypervisor agent, VmName vm) => agent.StopAsync(vm, TimeSpan.Zero, CancellationToken.None);

    public static Task<VmActivity> ActivityAsync(HostHypervisor agent, VmName vm) => ActivityAsync(agent, vm, _ => true);

    /// <summary>The result of one search, which may be incomplete.</summary>
    public static async Task<VmActivity> SearchOnceAsync(HostHypervisor agent, VmName vm)
    {
        var search = await agent.SearchAsync(CancellationToken.None);
        return search.Activities.GetValueOrDefault(vm, VmActivity.None);
    }

    /// <summary>Waits until the VM's activity is the expected one. On a busy machine a search may be incomplete.</summary>
    public static async Task<VmActivity> ActivityAsync(HostHypervisor agent, VmName vm, Func<VmActivity, bool> isExpected)
    {
        var seen = VmActivity.None;
        await UntilAsync(async () => (seen = await SearchOnceAsync(agent, vm)) is { IsIncomplete: false } && isExpected(seen));
        return seen;
    }

    /// <summary>The next notice of a process's end.</summary>
    public static async Task<VmNotice> EndAsync(HostHypervisor agent)
    {
        while (true)
        {
            var notice = await agent.Notices.ReadAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(60));
            if (notice.Kind is VmNoticeKind.Exited or VmNoticeKind.GuestShutdown) return notice;
        }
    }

    public static string SurroundingsOf(int pid) => File.ReadAllText($"/proc/{pid}/environ");

    /// <summary>Asks until the answer is the expected one.</summary>
    public static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!await condition()) await Task.Delay(50, timeout.Token);
    }
}
