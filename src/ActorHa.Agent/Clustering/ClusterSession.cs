using System.Net;
using ActorHa.Agent.Actors;
using ActorHa.Core;
using Akka;
using Akka.Actor;
using Akka.Cluster;
using Akka.Remote;
using Akka.Remote.Transport.DotNetty;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Clustering;

/// <summary>One run of the management cluster's actor system, in one generation. Its creator must dispose it.</summary>
internal sealed class ClusterSession : IAsyncDisposable
{
    private static readonly TimeSpan LeaveWithin = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan EndWithin = TimeSpan.FromSeconds(5);

    private readonly ClusterSystemSettings _settings;
    private readonly ActorSystem _actors;
    private readonly Cluster _cluster;
    private readonly TaskCompletionSource<string> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<Done> _mayEnd = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Starts the actor system, which listens but has not joined yet.</summary>
    public ClusterSession(
        ClusterSystemSettings settings,
        ClusterTrust trust,
        long generation,
        Incarnation incarnation,
        IReadOnlyCollection<IClusterService> services,
        ILogger log)
    {
        (_settings, Generation) = (settings, generation);
        CertificateValidationCallback isMember = (shown, _, _, _, _) => trust.WhyNot(shown, settings.Members) is null;
        _actors = ActorSystems.Start(
            ClusterAkkaConfig.NameOf(generation),
            ClusterAkkaConfig.Of(settings, incarnation),
            new AkkaLogSetup(log),
            ClusterSerializer.SetupOf([.. services.SelectMany(t => t.Messages)]),
            new DotNettySslSetup(trust.Own, suppressValidation: false, requireMutualAuthentication: true, isMember));
        _cluster = Cluster.Get(_actors);
        try
        {
            StartServices(services);
        }
        catch
        {
            _actors.Terminate();
            throw;
        }
    }

    /// <summary>The generation of the management cluster.</summary>
    public long Generation { get; }

    /// <summary>Completes with the reason when the session can no longer be used.</summary>
    public Task<string> Ended => _ended.Task;

    /// <summary>Whether this member has been accepted into the cluster.</summary>
    public bool IsIn => _cluster.SelfMember.Status is MemberStatus.Joining or MemberStatus.WeaklyUp or MemberStatus.Up;

    /// <summary>Members of the cluster that are reached, this one included.</summary>
    public IReadOnlySet<MemberName> Reached
    {
        get
        {
            var now = _cluster.State;
            return now.Members.Except(now.Unreachable).Select(m => ClusterPeer.Of(m.Roles).Member).ToHashSet();
        }
    }

    /// <summary>The sessions of other members that are in the cluster but unreachable.</summary>
    public IEnumerable<(UniqueAddress At, ClusterPeer Who)> Unreachable =>
        _cluster.State.Unreachable.Select(m => (m.UniqueAddress, ClusterPeer.Of(m.Roles)));

    /// <summary>Forms a new cluster with this member as its first node.</summary>
    public void FormCluster() => _cluster.Join(_cluster.SelfAddress);

    /// <summary>Sends join requests. The list must not include this member, which could otherwise form a second cluster.</summary>
    public void RequestJoin(IEnumerable<MemberName> members) => _cluster.JoinSeedNodes([.. members.Select(m => AddressOf(m)!)]);

    /// <summary>Removes a session that has ended from the cluster.</summary>
    public void Down(UniqueAddress member) => _cluster.Down(member.Address);

    /// <summary>Leaves the cluster, with a timeout. A member that exits without leaving counts as unreachable until it returns.</summary>
    public async Task LeaveAsync()
    {
        _mayEnd.TrySetResult(Done.Instance);
        if (!IsIn) return;
        var left = CoordinatedShutdown.Get(_actors).Run(CoordinatedShutdown.ClusterLeavingReason.Instance);
        await left.EndsWithinAsync(LeaveWithin);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await _actors.Terminate().EndsWithinAsync(EndWithin);

    private void StartServices(IReadOnlyCollection<IClusterService> services)
    {
        // Akka shuts the whole system down when an outbound handshake fails, as when the peer dies or another program has its port. This
        // task blocks the first phase of that shutdown until LeaveAsync allows it.
        CoordinatedShutdown.Get(_actors).AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "ends by our word only", () => _mayEnd.Task);
        _actors.WhenTerminated.ContinueWith(_ => _ended.TrySetResult("it ended by itself"), TaskScheduler.Default);
        _cluster.RegisterOnMemberRemoved(() => _ended.TrySetResult("the others have removed this member"));
        _actors.ActorOf(Props.Create(() => new QuarantineListener(_ended)), "ear");
        var room = new ClusterContext(_actors, _cluster, _settings.Self, AddressOf);
        foreach (var service in services) service.StartActors(room);
    }

    private Address? AddressOf(MemberName member)
    {
        if (member == _settings.Self) return _cluster.SelfAddress;
        return _settings.Peers.TryGetValue(member, out IPEndPoint? at) ? ClusterAkkaConfig.AddressOf(Generation, at) : null;
    }

    /// <summary>Ends the session when the others have quarantined it, as after it was downed during a stall.</summary>
    private sealed class QuarantineListener : ReceiveActor
    {
        public QuarantineListener(TaskCompletionSource<string> ended)
        {
            Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));
            Receive<ThisActorSystemQuarantinedEvent>(_ => ended.TrySetResult("the others have removed this member"));
        }
    }
}
