using System.Threading.Channels;
using ActorHa.Agent.Composition;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.TestKit;

namespace ActorHa.Agent.Tests.Composition;

#pragma warning disable CA1001 // The guests hold nothing.
/// <summary>A host goes down, and its guests need longer than anybody else would wait.</summary>
public sealed class HandOverTests
{
    private static readonly VmName Mail = new("mail");
    private readonly FakeTimeProvider _time = new();
    private readonly Guests _guests = new();
    private OwnedVms? _held = new(false, [(Mail, TimeSpan.FromMinutes(3)), (new VmName("lists"), TimeSpan.FromSeconds(10))]);
    private TimeSpan _patience;

    private Task Run(bool accepted) =>
        new ShutdownHandover(() => Volatile.Read(ref _held), _guests, more => _patience = more, _time).RunAsync(accepted);

    private async Task LaterAsync(double seconds)
    {
        for (var past = 0.0; past < seconds; past += 0.5)
        {
            _time.Advance(TimeSpan.FromSeconds(0.5));
            await Task.Delay(1);
        }
    }

    private async Task EndsAsync(Task leaves)
    {
        for (var i = 0; i < 5000 && !leaves.IsCompleted; i++) await LaterAsync(0.5);
        await Eventually.Done(leaves);
    }

    [Fact]
    public async Task A_shutdown_waits_for_the_longest_grace_and_extends_the_init_systems_timeout()
    {
        var leaves = Run(accepted: true);
        await LaterAsync(100);
        Assert.False(leaves.IsCompleted, "mail may take three minutes");
        Assert.Equal(TimeSpan.FromSeconds(30), _patience);
        Volatile.Write(ref _held, new OwnedVms(false, []));
        await EndsAsync(leaves);
        Assert.Empty(_guests.Asked);
    }

    [Fact]
    public async Task A_shutdown_waits_for_guests_that_stop_in_order()
    {
        var (self, db, life) = (new MemberName("applejack"), new VmName("db"), new Incarnation(1));
        var vm = new VmConfig(0, 64, true, [], 3, TimeSpan.Zero, TimeSpan.FromMinutes(1), "qemu", "[]");
        var state = ClusterState.Empty.With(self, h => h with { Joined = life });
        state = state with { Config = state.Config with { Vms = state.Config.Vms.Add(db, vm).Add(Mail, vm with { After = [db] }) } };
        state = state.Evolve([new VmAssigned(db, self, life, new(1)), new VmAssigned(Mail, self, life, new(2))], 2);
        _held = OwnedVms.By(self, state, new View { Self = self, Run = new AgentRun("run"), Quorate = true });
        var leaves = Run(accepted: true);
        await LaterAsync((StopOrder.Limit + vm.StopGrace).TotalSeconds);
        Assert.False(leaves.IsCompleted);
        await EndsAsync(leaves);
    }

    [Fact]
    public async Task The_wait_of_a_shutdown_is_bounded()
    {
        var leaves = Run(accepted: true);
        await LaterAsync(200);
        Assert.False(leaves.IsCompleted);
        await EndsAsync(leaves);
        Assert.Empty(_guests.Asked);
    }

    [Theory]
    [InlineData(true, true)] // maintenance: recorded, and nothing is given up
    [InlineData(false, false)] // no majority
    public async Task Guests_are_shut_down_directly_if_no_release_can_be_recorded(bool accepted, bool handsOff)
    {
        _held = _held! with { CannotRelease = handsOff };
        var leaves = Run(accepted);
        await LaterAsync(100);
        Assert.Equal([(Mail, TimeSpan.FromMinutes(3)), (new VmName("lists"), TimeSpan.FromSeconds(10))], _guests.Asked);
        Assert.False(leaves.IsCompleted, "they have not ended");
        _guests.End.SetResult();
        await EndsAsync(leaves);
    }

    [Fact]
    public async Task In_maintenance_a_shutdown_waits_until_the_ended_guests_are_released()
    {
        _held = _held! with { CannotRelease = true, ReleasesEnded = true };
        _guests.End.SetResult();
        var leaves = Run(accepted: true);
        await LaterAsync(10);
        Assert.False(leaves.IsCompleted);
        Volatile.Write(ref _held, new OwnedVms(true, []));
        await EndsAsync(leaves);
    }

    /// <summary>
    /// All members are shut down together, as when a whole site runs on its last battery: the leave is recorded, and then nobody is left
    /// to record that a VM is stopped.
    /// </summary>
    [Fact]
    public async Task Guests_are_shut_down_directly_if_the_quorum_is_lost_during_the_shutdown()
    {
        var self = new MemberName("applejack");
        var state = ClusterState.Empty.With(self, h => h with { Joined = new Incarnation(1) }).With(Mail, v =>
            v with { Owner = new Owner(self, new Incarnation(1)) });
        var quorate = true;
        var leaves = new ShutdownHandover(() => OwnedVms.By(self, state, new View
        {
            Self = self,
            Run = new AgentRun("run"),
            Quorate = Volatile.Read(ref quorate)
        }), _guests, more => _patience = more, _time).RunAsync(accepted: true);
        await LaterAsync(5);
        Assert.Empty(_guests.Asked);
        await Eventually.True(() => _time.Armed > 0, "the handover pauses");
        Volatile.Write(ref quorate, false);
        await LaterAsync(5);
        await Eventually.True(() => _time.Armed > 0, "the handover has looked again, and pauses");
        // It was taken out of the configuration just before.
        Assert.Equal([(Mail, VmConfig.UsualStopGrace)], _guests.Asked);
        _guests.End.SetResult();
        await EndsAsync(leaves);
    }

    [Fact]
    public async Task A_host_that_never_read_the_journal_has_no_vms_to_hand_over()
    {
        _held = null;
        await Eventually.Done(Run(accepted: false));
        Assert.Empty(_guests.Asked);
    }

    private sealed class Guests : IHypervisor
    {
        public List<(VmName, TimeSpan)> Asked { get; } = [];

        public TaskCompletionSource End { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ChannelReader<VmNotice> Notices { get; } = Channel.CreateUnbounded<VmNotice>().Reader;

        public Task<IReadOnlyList<FoundVm>> FindAsync(CancellationToken cancel) => throw new NotSupportedException();

        public Task<StartAnswer> StartAsync(StartOrder order, CancellationToken cancel) => throw new NotSupportedException();

        public Task<StopAnswer> ShutDownAsync(VmName vm, TimeSpan grace, CancellationToken cancel) => throw new NotSupportedException();

        public async Task<StopAnswer> StopAsync(VmName vm, TimeSpan grace, CancellationToken cancel)
        {
            Asked.Add((vm, grace));
            await End.Task;
            return new StopAnswer(vm, true, "");
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
