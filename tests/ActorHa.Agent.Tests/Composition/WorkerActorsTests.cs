using System.Net;
using System.Threading.Channels;
using ActorHa.Agent.Actors;
using ActorHa.Agent.Composition;
using ActorHa.Agent.Fencing;
using ActorHa.Agent.Heartbeats;
using ActorHa.Agent.Os;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Tests.Fencing;
using ActorHa.Agent.Tests.Observing;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Core.Wire;
using ActorHa.Ports;
using ActorHa.TestKit;
using Akka.Actor;
using Akka.TestKit;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorHa.Agent.Tests.Composition;

/// <summary>The distribution of the decision loop's state and orders to the worker actors.</summary>
public sealed class WorkerActorsTests
{
    private static readonly MemberName Self = new("rainbowdash"), Peer = new("applejack");
    private static readonly VmName Mail = new("mail");
    private static readonly ClusterState Site = PowerOnly.Site(Peer, "192.0.2.7");
    private static readonly ClusterState WithoutPeer = Site with { ConfigNumber = 2, Config = ClusterConfig.None };

    [Fact]
    public async Task Heartbeats_follow_the_current_configuration()
    {
        await using var stage = new CrewStage(new PowerOnly());
        var state = PowerOnly.Site(Peer, "192.0.2.7");
        stage.WorkerActors.UpdateState(
            state with { Config = state.Config with { Timers = state.Config.Timers with { Beat = TimeSpan.FromMilliseconds(20) } } });
        // At the pace it starts with sixty beats would take two minutes.
        await Eventually.True(() => stage.Beats.Counters.Sent >= 60, "it beats fifty times a second");
    }

    /// <summary>Every start reads the configurations one after the other: whom the first one did not know is a host all the same.</summary>
    [Fact]
    public async Task A_host_that_a_later_configuration_brings_is_watched_as_one()
    {
        var asked = 0;
        await using var stage = new CrewStage(
            new PowerOnly { Reading = () => { Interlocked.Increment(ref asked); return Task.FromResult(PowerReading.Unknown("")); } });
        var state = PowerOnly.Site(Peer, "192.0.2.7");
        stage.WorkerActors.UpdateState(state with { Config = state.Config with { Hosts = state.Config.Hosts.Clear() } });
        stage.WorkerActors.UpdateState(state with { ConfigNumber = 2 });
        await Eventually.True(() => Volatile.Read(ref asked) > 0, "nothing is heard of it: its power is asked");
    }

    /// <summary>A restarted fencer would not know of a power-off command already sent, and would report all as answered.</summary>
    [Fact]
    public async Task A_fencer_that_fails_ends_the_agent()
    {
        await using var stage = new CrewStage(new PowerOnly(), new Broken("fencer"));
        stage.WorkerActors.UpdateState(PowerOnly.Site(Peer, "192.0.2.7"));
        stage.WorkerActors.Dispatch(Orders.Nothing with
        {
            Fences = Orders.Nothing.Fences.Add(
            Peer, new FenceOrder(7, new Epoch(5), new Incarnation(1), 0, SwitchOn: false, StandDown: false, Listen: false))
        });
        Assert.Equal($"fencer-{Peer}", (await Eventually.Done(stage.Escalated)).Actor);
    }

    /// <summary>A host that is recorded as fenced kills its VMs, and powers no other host off.</summary>
    [Fact]
    public async Task An_order_to_kill_all_vms_withdraws_the_fence_orders()
    {
        await using var stage = new CrewStage(new PowerOnly { Off = () => new SwitchAnswer(SwitchResult.Answered, "") });
        stage.WorkerActors.UpdateState(PowerOnly.Site(Peer, "192.0.2.7"));
        stage.WorkerActors.Dispatch(Orders.Nothing with
        {
            Fences = Orders.Nothing.Fences.Add(
            Peer, new FenceOrder(7, new Epoch(5), new Incarnation(1), 0, SwitchOn: false, StandDown: false, Listen: false))
        });
        stage.WorkerActors.Dispatch(Orders.Nothing with { KillAll = true });
        // Skip the other actors' messages. The probe times out if the report never comes.
        while (await stage.Mind.NextAsync<object>() is not FenceProgressReported { Report: { Outcome: FencerOutcome.StoodDown, Switch: 7 } })
            Assert.False(stage.Escalated.IsCompleted);
    }

    /// <summary>Its start waited for a hypervisor that was silent. Somebody else may be running the VM by now.</summary>
    [Fact]
    public async Task An_order_to_kill_all_vms_withdraws_pending_starts()
    {
        var hypervisor = new Searched { Silent = true };
        await using var stage = new CrewStage(new PowerOnly(), hypervisor: hypervisor);
        stage.WorkerActors.UpdateState(PowerOnly.Site(Peer, "192.0.2.7").With(Mail, v => v));
        await stage.HearAsync(m => m is VmStatusReported { Seen.Condition: VmCondition.Unknown });
        stage.WorkerActors.Dispatch(
            Orders.Nothing with { Vms = Orders.Nothing.Vms.Add(Mail, new VmOrder(VmMode.Start, new Epoch(5), 7, "", TimeSpan.Zero)) });
        // The hypervisor answers only after the order, or a search in between would rightly lead to the start.
        stage.WorkerActors.Dispatch(Orders.Nothing with { KillAll = true });
        hypervisor.Silent = false;
        stage.WorkerActors.Dispatch(Orders.Nothing with { KillAll = true });
        await stage.HearAsync(m => m is VmStatusReported { Seen.Condition: VmCondition.Absent });
        // Once more: what follows from the first search has been done then.
        stage.WorkerActors.Dispatch(Orders.Nothing with { KillAll = true });
        await stage.HearAsync(m => m is HostHealthReported { Well: true });
        await stage.HearAsync(m => m is HostHealthReported { Well: true });
        Assert.Equal(0, hypervisor.Starts);
    }

    /// <summary>A restarted supervisor would not get the start order again, so the VM would never run.</summary>
    [Fact]
    public async Task A_supervisor_that_fails_ends_the_agent()
    {
        await using var stage = new CrewStage(new PowerOnly(), new Broken("vm", times: 1), new Searched());
        stage.WorkerActors.UpdateState(PowerOnly.Site(Peer, "192.0.2.7").With(Mail, v => v));
        Assert.Equal($"vm-{Mail}", (await Eventually.Done(stage.Escalated)).Actor);
    }

    [Fact]
    public async Task A_vm_that_is_added_again_is_started_by_a_new_supervisor()
    {
        var hypervisor = new Searched();
        await using var stage = new CrewStage(new PowerOnly(), hypervisor: hypervisor);
        await stage.AddAndRemoveMailAsync();
        stage.WorkerActors.UpdateState(Site.With(Mail, v => v));
        stage.WorkerActors.Dispatch(
            Orders.Nothing with { Vms = Orders.Nothing.Vms.Add(Mail, new VmOrder(VmMode.Start, new Epoch(5), 7, "", TimeSpan.Zero)) });
        await stage.HearAsync(m => m is VmStatusReported { Seen.Condition: VmCondition.StartFailed });
        Assert.Equal((1, 1), (hypervisor.Starts, stage.Count("vm-")));
    }

    [Fact]
    public async Task A_process_of_a_removed_vm_is_reported_although_its_supervisor_has_stopped()
    {
        var hypervisor = new Searched();
        await using var stage = new CrewStage(new PowerOnly(), hypervisor: hypervisor);
        await stage.AddAndRemoveMailAsync();
        hypervisor.Found = [new FoundVm(Mail, new Epoch(3), 77)];
        stage.Scan();
        await stage.HearAsync(m => m is VmStatusReported { Seen: { Condition: VmCondition.Running, Pid: 77 } });
        hypervisor.Found = [];
        await stage.SupervisorStopsAsync();
    }

    [Fact]
    public async Task An_order_to_kill_all_vms_includes_one_whose_supervisor_has_stopped()
    {
        var hypervisor = new Searched();
        await using var stage = new CrewStage(new PowerOnly(), hypervisor: hypervisor);
        await stage.AddAndRemoveMailAsync();
        stage.WorkerActors.Dispatch(Orders.Nothing with { KillAll = true });
        Assert.Equal(Mail, await Eventually.Done(hypervisor.Stopped.Task));
    }

    [Fact]
    public async Task A_removed_hosts_fencer_withdraws_its_check_and_stops_and_a_new_host_of_that_name_gets_another()
    {
        await using var stage = new CrewStage(new PowerOnly());
        stage.WorkerActors.UpdateState(Site);
        await stage.HearAsync(m => m is ProtectionReported { Protection.Ready: true });
        stage.WorkerActors.UpdateState(WithoutPeer);
        await stage.HearAsync(m => m is ProtectionReported { Protection: { Ready: false, Fingerprint: "" } });
        await Eventually.True(() => stage.Count("fencer-") == 0, "the fencer stops");
        stage.WorkerActors.UpdateState(Site with { ConfigNumber = 3 });
        await stage.HearAsync(m => m is ProtectionReported { Protection.Ready: true });
    }

    [Fact]
    public async Task A_removed_hosts_fencer_stays_until_its_power_off_is_settled()
    {
        await using var stage = new CrewStage(new PowerOnly { Off = () => new SwitchAnswer(SwitchResult.Answered, "") });
        var order = new FenceOrder(7, new Epoch(5), new Incarnation(1), 0, SwitchOn: false, StandDown: false, Listen: false);
        stage.WorkerActors.UpdateState(Site);
        stage.WorkerActors.Dispatch(Orders.Nothing with { Fences = Orders.Nothing.Fences.Add(Peer, order) });
        stage.WorkerActors.UpdateState(WithoutPeer.With(Peer, h => h with { OpenSwitches = [7] }));
        stage.WorkerActors.Dispatch(Orders.Nothing);
        await stage.HearAsync(m => m is FenceProgressReported { Report.Outcome: FencerOutcome.StoodDown or FencerOutcome.LevelFailed });
        Assert.Equal(1, stage.Count("fencer-"));
        stage.WorkerActors.UpdateState(WithoutPeer);
        await Eventually.True(() => stage.Count("fencer-") == 0, "the fencer stops");
    }

    /// <summary>A log that fails whoever writes into it.</summary>
    private sealed class Broken(string category, int times = int.MaxValue) : ILoggerFactory, ILogger
    {
        private int _left = times;

        public void AddProvider(ILoggerProvider provider)
        {
        }

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public ILogger CreateLogger(string categoryName) => categoryName == category ? this : NullLogger.Instance;

        public void Dispose()
        {
        }

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (Interlocked.Decrement(ref _left) >= 0) throw new InvalidOperationException("broken");
        }
    }

    /// <summary>Worker actors with a probe as their decision loop, and one silent peer.</summary>
    private sealed class CrewStage : IAsyncDisposable
    {
        private readonly ActorTestBed _stage = new(TimeProvider.System);
        private readonly FencePlugs _bench;

        public CrewStage(PowerOnly device, ILoggerFactory? logs = null, IHypervisor? hypervisor = null)
        {
            _bench = new FencePlugs((_, _, _) => device);
            var clock = MonotonicClock.System;
            var boot = new BootId(Guid.NewGuid().ToString());
            var run = new AgentRun("run");
            var hub = new HeartbeatRouter(Self, WireIds.Of(boot), clock, new ClusterReadModel());
            Beats = new HeartbeatThread(
                new HeartbeatOptions(Self, boot, run, "pony", new byte[32], new IPEndPoint(IPAddress.Loopback, 0),
                    TimeSpan.FromSeconds(2)), hub, hub, NullLogger.Instance, clock);
            Beats.Start([new HeartbeatPeer(Peer, Beats.Local)]);
            var who = new MemberIdentity(Self, "pony", true, boot, run, [], "", "0");
            var traps = new ChassisTraps(TimeProvider.System, NullLogger.Instance);
            var driver = hypervisor is null ? null : OpenGate.For(hypervisor);
            WorkerActors = new WorkerActors(
                who, _stage.Sys, _bench, driver, new Deaf(), hub, Beats, clock, traps, logs ?? NullLoggerFactory.Instance);
            Mind = _stage.CreateTestProbe("quorum");
            WorkerActors.Begin(Mind, [Peer]);
        }

        public TestProbe Mind { get; }

        public Task<FatalActorFailure> Escalated => _stage.Mind.Escalated;

        public HeartbeatThread Beats { get; }

        public WorkerActors WorkerActors { get; }

        /// <summary>The number of running actors whose names begin like this.</summary>
        public int Count(string prefix) => _stage.Mind.Mailboxes.Count(m => m.Actor.StartsWith(prefix, StringComparison.Ordinal));

        public void Scan() => _stage.Sys.ActorSelection("/user/host").Tell(new ScanVmsNow());

        public async Task AddAndRemoveMailAsync()
        {
            WorkerActors.UpdateState(Site.With(Mail, v => v));
            await HearAsync(m => m is VmStatusReported { Seen.Condition: VmCondition.Absent });
            Assert.Equal(1, Count("vm-"));
            WorkerActors.UpdateState(Site);
            await SupervisorStopsAsync();
        }

        public async Task SupervisorStopsAsync()
        {
            await Eventually.True(HasStopped, "the supervisor stops");

            bool HasStopped()
            {
                Scan();
                return Count("vm-") == 0;
            }
        }

        /// <summary>Waits for a message, and skips all others.</summary>
        public async Task HearAsync(Func<QuorumMessage, bool> wanted)
        {
            while (!wanted(await Mind.NextAsync<QuorumMessage>())) Assert.False(Escalated.IsCompleted);
        }

        public async ValueTask DisposeAsync()
        {
            Assert.True(await _stage.Mind.StopAsync());
            Beats.Dispose();
            await _bench.DisposeAsync();
            _stage.Dispose();
        }
    }

    private sealed class Deaf : IPeerProbe
    {
        public Task<bool> AnswersAsync(MemberName peer, TimeSpan timeout, CancellationToken cancel) => Task.FromResult(false);

        public Task<bool> KeepsUpAsync(MemberName peer, TimeSpan timeout, CancellationToken cancel) => Task.FromResult(false);
    }

    /// <summary>Its scans find what the test says, and every start fails.</summary>
    private sealed class Searched : IHypervisor
    {
        private int _starts;

        public volatile bool Silent;

        public volatile IReadOnlyList<FoundVm> Found = [];

        public TaskCompletionSource<VmName> Stopped { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public int Starts => Volatile.Read(ref _starts);

        public ChannelReader<VmNotice> Notices { get; } = Channel.CreateUnbounded<VmNotice>().Reader;

        public Task<IReadOnlyList<FoundVm>> FindAsync(CancellationToken cancel) =>
            Silent ? throw new IOException("silent") : Task.FromResult(Found);

        public Task<StartAnswer> StartAsync(StartOrder order, CancellationToken cancel)
        {
            Interlocked.Increment(ref _starts);
            return Task.FromResult(new StartAnswer(order.Vm, order.Epoch, false, 0, "no"));
        }

        public Task<StopAnswer> ShutDownAsync(VmName vm, TimeSpan grace, CancellationToken cancel) => throw new NotSupportedException();

        public Task<StopAnswer> StopAsync(VmName vm, TimeSpan grace, CancellationToken cancel)
        {
            Stopped.TrySetResult(vm);
            return Task.FromResult(new StopAnswer(vm, true, ""));
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
