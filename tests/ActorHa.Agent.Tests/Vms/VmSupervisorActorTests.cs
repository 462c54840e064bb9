using ActorHa.Agent.Actors;
using ActorHa.Agent.Tests.Observing;
using ActorHa.Agent.Vms;
using ActorHa.Core;
using ActorHa.TestKit;
using Akka.Actor;
using Akka.TestKit;

namespace ActorHa.Agent.Tests.Vms;

/// <summary>What a supervisor reports when its hypervisor does not say how the VM's last process ended, and when it stops.</summary>
public sealed class VmSupervisorActorTests : IDisposable
{
    private static readonly VmName Mail = new("mail");
    private static readonly VmActivity Incomplete = new() { IsIncomplete = true };
    private static readonly Instant Later = default(Instant) + TimeSpan.FromDays(36_500);

    private readonly FakeTimeProvider _time = new();
    private readonly ActorTestBed _stage;
    private readonly TestProbe _searcher;
    private readonly TestProbe _quorum;
    private VmSupervisorHandle _handle = null!;

    public VmSupervisorActorTests()
    {
        _stage = new ActorTestBed(_time);
        _searcher = _stage.CreateTestProbe("searcher");
        _quorum = _stage.CreateTestProbe("quorum");
    }

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task A_vm_that_ended_before_the_agent_started_waits_until_its_hypervisor_answers()
    {
        var supervisor = await StartAsync(isRecordedAsRunning: true);
        Assert.Equal(VmCondition.Unknown, (await ReportAsync(supervisor, null, Incomplete)).Condition);

        // The supervisor sets its timer after it has reported.
        await _stage.SettledAsync();
        _time.Advance(TimeSpan.FromSeconds(1));
        await _searcher.NextAsync<ScanVmsNow>();

        var hibernation = new HypervisorTask(OperationKind.Hibernate, "ann", "");
        var seen = await ReportAsync(supervisor, null, new VmActivity { EndedBy = hibernation });
        Assert.Equal((VmCondition.Absent, hibernation), (seen.Condition, seen.EndedBy));
    }

    [Fact]
    public async Task A_vm_that_could_fail_over_to_this_host_does_not_wait()
    {
        var supervisor = await StartAsync(isRecordedAsRunning: false);
        Assert.Equal(VmCondition.Absent, (await ReportAsync(supervisor, null, Incomplete)).Condition);
    }

    [Fact]
    public async Task A_running_vm_is_adopted_without_an_answer()
    {
        var supervisor = await StartAsync(isRecordedAsRunning: true);
        Assert.Equal(VmCondition.Running, (await ReportAsync(supervisor, 77, Incomplete)).Condition);
    }

    [Theory]
    [InlineData(false, null, false, true)]
    [InlineData(true, null, false, false)]
    [InlineData(false, 77, false, false)]
    [InlineData(false, null, true, false)]
    public async Task Only_the_supervisor_of_a_removed_vm_without_a_process_or_task_stops(bool isInState, int? pid, bool isBusy, bool stops)
    {
        var supervisor = await StartAsync(isRecordedAsRunning: false);
        _handle.Update(isInState);
        var activity = VmActivity.None with { IsBusy = isBusy };
        await ReportAsync(supervisor, pid, activity);
        supervisor.Tell(new VmScanned(pid, null, Later) { Activity = activity });
        await _stage.SettledAsync();
        Assert.Equal(stops, _searcher.Told().OfType<VmSupervisorStopped>().Any());
    }

    [Fact]
    public async Task A_supervisor_with_an_unread_order_may_not_stop()
    {
        var supervisor = _stage.CreateTestProbe("supervisor");
        var handle = new VmSupervisorHandle(_ => supervisor.Ref);
        handle.Send(VmOrder.Watch(Epoch.None));
        handle.Update(isInState: false);
        Assert.False(handle.TryRelease());
        handle.NoteRead(await supervisor.NextAsync<VmOrdered>());
        Assert.True(handle.TryRelease());
    }

    [Fact]
    public async Task An_order_is_sent_again_only_until_the_supervisor_has_read_it()
    {
        var supervisor = _stage.CreateTestProbe("supervisor");
        var handle = new VmSupervisorHandle(_ => supervisor.Ref);
        var watch = VmOrder.Watch(Epoch.None);
        handle.Send(watch);
        await supervisor.NextAsync<VmOrdered>();
        handle.Send(watch);
        handle.NoteRead(await supervisor.NextAsync<VmOrdered>());

        handle.Send(watch with { });
        handle.Send(watch with { IsPolled = true });
        Assert.True((await supervisor.NextAsync<VmOrdered>()).Order.IsPolled);
    }

    [Fact]
    public void A_vm_is_not_at_rest_while_an_answer_or_a_poll_is_awaited()
    {
        var watch = VmOrder.Watch(Epoch.None);
        Assert.True(IsAtRestAfter(watch));
        Assert.False(IsAtRestAfter(watch with { IsPolled = true }));
        Assert.False(IsAtRestAfter(new(VmMode.Start, new Epoch(5), 7, "", TimeSpan.Zero)));
        Assert.False(IsAtRestAfter(watch with { Replication = new(7, new(ReplicationAction.Keep), "proxmox", "101") }));
        Assert.False(IsAtRestAfter(watch with { Migration = new(7, MigrationStep.Receive, new MemberName("pve1")) }));

        bool IsAtRestAfter(VmOrder order)
        {
            var lifecycle = new VmLifecycle(default, TimeSpan.FromSeconds(1));
            var nothing = new VmScanned(null, null, Later);
            VmMessage[] messages = [nothing, new VmOrdered(order), new VmOrdered(watch), nothing];
            foreach (var message in messages) lifecycle.Receive(message, default);
            return lifecycle.IsAtRest;
        }
    }

    private async Task<IActorRef> StartAsync(bool isRecordedAsRunning)
    {
        var lifecycle = new VmLifecycle(default, TimeSpan.FromSeconds(1)) { MayBeRecordedAsRunning = () => isRecordedAsRunning };
        var driver = OpenGate.For(null!);
        var log = new ListLogger();
        _handle = new(handle => _stage.Start(
            Props.Create(() => new VmSupervisorActor(Mail, lifecycle, handle, driver, _searcher, _quorum, _ => "", log)), "vm"));
        var supervisor = _handle.GetOrStart();
        await _searcher.NextAsync<SubscribeVmSupervisor>();
        return supervisor;
    }

    private async Task<VmObservation> ReportAsync(IActorRef supervisor, int? pid, VmActivity activity)
    {
        supervisor.Tell(new VmScanned(pid, null, Later) { Activity = activity });
        return (await _quorum.NextAsync<VmStatusReported>()).Seen;
    }
}
