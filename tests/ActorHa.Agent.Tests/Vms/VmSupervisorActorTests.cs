using ActorHa.Agent.Actors;
using ActorHa.Agent.Tests.Observing;
using ActorHa.Agent.Vms;
using ActorHa.Core;
using ActorHa.TestKit;
using Akka.Actor;
using Akka.TestKit;

namespace ActorHa.Agent.Tests.Vms;

/// <summary>What a supervisor reports when its hypervisor does not say how the VM's last process ended.</summary>
public sealed class VmSupervisorActorTests : IDisposable
{
    private static readonly VmName Mail = new("mail");
    private static readonly VmActivity Incomplete = new() { IsIncomplete = true };
    private static readonly Instant Later = default(Instant) + TimeSpan.FromDays(36_500);

    private readonly FakeTimeProvider _time = new();
    private readonly ActorTestBed _stage;
    private readonly TestProbe _searcher;
    private readonly TestProbe _quorum;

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

    private async Task<IActorRef> StartAsync(bool isRecordedAsRunning)
    {
        var lifecycle = new VmLifecycle(default, TimeSpan.FromSeconds(1)) { MayBeRecordedAsRunning = () => isRecordedAsRunning };
        var driver = OpenGate.For(null!);
        var props = Props.Create(() => new VmSupervisorActor(Mail, lifecycle, driver, _searcher, _quorum, _ => "", new ListLogger()));
        var supervisor = _stage.Start(props, "vm");
        await _searcher.NextAsync<SubscribeVmSupervisor>();
        return supervisor;
    }

    private async Task<VmObservation> ReportAsync(IActorRef supervisor, int? pid, VmActivity activity)
    {
        supervisor.Tell(new VmScanned(pid, null, Later) { Activity = activity });
        return (await _quorum.NextAsync<VmStatusReported>()).Seen;
    }
}
