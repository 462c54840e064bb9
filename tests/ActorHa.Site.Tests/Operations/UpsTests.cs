using ActorHa.Lab;
using ActorHa.Lab.Guests;
using ActorHa.Ports.Api;
using Xunit.Abstractions;
using static ActorHa.Site.Tests.ZfsSite;

namespace ActorHa.Site.Tests;

/// <summary>The manual's recipe for a UPS, with real NUT and a guest that is replicated on real ZFS.</summary>
[Trait("Length", "Long")]
[Trait("Part", "storage-zfs")]
public sealed class UpsTests(ZfsSite site, ITestOutputHelper output) : SiteTests<ZfsSite>(site, output)
{
    private const string A = "applejack", B = "rainbowdash", Witness = "witness";

    private static readonly string[] Members = [A, B, Witness];
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    [UpsFact]
    public Task With_the_witness_as_primary_the_UPS_turns_off_only_after_the_last_writes_are_sent() => FailPowerAsync(Witness);

    [UpsFact]
    public Task With_the_idle_host_as_primary_the_UPS_turns_off_only_after_the_last_writes_are_sent() => FailPowerAsync(B);

    private async Task FailPowerAsync(string primary)
    {
        await AwaitAsync("mail to be protected", async () => await Site.VmAsync("mail") is { Replication.IsProtected: true });
        var address = new SiteDescription().Member(primary).Address;
        var ups = new UpsDaemons(Lab, Path.Combine(Site.Paths.Dir, $"nut-{primary}"), primary, address);
        await ups.StartAsync(Members);
        try
        {
            await AwaitAsync("all members to watch the UPS", async () => await ups.ClientsAsync() == Members.Length);
            await Site.InPoolAsync(A, $"dd if=/dev/urandom of={Second} bs=64k count=16 conv=fsync");
            await RunDownBatteryAsync(ups);
            await AssertReplicaIsCompleteAsync();
            await AwaitAsync("all members to shut down", () => Task.FromResult(Members.All(ups.IsShutDown)));
        }
        finally
        {
            Say(ups.Log);
        }

        await NobodyFencedAsync();
        await Site.DoAsync(A, [.. ProxmoxHookedSite.Actorha, "cluster", "start"]);
        await AwaitAsync("the guests to run", async () => (await Running.StatusAsync(Witness))?.Vms.All(IsActive) == true);
        await EndAsync();

        static bool IsActive(VmDto vm) => vm.State == VmState.Active;
    }

    /// <summary>The last replication is held until NUT's own waiting is over, so the machine's speed does not matter.</summary>
    private async Task RunDownBatteryAsync(UpsDaemons ups)
    {
        var hold = Site.Node(A).ReplicationHold($"before tank:{Second}");
        File.Delete($"{hold}.reached");
        await File.WriteAllTextAsync(hold, "");
        ups.SetStatus("OB LB");
        await AwaitAsync("the last run to begin", () => Task.FromResult(ups.HasPrimaryBegun && File.Exists($"{hold}.reached")));
        await HoldsForAsync(TimeSpan.FromSeconds(5), "the UPS is not told to turn off", () => Task.FromResult(!ups.IsToldToTurnOff));
        Assert.Empty(await VmProcessesAsync(A));

        File.Delete(hold);
        await AwaitAsync("the UPS to be told to turn off", () => Task.FromResult(ups.IsToldToTurnOff));
        Assert.DoesNotContain("the last replication", ups.Log, StringComparison.Ordinal);
    }

    private async Task AssertReplicaIsCompleteAsync()
    {
        var epoch = GuestMarks.Read(Site.Paths.Dir, "mail").Lines[^1].Epoch;
        Assert.Equal(await Site.CounterAsync(A, First, epoch), await Site.CounterAsync(B, First, epoch));
        Assert.Equal(await Site.InPoolAsync(A, $"md5sum <{Second}"), await Site.InPoolAsync(B, $"md5sum <{Second}"));
    }

    private Task AwaitAsync(string what, Func<Task<bool>> condition) => Running.AwaitAsync(what, condition, Patience);
}

/// <summary>A test on a <see cref="ZfsSite"/> that also needs NUT.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class UpsFactAttribute : FactAttribute
{
    public UpsFactAttribute() => Skip = ZfsSite.WhyNot ?? Needs.Missing(UpsDaemons.Programs);
}
