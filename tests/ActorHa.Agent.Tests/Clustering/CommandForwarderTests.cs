using System.Collections.Concurrent;
using System.Diagnostics;
using System.Reflection;
using System.Text.Json;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Clustering;
using ActorHa.Core;
using ActorHa.Ports.Api;
using Akka.Actor;
using Akka.Remote;
using Akka.Remote.Transport;
using Xunit.Abstractions;
using static ActorHa.Agent.Tests.Clustering.SiteBench;

namespace ActorHa.Agent.Tests.Clustering;

/// <summary>An order that is given at any member takes effect at the one that can take it.</summary>
public sealed class CommandForwarderTests(ITestOutputHelper output) : IAsyncLifetime, IDisposable
{
    private const string ForABusyMachine = "akka.remote.dot-netty.tcp.connection-timeout = 15s";
    private static readonly Decided NotHere = new(false, "run the command on another member", Elsewhere: true);
    private readonly SiteBench _bench = new(output);
    private readonly ActorSystem _minds = ActorSystem.Create("minds");
    private readonly ConcurrentDictionary<MemberName, Decided?> _say = new();
    private readonly ConcurrentQueue<string> _asked = new();
    private readonly Dictionary<MemberName, CommandForwarder> _orders = [];
    private readonly Dictionary<MemberName, Guest> _guests = new() { [A] = new(), [B] = new(), [W] = new() };

    public async Task InitializeAsync()
    {
        foreach (var member in new[] { A, B, W })
        {
            var gateway = new CommandGateway(TimeSpan.FromSeconds(20));
            gateway.Quorum = _minds.ActorOf(Props.Create(() => new Mind(this, member, gateway)));
            _orders[member] = new CommandForwarder(gateway, Read, () => _bench[member].Now, m => m != W);
            _bench.Start(member, akka: ForABusyMachine, services: [_orders[member], _guests[member]]);
        }
        await _bench.TogetherAsync(A, B, W);
        foreach (var member in new[] { B, W }) await UntilAnsweredAsync(member);
        // A member that answered slowly counts as unreachable for a few more seconds.
        await _bench.TogetherAsync(A, B, W);
    }

    public async Task DisposeAsync() => await _bench.DisposeAsync();

    public void Dispose() => _minds.Dispose();

    [Fact]
    public async Task A_forwarded_command_is_decided_as_if_it_were_given_on_that_host()
    {
        (_say[A], _say[B]) = (NotHere, new(true, "ann switches applejack off", 17));
        var result = await OffAsync(A);
        Assert.Equal(new CommandResult(true, "ann switches applejack off", 17) { DecidedBy = "rainbowdash" }, result);
        Assert.Equal(["applejack: ann", "rainbowdash: ann"], _asked);
    }

    [Fact]
    public async Task A_command_that_the_cluster_refuses_is_not_forwarded_further()
    {
        (_say[A], _say[B]) = (NotHere, new(false, "maintenance"));
        Assert.Equal(new CommandResult(false, "maintenance") { DecidedBy = "rainbowdash" }, await OffAsync(A));
        _say[A] = new(false, "maintenance");
        Assert.Equal(new CommandResult(false, "maintenance"), await OffAsync(A));
        Assert.Equal(["applejack: ann", "rainbowdash: ann", "applejack: ann"], _asked);
    }

    [Fact]
    public async Task Each_member_that_refuses_a_forwarded_command_is_named_with_its_reason()
    {
        (_say[A], _say[B], _say[W]) = (NotHere, new(false, "not quorate", Elsewhere: true), new(true, "by the witness", 18));
        Assert.Equal("witness", (await OffAsync(A)).DecidedBy);
        await _bench.KillAsync(W);
        var result = await OffAsync(A);
        Assert.False(result.Accepted);
        Assert.Matches("^run the command on another member \\(rainbowdash: not quorate; witness: .+\\)$", result.Because);
        Assert.Null(result.DecidedBy);
    }

    [Fact]
    public async Task A_forwarded_command_that_times_out_goes_to_no_other_member()
    {
        (_say[A], _say[B], _say[W]) = (NotHere, null, new(true, "twice"));
        var unknown = await Assert.ThrowsAsync<TimeoutException>(() => OffAsync(A));
        Assert.Equal("rainbowdash received the forwarded command but has not reported the outcome", unknown.Message);
        Assert.DoesNotContain(_asked, a => a.StartsWith("witness", StringComparison.Ordinal));
    }

    /// <summary>If a running host refuses to be confirmed as off, no other member is asked, and none would accept the command.</summary>
    [Fact]
    public async Task A_fence_confirmation_is_never_forwarded()
    {
        _say[A] = NotHere;
        var confirm = new ConfirmFence(A, "applejack", "ann");
        Assert.Equal(new CommandResult(false, "run the command on another member"),
            await _orders[A].IssueAsync(ApiContract.FenceConfirm, "{}", confirm));
        foreach (var path in new[] { ApiContract.FenceConfirm, ApiContract.JournalAccept, ApiContract.ConfigApply })
        {
            var turn = await AskAsync<ForwardingTicket>(new ForwardingTicketRequested());
            var answer = await AskAsync<CommandDecided>(new CommandForwarded(turn.Ticket, path, "{}"));
            Assert.Equal(new(false, $"{path} cannot be forwarded", null, Elsewhere: false), answer);
        }
        Assert.Equal(["applejack: ann"], _asked);
    }

    [Fact]
    public async Task A_ticket_is_valid_for_one_command_and_a_short_time()
    {
        _say[B] = new(true, "done", 19);
        var order = new CommandForwarded((await AskAsync<ForwardingTicket>(new ForwardingTicketRequested())).Ticket, ApiContract.Power, Order);
        Assert.True((await AskAsync<CommandDecided>(order)).Accepted);
        Assert.Equal(new(false, "it came too late", null, Elsewhere: true), await AskAsync<CommandDecided>(order));
        var old = await AskAsync<ForwardingTicket>(new ForwardingTicketRequested());
        await Task.Delay(TimeSpan.FromSeconds(3.1));
        Assert.False((await AskAsync<CommandDecided>(order with { Ticket = old.Ticket })).Accepted);
        Assert.Equal(["rainbowdash: ann"], _asked);
    }

    /// <summary>
    /// A busy machine's call that comes through after it was given up. Akka reads its own connection to the caller no more from then on.
    /// </summary>
    [Theory]
    [InlineData("applejack", "rainbowdash")]
    [InlineData("rainbowdash", "applejack")]
    public async Task Members_still_hear_each_other_after_a_second_connection_ends_at_once(string from, string to)
    {
        var context = _guests[new(from)].Room!;
        var second = await CallAsync(context, new(to));
        await Task.Delay(500);
        second.Disassociate("given up", context.Actors.Log);
        await Task.Delay(500);
        await UntilAnsweredAsync(B);
    }

    /// <summary>
    /// About one greeting in six arrives before the one who is called has done with TLS. Its answer must not wait for the caller's next
    /// heartbeat. A busy machine may hold up one or two.
    /// </summary>
    [Fact]
    [Trait("Length", "Long")]
    public async Task New_connections_are_answered_at_once()
    {
        var context = _guests[A].Room!;
        var late = 0;
        for (var calls = 0; calls < 100; calls++)
        {
            var clock = Stopwatch.StartNew();
            var call = await CallAsync(context, B);
            if (clock.Elapsed > TimeSpan.FromSeconds(3)) late++;
            call.Disassociate("answered", context.Actors.Log);
        }
        Assert.InRange(late, 0, 2);
    }

    private static Task<AssociationHandle> CallAsync(ClusterContext context, MemberName to) =>
        TransportOf(context).Associate(context.AddressOf(to));

    /// <summary>Akka has no public way to a second connection.</summary>
    private static Transport TransportOf(ClusterContext context)
    {
        var remoting = ((IRemoteActorRefProvider)((ExtendedActorSystem)context.Actors).Provider).Transport;
        var field = remoting.GetType().GetField("_transportMapping", BindingFlags.NonPublic | BindingFlags.Instance)!;
        var pair = ((System.Collections.IDictionary)field.GetValue(remoting)!).Values.Cast<IEnumerable<object>>().Single().Single();
        return (Transport)pair.GetType().GetProperty("ProtocolTransport")!.GetValue(pair)!;
    }

    private const string Order = """{"host":"applejack","action":"off","operator":"ann","force":false}""";

    private Task<CommandResult> OffAsync(MemberName at) => _orders[at].IssueAsync(ApiContract.Power, Order, Read(ApiContract.Power, Order));

    private Task<T> AskAsync<T>(object message) => _guests[A].Room!.Find(B, "orders")!.Ask<T>(message, TimeSpan.FromSeconds(20));

    /// <summary>What is said while a connection is being made may be lost.</summary>
    private async Task UntilAnsweredAsync(MemberName member)
    {
        for (var asked = 1; !await AnswersAsync(member); asked++) Assert.True(asked < 20, $"{member} never answers\n{_bench.Log}");
    }

    private async Task<bool> AnswersAsync(MemberName member)
    {
        try
        {
            await _guests[A].Room!.Find(member, "orders")!.Ask<ForwardingTicket>(new ForwardingTicketRequested(), TimeSpan.FromSeconds(2));
            return true;
        }
        catch (AskTimeoutException)
        {
            return false;
        }
    }

    private static Command Read(string path, string json)
    {
        var body = JsonSerializer.Deserialize<PowerCommand>(json, ApiContract.Json)!;
        return new PowerHost(new(body.Host), body.Action == PowerAction.On, body.Force, body.Operator);
    }

    /// <summary>The answer of a member's decision loop; <c>null</c> = none.</summary>
    private sealed record Decided(bool Accepted, string Because, long Index = 0, bool Elsewhere = false);

    private sealed class Mind : ReceiveActor
    {
        public Mind(CommandForwarderTests test, MemberName member, CommandGateway gateway) => Receive<CommandReceived>(c =>
        {
            test._asked.Enqueue($"{member}: {c.Command.Operator}");
            if (test._say[member] is { } said)
                gateway.Answer(new AnswerCommand(c.Ticket, said.Accepted, said.Because, said.Index) { Elsewhere = said.Elsewhere });
        });
    }

    /// <summary>Gives the test access to a member's session.</summary>
    private sealed class Guest : IClusterService
    {
        public ClusterContext? Room { get; private set; }

        public IEnumerable<ClusterMessageType> Messages => [];

        public void StartActors(ClusterContext context) => Room = context;
    }
}
