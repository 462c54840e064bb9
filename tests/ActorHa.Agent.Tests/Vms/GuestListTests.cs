using System.Collections.Immutable;
using System.Threading.Channels;
using ActorHa.Agent.Actors;
using ActorHa.Agent.Composition;
using ActorHa.Agent.Hooks;
using ActorHa.Agent.Observing;
using ActorHa.Agent.Vms;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Ports.Api;
using ActorHa.TestKit;
using Akka.Actor;

namespace ActorHa.Agent.Tests.Vms;

/// <summary>What a driver knows of the host's guests reaches the decision loop and the hook, through the gate.</summary>
public sealed class GuestListTests : IAsyncLifetime
{
    private static readonly MemberName Self = new("applejack");
    private static readonly VmName Mail = new("mail");
    private static readonly HostGuest Web = new("libvirt", "web", "web");
    private static readonly ClusterState Observing = ClusterState.Empty with { ConfigNumber = 1, Observation = new(1) };

    private readonly ActionGate _gate = new();
    private readonly GatedHypervisor _gated;

    public GuestListTests()
    {
        var drivers = new AgentDrivers(null!, null!, null!, null!, new Driver(), null!, [], () => default);
        _gated = (GatedHypervisor)_gate.Guard(drivers, UnusedStorage.Authority).Hypervisor!;
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _gated.DisposeAsync();

    [Fact]
    public async Task In_observe_mode_the_guests_are_listed_before_a_vm_is_reported()
    {
        _gate.Follow(Self, Observing);
        using var stage = new ActorTestBed(new FakeTimeProvider());
        var both = stage.CreateTestProbe("both");
        stage.Start(Props.Create(() => new HostWatcherActor(_gated, both, new ListLogger())), "host").Tell(new SubscribeVmSupervisor(Mail, both));
        GuestsListed? listed = null;
        object message;
        while ((message = await both.NextAsync<object>()) is not VmScanned) listed = message as GuestsListed ?? listed;
        Assert.Equal(Web, Assert.Single(listed!.Guests));
        Assert.Equal(((VmScanned)message).Asked, listed.Asked);
    }

    [Fact]
    public async Task While_vms_are_given_back_they_are_not_listed_as_unmanaged()
    {
        _gate.Follow(Self, Observing with { Observation = new(2) { WasProtected = true, GivingBack = [Self] } });
        Assert.Null((await _gated.SearchAsync(CancellationToken.None)).Guests);
    }

    [Fact]
    public async Task The_hook_lets_another_guest_start_without_a_decision()
    {
        var requests = new HookRequestHandler(_gated, _ => throw new NotSupportedException(), TimeProvider.System);
        Assert.True((await requests.AnswerAsync(new HookRequestCommand(Mail.Value, new HookCall("proxmox", "start", 1, "")))).Accepted);
    }

    private sealed class Driver : IHypervisor, IFollowsOperations
    {
        public ChannelReader<VmNotice> Notices { get; } = Channel.CreateUnbounded<VmNotice>().Reader;

        public Task<HostSearch> SearchAsync(CancellationToken cancel) =>
            Task.FromResult(new HostSearch([], ImmutableDictionary<VmName, VmActivity>.Empty) { Guests = [Web] });

        public bool IsOtherGuest(VmName vm, HookCall hook) => true;

        public RequestStart Identify(VmName vm, HookCall hook) => throw new NotSupportedException();

        public void Know(IReadOnlyDictionary<VmName, VmPlace> places) => throw new NotSupportedException();

        public Task<IReadOnlyList<FoundVm>> FindAsync(CancellationToken cancel) => throw new NotSupportedException();

        public Task<StartAnswer> StartAsync(StartOrder order, CancellationToken cancel) => throw new NotSupportedException();

        public Task<StopAnswer> ShutDownAsync(VmName vm, TimeSpan grace, CancellationToken cancel) => throw new NotSupportedException();

        public Task<StopAnswer> StopAsync(VmName vm, TimeSpan grace, CancellationToken cancel) => throw new NotSupportedException();

        public ValueTask DisposeAsync() => default;
    }
}
