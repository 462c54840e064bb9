using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using ActorHa.Agent.Api;
using ActorHa.Agent.Composition;
using ActorHa.Agent.Heartbeats;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Tests.Os;
using ActorHa.Core;
using ActorHa.Core.Wire;
using ActorHa.Ports.Api;
using ActorHa.TestKit;
using Akka.Actor;
using Akka.TestKit;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorHa.Agent.Tests.Api;

/// <summary>The API's answers when the decision loop is silent, or is not asked.</summary>
public sealed class ApiServerTests : IDisposable
{
    private static readonly MemberName Self = new("applejack");
    private readonly ActorTestBed _stage = new(TimeProvider.System);
    private readonly TestProbe _engine;
    private readonly ClusterReadModel _readModel = new();
    private readonly List<AlarmDto> _alarms = [];

    public ApiServerTests() => _engine = _stage.CreateTestProbe("quorum");

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task A_command_that_times_out_is_not_reported_as_refused()
    {
        var (status, error) = await PostAsync(ApiContract.Vm, new VmCommand("mail", VmAction.Start, null, "test"));
        Assert.Equal((HttpStatusCode.GatewayTimeout, "no outcome after 0 s"), (status, error));
        Assert.IsType<WantVm>((await _engine.NextAsync<CommandReceived>()).Command);
    }

    [Fact]
    public async Task A_watchdog_drill_is_not_ordered_while_an_etcd_member_is_silent()
    {
        var drill = new FenceDrillCommand("rainbowdash", "test");
        _readModel.Publish(new DecisionSnapshot(ClusterState.Empty, JournalHead.Empty, 0, new View { Self = Self, Run = new("run") }, [], null));
        _alarms.Add(new("etcd-silent", "the etcd member of witness has not responded"));
        Assert.Equal(HttpStatusCode.OK, (await PostAsync(ApiContract.WatchdogDrill, drill)).Status);
        Assert.Empty(_engine.Told());
        _alarms.Clear();
        await PostAsync(ApiContract.WatchdogDrill, drill);
        Assert.IsType<DrillWatchdog>((await _engine.NextAsync<CommandReceived>()).Command);
    }

    /// <summary>A command must name its operator.</summary>
    [Theory]
    [InlineData("""{"host":"applejack","on":true}""")]
    [InlineData("""{"host":"applejack","on":true,"operator":null}""")]
    [InlineData("""{"host":"applejack","operator":"test"}""")]
    public async Task A_command_that_lacks_something_is_refused(string body)
    {
        var (status, error) = await PostAsync(ApiContract.Standby, System.Text.Json.JsonElement.Parse(body));
        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Matches("operator|on", error);
        Assert.Empty(_engine.Told());
    }

    /// <summary>A cluster cannot be renamed after its first configuration.</summary>
    [Fact]
    public async Task The_first_configuration_must_name_this_cluster()
    {
        const string text =
            "cluster { name = elsewhere, hosts { a { memory = 1G, fencing = [] }, b { memory = 1G, fencing = [] } }, witnesses = [ w ] }";
        var (status, error) = await PostAsync(ApiContract.ConfigApply, new ApplyConfigCommand(text, 0, "test"));
        Assert.Equal((HttpStatusCode.BadRequest,
            "cluster.name: found elsewhere, expected pony, the cluster of this member (member.cluster)"), (status, error));
        Assert.Empty(_engine.Told());
    }

    /// <summary>Also one that no buffer holds: its sender is still writing when the limit is passed.</summary>
    [Theory]
    [InlineData(1 << 20)]
    [InlineData(16 << 20)]
    public async Task An_oversized_request_gets_an_error_response(int bytes)
    {
        var (status, error) = await PostAsync(ApiContract.ConfigApply, new ApplyConfigCommand(new string('#', bytes), 0, "test"));
        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, status);
        Assert.Contains("1048576 bytes", error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_configuration_with_a_secret_is_refused_unless_that_secret_is_in_force()
    {
        const string text = """
            cluster { name = pony, witnesses = [ w ], hosts { a { memory = 1G, fencing = [] }, b { memory = 1G, fencing = [] } }
              notify.chat { by = webhook, url = "https://chat.example.org/message?token=Tr0ub4dor" } }
            """;
        var change = new ApplyConfigCommand($"{text}\ncluster.policies.max-fences = 2", 1, "ann");
        var body = System.Text.Json.JsonSerializer.Serialize(change, ApiContract.Json);
        Command Parse(string inForce) =>
            new CommandParser("pony", () => ClusterState.Empty with { ConfigText = inForce }).Parse(ApiContract.ConfigApply, body);

        Assert.Contains("cluster.notify.chat.url", Assert.Throws<FormatException>(() => Parse("")).Message);
        Assert.IsType<ApplyConfig>(Parse(text));
    }

    /// <summary>A command from the management cluster is validated like a local one.</summary>
    [Fact]
    public void A_forwarded_command_is_parsed_like_a_local_request()
    {
        var parser = new CommandParser("pony");
        var read = parser.Parse(ApiContract.Power, """{"host":"applejack","action":"off","operator":"ann","force":true}""");
        Assert.Equal(new PowerHost(Self, false, true, "ann"), read);
        Assert.Throws<FormatException>(() => parser.Parse(ApiContract.Power, """{"host":"applejack"}"""));
        Assert.Throws<FormatException>(() => parser.Parse(ApiContract.Power, "null"));
        Assert.Throws<FormatException>(() => parser.Parse("/status", "{}"));
    }

    private async Task<(HttpStatusCode Status, string Error)> PostAsync<T>(string path, T command)
    {
        using var folder = new TempFolder();
        var socket = Path.Combine(folder.Path, "s");
        await using var server = Server(socket);
        await server.StartAsync();
        using var client = new HttpClient(new SocketsHttpHandler
        {
            ConnectCallback = async (_, cancel) =>
            {
                var s = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                await s.ConnectAsync(new UnixDomainSocketEndPoint(socket), cancel);
                return new NetworkStream(s, ownsSocket: true);
            },
        })
        { BaseAddress = new Uri("http://agent") };
        using var answer = await client.PostAsJsonAsync(path, command, ApiContract.Json);
        return (answer.StatusCode, (await answer.Content.ReadFromJsonAsync<ApiProblem>(ApiContract.Json))!.Error);
    }

    private ApiServer Server(string socket)
    {
        var who = new MemberIdentity(Self, "pony", true, new BootId(Guid.NewGuid().ToString()), new AgentRun("run"), [], "", "0");
        var gateway = new CommandGateway(TimeSpan.FromMilliseconds(100)) { Quorum = _engine };
        var beats = new HeartbeatCounters(0, 0, 0, 0, new Dictionary<BeatRefusal, long>());
        var page = new StatusBuilder(who, _readModel, () => beats, _ => _alarms);
        return new ApiServer(socket, "pony", page, _readModel, gateway, NullLoggerFactory.Instance);
    }
}
