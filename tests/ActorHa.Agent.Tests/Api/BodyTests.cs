using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using ActorHa.Agent.Api;
using ActorHa.Agent.Composition;
using ActorHa.Agent.Heartbeats;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Tests.Os;
using ActorHa.Core;
using ActorHa.Core.Wire;
using ActorHa.Ports.Api;
using ActorHa.TestKit;
using Akka.TestKit;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorHa.Agent.Tests.Api;

/// <summary>An invalid request body is refused, and never becomes a command.</summary>
[Collection(nameof(MeasuresMemory))]
public sealed class BodyTests : IAsyncLifetime, IDisposable
{
    private static readonly Dictionary<string, string> Orders = new()
    {
        [ApiContract.Vm] = """{"vm":"mail","action":"move","target":"rainbowdash","operator":"test"}""",
        [ApiContract.Maintenance] = """{"on":true,"forSeconds":60,"operator":"test"}""",
        [ApiContract.Power] = """{"host":"applejack","action":"off","operator":"test","force":true}""",
        [ApiContract.Standby] = """{"host":"applejack","on":true,"operator":"test"}""",
        [ApiContract.ConfigApply] = """{"text":"cluster { name = pony }","expectedNumber":0,"operator":"test"}""",
        [ApiContract.FenceConfirm] = """{"host":"applejack","typedName":"applejack","operator":"test"}""",
    };

    private readonly ActorTestBed _stage = new(TimeProvider.System);
    private readonly TempFolder _folder = new();
    private readonly TestProbe _engine;
    private readonly ApiServer _server;
    private readonly HttpClient _client;

    public BodyTests()
    {
        _engine = _stage.CreateTestProbe("quorum");
        var socket = Path.Combine(_folder.Path, "s");
        var readModel = new ClusterReadModel();
        var boot = new BootId(Guid.NewGuid().ToString());
        var who = new MemberIdentity(new("applejack"), "pony", true, boot, new AgentRun("run"), [], "", "0");
        var gateway = new CommandGateway(TimeSpan.FromMilliseconds(1)) { Quorum = _engine };
        var beats = new HeartbeatCounters(0, 0, 0, 0, new Dictionary<BeatRefusal, long>());
        var page = new StatusBuilder(who, readModel, () => beats, _ => []);
        _server = new ApiServer(socket, "pony", page, readModel, gateway, NullLoggerFactory.Instance);
        _client = new HttpClient(new SocketsHttpHandler
        {
            ConnectCallback = async (_, cancel) =>
            {
                var s = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                await s.ConnectAsync(new UnixDomainSocketEndPoint(socket), cancel);
                return new NetworkStream(s, ownsSocket: true);
            },
        })
        { BaseAddress = new Uri("http://agent") };
    }

    public Task InitializeAsync() => _server.StartAsync();

    public async Task DisposeAsync() => await _server.DisposeAsync();

    public void Dispose()
    {
        _client.Dispose();
        _stage.Dispose();
        _folder.Dispose();
    }

    private async Task<(HttpStatusCode Status, string Error)> PostAsync(string path, byte[] body, string type = "application/json")
    {
        using var content = new ByteArrayContent(body);
        content.Headers.TryAddWithoutValidation("Content-Type", type);
        using var answer = await _client.PostAsync(path, content);
        return (answer.StatusCode, (await answer.Content.ReadFromJsonAsync<ApiProblem>(ApiContract.Json))!.Error);
    }

    [Theory]
    [InlineData(ApiContract.Power, "action", "7", "PowerAction: found a number, expected off or on")]
    [InlineData(ApiContract.Vm, "action", "99", "VmAction: found a number, expected start or stop or move or cancel-move")]
    [InlineData(ApiContract.Vm, "action", "\"halt\"", "VmAction: found another word, expected start or stop or move or cancel-move")]
    [InlineData(ApiContract.Maintenance, "forSeconds", "900000000000", "forSeconds: found 900000000000, expected 1 to 3155760000")]
    [InlineData(
        ApiContract.Maintenance,
        "forSeconds",
        "9223372036854775807",
        "forSeconds: found 9223372036854775807, expected 1 to 3155760000")]
    [InlineData(ApiContract.Maintenance, "forSeconds", "-5", "forSeconds: found -5, expected 1 to 3155760000")]
    [InlineData(ApiContract.Standby, "operator", "\" \"", "operator: found nothing, expected the name of the operator")]
    public async Task An_invalid_command_is_refused_with_a_reason(string path, string key, string value, string error)
    {
        var body = JsonNode.Parse(Orders[path])!;
        body[key] = JsonNode.Parse(value);
        Assert.Equal((HttpStatusCode.BadRequest, error), await PostAsync(path, Encoding.UTF8.GetBytes(body.ToJsonString())));
        Assert.Empty(_engine.Told());
    }

    [Fact]
    public async Task A_command_with_another_content_type_is_refused() =>
        Assert.Equal(
            (HttpStatusCode.UnsupportedMediaType, "a command is application/json"),
            await PostAsync(ApiContract.Vm, Encoding.UTF8.GetBytes(Orders[ApiContract.Vm]), "text/plain"));

    [Fact]
    public async Task Random_bodies_are_refused_or_whole_orders()
    {
        var random = new Random(20261220);
        var seen = new HashSet<HttpStatusCode>();
        var memory = GC.GetTotalMemory(forceFullCollection: true);
        for (var round = 0; round < 800; round++)
        {
            var (path, sample) = Orders.ElementAt(random.Next(Orders.Count));
            var body = Mutated(sample, random);
            var kind = random.Next(30) == 0 ? "text/plain" : "application/json; charset=utf-8";
            var (status, error) = await PostAsync(path, body, kind);
            Assert.True((int)status is 400 or 413 or 415 or 504, $"{path}: {status}: {error}");
            Assert.NotEqual("", error);
            seen.Add(status);
        }
        Assert.True(seen.Count >= 3);
        Assert.True(GC.GetTotalMemory(forceFullCollection: true) - memory < 64 << 20, "what was refused is still held");
        foreach (var order in _engine.Told().Cast<CommandReceived>().Select(c => c.Command))
        {
            Assert.False(string.IsNullOrWhiteSpace(order.Operator));
            if (order is SetMaintenance { For: { } time }) Assert.InRange(time, TimeSpan.FromSeconds(1), TimeSpan.FromDays(36_525));
        }
    }

    private static byte[] Mutated(string sample, Random random)
    {
        var body = JsonNode.Parse(sample)!.AsObject();
        var key = body.ElementAt(random.Next(body.Count)).Key;
        if (random.Next(6) == 0) body.Remove(key);
        else if (random.Next(3) > 0) body[key] = JsonNode.Parse(Odd(random));
        var bytes = Encoding.UTF8.GetBytes(body.ToJsonString());
        if (random.Next(5) == 0) bytes = bytes[..random.Next(bytes.Length)];
        if (random.Next(5) == 0 && bytes.Length > 0) bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
        return bytes;
    }

    private static string Odd(Random random) => random.Next(10) switch
    {
        0 => "null",
        1 => "-1",
        2 => $"{random.NextInt64(long.MinValue, long.MaxValue)}",
        3 => "1e999",
        4 => "true",
        5 => "\"\\u001b[2J\\u202e\"",
        6 => $"\"{new string('x', random.Next(100_000))}\"",
        7 => new string('[', 50) + new string(']', 50),
        8 => "{\"a\":{}}",
        _ => "\"\"",
    };
}
