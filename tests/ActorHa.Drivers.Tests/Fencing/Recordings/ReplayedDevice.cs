using System.Collections.Immutable;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorHa.Drivers.Fencing;
using ActorHa.Drivers.Tests.Fencing.Contract;
using ActorHa.Lab.Devices;
using ActorHa.Ports.Api;
using ActorHa.Snmp;
using ActorHa.Snmp.Agent;
using ActorHa.Snmp.Security;
using Microsoft.AspNetCore.Http;
using HashAlgorithmName = System.Security.Cryptography.HashAlgorithmName;

namespace ActorHa.Drivers.Tests.Fencing.Recordings;

/// <summary>A device on this machine that answers as in a recording of <c>actorha fence probe</c>. It checks no password.</summary>
internal sealed class ReplayedDevice : IAsyncDisposable
{
    private const string Agent = """
        #!/usr/bin/env python3
        import json, sys
        lines = sys.stdin.read().splitlines()
        if sys.argv[0].endswith("/ipmitool"): action = "; ".join(lines)
        else: action = [line.strip()[7:] for line in lines if line.startswith("action=")][-1]
        said = next(e for e in json.load(open(sys.argv[0] + ".json")) if e["question"] == action)
        print(said["answer"], end="")
        print((said.get("headers") or {}).get("stderr", ""), end="", file=sys.stderr)
        sys.exit(said["status"])
        """;

    private readonly CancellationTokenSource _stop = new();
    private readonly IAsyncDisposable? _server;
    private readonly Task _running = Task.CompletedTask;

    public ReplayedDevice(PlugProbeDto recorded)
    {
        List<DeviceExchangeDto> exchanges = [.. recorded.Steps.SelectMany(step => step.Exchanges)];
        // The recorded address is never used.
        var options = recorded.Options.ToImmutableSortedDictionary(StringComparer.Ordinal).Remove("ca-file");
        if (recorded.Driver is "fence-agent" or "ipmi")
        {
            var program = recorded.Driver == "ipmi" ? IpmiTool : Path.Combine(Folder, Path.GetFileName(options["agent"]));
            File.WriteAllText($"{program}.json", JsonSerializer.Serialize(exchanges, ApiContract.Json));
            File.WriteAllText(program, Agent);
            if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
            Options = options;
            return;
        }

        int port;
        if (recorded.Driver == "modular-server")
        {
            var user = new AgentUser(new UsmUser(options["user"], AuthProtocol.Sha1, HttpDeviceSimulator.UsualPassword), MayWrite: false);
            var chassis = new SnmpAgent(new(IPAddress.Loopback, 0), EngineId.Of("replay"u8.ToArray()), 1, [user], new Mib(exchanges));
            (_server, _running, port) = (chassis, chassis.RunAsync(_stop.Token), chassis.LocalEndPoint.Port);
            options = options.SetItem("auth", "SHA").SetItem("level", "authNoPriv").Remove("privacy");
        }
        else
        {
            var server = new WebServer(exchanges) { Certificate = recorded.Driver == "redfish" ? RedfishSimulator.NewCertificate() : null };
            server.Start(new(IPAddress.Loopback, 0));
            (_server, port) = (server, server.Port);
            var fingerprint = server.Certificate?.GetCertHashString(HashAlgorithmName.SHA256).ToLowerInvariant();
            options = options.Remove("https").SetItem("fingerprint", fingerprint ?? "");
        }
        Options = options.SetItem("address", "127.0.0.1").SetItem("port", $"{port}");
    }

    /// <summary>The options with which a driver reaches it.</summary>
    public ImmutableSortedDictionary<string, string> Options { get; }

    /// <summary>Where a fence agent's program is.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("actorha-replay-").FullName;

    /// <summary>The program that answers in place of ipmitool.</summary>
    public string IpmiTool => Path.Combine(Folder, "ipmitool");

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        if (_server is not null) await _server.DisposeAsync();
        _stop.Dispose();
        Directory.Delete(Folder, recursive: true);
    }

    /// <summary>Gives a question's answers in their order, and the last one again.</summary>
    private sealed class WebServer(List<DeviceExchangeDto> exchanges) : HttpDeviceSimulator(new WorldBlade(1), new())
    {
        protected override async Task<JsonNode?> AnswerAsync(HttpContext context)
        {
            var question = FenceDeviceTrace.Question(context.Request.Method, $"{context.Request.Path}{context.Request.QueryString}");
            if (exchanges.FindAll(exchange => exchange.Question == question) is not [var said, .. var later]) return Status(context, 404);
            if (later.Count > 0) exchanges.RemoveAt(exchanges.IndexOf(said));
            context.Response.StatusCode = said.Status;
            foreach (var (name, value) in said.Headers ?? new Dictionary<string, string>())
                context.Response.Headers[name] = name == "Location" ? new Uri(new("http://replay"), value).PathAndQuery : value;
            if (said.Answer.Length > 0) await context.Response.WriteAsync(said.Answer);
            return null;
        }
    }

    private sealed class Mib(List<DeviceExchangeDto> exchanges) : IMibTree
    {
        private readonly List<VarBind> _rows =
            [.. exchanges.Select(row => new VarBind(Oid.Parse(row.Question), Value(row.Answer.Split(' ')))).OrderBy(row => row.Name)];

        public SnmpValue Get(Oid name) => _rows.Find(row => row.Name.Equals(name))?.Value ?? new SnmpValue.NoSuchObject();

        public VarBind? Next(Oid after) => _rows.Find(row => row.Name.CompareTo(after) > 0);

        public SnmpError Check(Oid name, SnmpValue value) => SnmpError.NotWritable;

        public SnmpError Set(Oid name, SnmpValue value) => SnmpError.NotWritable;

        private static SnmpValue Value(string[] words) => words switch
        {
            ["Integer", var number] => new SnmpValue.Integer(int.Parse(number)),
            ["Octets", var hex] => new SnmpValue.Octets(Convert.FromHexString(hex)),
            _ => new SnmpValue.NoSuchInstance(),
        };
    }
}
