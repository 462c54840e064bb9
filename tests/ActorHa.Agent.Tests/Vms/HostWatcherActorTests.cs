using System.Threading.Channels;
using ActorHa.Agent.Actors;
using ActorHa.Agent.Tests.Observing;
using ActorHa.Agent.Vms;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.TestKit;
using Akka.Actor;
using Akka.TestKit;

namespace ActorHa.Agent.Tests.Vms;

/// <summary>When a host that cannot be searched is called unwell.</summary>
public sealed class HostWatcherActorTests
{
    private static readonly VmName Mail = new("mail");

    [Fact]
    public async Task A_scan_that_hangs_is_reported_and_no_second_scan_begins()
    {
        var time = new FakeTimeProvider();
        await using var hypervisor = new Stuck();
        using var stage = new ActorTestBed(time);
        var quorum = stage.CreateTestProbe("quorum");
        var supervisor = stage.CreateTestProbe("supervisor");
        var watcher = stage.Start(Props.Create(() => new HostWatcherActor(OpenGate.For(hypervisor), quorum, new ListLogger())), "host");
        watcher.Tell(new SubscribeVmSupervisor(Mail, supervisor));
        await Searched(hypervisor, 1);

        time.Advance(TimeSpan.FromSeconds(1.9));
        await Task.Delay(50);
        Assert.Empty(quorum.Told());
        time.Advance(TimeSpan.FromSeconds(0.1));
        Assert.False((await quorum.NextAsync<HostHealthReported>()).Well);
        Assert.Contains("a search has not ended within 2 s", (await supervisor.NextAsync<VmScanFailed>()).Why);

        // The clock's searches and whoever asks wait for it; that it is stuck is told again.
        time.Advance(TimeSpan.FromSeconds(5));
        Assert.False((await quorum.NextAsync<HostHealthReported>()).Well);
        watcher.Tell(new ScanVmsNow());
        await Task.Delay(50);
        Assert.Equal(1, hypervisor.Searches);

        hypervisor.Found.SetResult([new FoundVm(Mail, new Epoch(3), 77)]);
        Assert.True((await quorum.NextAsync<HostHealthReported>()).Well);
        // What it saw is old: the next one follows at once.
        await Searched(hypervisor, 2);
        Assert.True((await quorum.NextAsync<HostHealthReported>()).Well);
    }

    [Fact]
    public async Task A_scan_that_is_late_for_lack_of_a_processor_is_not_blamed_on_the_hypervisor()
    {
        var time = new FakeTimeProvider();
        await using var hypervisor = new Stuck();
        using var stage = new ActorTestBed(time);
        var quorum = stage.CreateTestProbe("quorum");
        var processor = new ProcessorShortage(new("applejack"));
        processor.Note(passed: TimeSpan.FromSeconds(1), waited: TimeSpan.FromSeconds(1));
        stage.Start(Props.Create(() => new HostWatcherActor(OpenGate.For(hypervisor), quorum, new ListLogger(), null, processor)), "host")
            .Tell(new ScanVmsNow());
        await Searched(hypervisor, 1);

        time.Advance(TimeSpan.FromSeconds(2));
        Assert.StartsWith("the agent waits for a processor", (await quorum.NextAsync<HostHealthReported>()).Detail);
    }

    [Fact]
    public async Task A_vm_that_cannot_be_killed_does_not_begin_a_second_search_beside_one_that_is_stuck()
    {
        var time = new FakeTimeProvider();
        await using var hypervisor = new Stuck();
        using var stage = new ActorTestBed(time);
        var quorum = stage.CreateTestProbe("quorum");
        var watcher = stage.Start(Props.Create(() => new HostWatcherActor(OpenGate.For(hypervisor), quorum, new ListLogger())), "host");
        watcher.Tell(new SubscribeVmSupervisor(Mail, stage.CreateTestProbe("supervisor")));
        await Searched(hypervisor, 1);

        watcher.Tell(new KillAllVmProcesses());
        Assert.Contains("could not be killed", (await quorum.NextAsync<HostHealthReported>()).Detail);
        watcher.Tell(new ScanVmsNow());
        await Task.Delay(50);
        Assert.Equal(1, hypervisor.Searches);
    }

    [Fact]
    public async Task A_supervisor_hears_of_changed_disks_and_of_an_end_that_may_be_a_migration()
    {
        await using var hypervisor = new Stuck();
        using var stage = new ActorTestBed(new FakeTimeProvider());
        var supervisor = stage.CreateTestProbe("supervisor");
        await StartWatcher(stage, hypervisor, supervisor);

        hypervisor.Notice(new VmNotice(Mail, new Epoch(3), 77, VmNoticeKind.DisksChanged, ""));
        await supervisor.NextAsync<VmTick>();
        hypervisor.Notice(new VmNotice(Mail, new Epoch(3), 77, VmNoticeKind.Exited, "") { MayHaveMoved = true });
        Assert.True((await supervisor.NextAsync<VmEnded>()).MayHaveMoved);
    }

    [Fact]
    public async Task A_supervisor_hears_of_a_second_copy_before_the_permitted_process_and_without_its_epoch()
    {
        await using var hypervisor = new Stuck();
        using var stage = new ActorTestBed(new FakeTimeProvider());
        var supervisor = stage.CreateTestProbe("supervisor");
        var watcher = await StartWatcher(stage, hypervisor, supervisor);

        watcher.Tell(new VmScanCompleted([new(Mail, new Epoch(3), 77), new(Mail, new Epoch(3), 78)], default)
        {
            Activities = new Dictionary<VmName, VmActivity> { [Mail] = new() { SecondCopy = 78 } },
        });
        Assert.True(await supervisor.NextAsync<VmScanned>() is { Pid: 78, Epoch: null });
    }

    /// <summary>Starts a watcher that reports to the supervisor, and waits until its first search has begun.</summary>
    private static async Task<IActorRef> StartWatcher(ActorTestBed stage, Stuck hypervisor, IActorRef supervisor)
    {
        var quorum = stage.CreateTestProbe("quorum");
        var watcher = stage.Start(Props.Create(() => new HostWatcherActor(OpenGate.For(hypervisor), quorum, new ListLogger())), "host");
        watcher.Tell(new SubscribeVmSupervisor(Mail, supervisor));
        await Searched(hypervisor, 1);
        return watcher;
    }

    private static async Task Searched(Stuck hypervisor, int times) =>
        await Eventually.True(() => hypervisor.Searches == times, $"search {times}");

    /// <summary>Its searches end when the test says so, its VMs never. Its configuration cannot be read.</summary>
    private sealed class Stuck : IHypervisor, IDescribesVms
    {
        private readonly Channel<VmNotice> _notices = Channel.CreateUnbounded<VmNotice>();
        private int _searches;

        public TaskCompletionSource<IReadOnlyList<FoundVm>> Found { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public int Searches => Volatile.Read(ref _searches);

        public ChannelReader<VmNotice> Notices => _notices.Reader;

        public void Notice(VmNotice notice) => _notices.Writer.TryWrite(notice);

        public Task<IReadOnlyList<FoundVm>> FindAsync(CancellationToken cancel)
        {
            Interlocked.Increment(ref _searches);
            return Found.Task;
        }

        public Task<IReadOnlyList<VmDescription>> DescribeAsync(CancellationToken cancel) => throw new IOException("stuck");

        public Task<StartAnswer> StartAsync(StartOrder order, CancellationToken cancel) => throw new NotSupportedException();

        public Task<StopAnswer> ShutDownAsync(VmName vm, TimeSpan grace, CancellationToken cancel) => throw new NotSupportedException();

        public Task<StopAnswer> StopAsync(VmName vm, TimeSpan grace, CancellationToken cancel) =>
            Task.FromResult(new StopAnswer(vm, false, "it does not end"));

        public ValueTask DisposeAsync()
        {
            Found.TrySetResult([]);
            _notices.Writer.TryComplete();
            return ValueTask.CompletedTask;
        }
    }
}
