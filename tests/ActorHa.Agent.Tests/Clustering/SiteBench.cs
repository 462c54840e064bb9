using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Clustering;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.TestKit;
using Microsoft.Extensions.Logging;
using Xunit.Abstractions;

namespace ActorHa.Agent.Tests.Clustering;

/// <summary>A management cluster of three members in this process, each on its own loopback port.</summary>
public sealed class SiteBench : IAsyncDisposable
{
    public static readonly MemberName A = new("applejack"), B = new("rainbowdash"), W = new("witness");
    private static readonly TimeSpan Pulse = TimeSpan.FromMilliseconds(300);

    private readonly ImmutableSortedDictionary<MemberName, IPEndPoint> _at;
    private readonly ConcurrentDictionary<MemberName, ClusterSystemHost> _systems = new();
    private readonly ConcurrentDictionary<MemberName, int> _runs = new();

    private readonly ITestOutputHelper _output;

    public SiteBench(ITestOutputHelper output)
    {
        _output = output;
        _at = FreePorts();
        Register.Living = () => _systems.Keys;
    }

    public TestPki Pki { get; } = new();

    public MemorySiteRegister Register { get; } = new();

    public TestLog Log { get; } = new();

    /// <summary>What the journal says, beside who runs.</summary>
    public Func<ClusterState, ClusterState> Journal { get; set; } = s => s;

    public IPEndPoint AddressOf(MemberName member) => _at[member];

    public ClusterSystemHost this[MemberName member] => _systems[member];

    public ClusterSystemHost? Find(MemberName member) => _systems.GetValueOrDefault(member);

    public ClusterSystemSettings Settings(MemberName member, TlsFiles? tls = null, string akka = "") => new(
        member, RunOf(member), member != W, _at[member], _at.Remove(member), tls ?? Pki.Make(member.Value), akka);

    /// <summary>Starts a member's agent, which pulses from now on.</summary>
    public void Start(MemberName member, TlsFiles? tls = null, string akka = "", params IClusterService[] services)
    {
        _runs.AddOrUpdate(member, 1, (_, before) => before + 1);
        var system = new ClusterSystemHost(Settings(member, tls, akka), Register, () => Known(member), services, Log.For(member.Value));
        _systems[member] = system;
        system.Start();
    }

    /// <summary>Ends a member's agent in the ordinary way.</summary>
    public async Task StopAsync(MemberName member)
    {
        if (!_systems.TryRemove(member, out var system)) return;
        await system.LeaveAsync();
        await system.DisposeAsync();
    }

    /// <summary>Ends a member's agent as SIGKILL does: nobody is told, and its claims stay.</summary>
    public async Task KillAsync(MemberName member)
    {
        if (_systems.TryRemove(member, out var system)) await system.DisposeAsync();
    }

    /// <summary>All of these are in one cluster, and nobody else is.</summary>
    public Task TogetherAsync(params MemberName[] members) => UntilAsync(
        $"{string.Join(", ", members)} to be together",
        () => members.All(m => this[m].Now.Generation == Register.Line && CompanyOf(m).SetEquals(members)));

    /// <summary>The members that a member reaches, including itself; empty if it has not joined.</summary>
    public HashSet<MemberName> CompanyOf(MemberName member)
    {
        var now = this[member].Now;
        return now.IsIn ? now.Peers.Where(p => p.Value.Length == 0).Select(p => p.Key).Append(member).ToHashSet() : [];
    }

    public async Task UntilAsync(string what, Func<bool> condition, int seconds = 40)
    {
        var end = DateTime.UtcNow.AddSeconds(seconds);
        while (!condition())
        {
            if (DateTime.UtcNow > end) Assert.Fail($"waited {seconds} s for {what}\n{Log}");
            await Task.Delay(20);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_systems.Keys.Select(KillAsync));
        Pki.Dispose();
        _output.WriteLine($"{Log}");
    }

    private AgentRun RunOf(MemberName member) => AgentRun.Of(new Version(1, 0, 0), $"run{_runs.GetValueOrDefault(member)}");

    /// <summary>The state of a member's decision loop.</summary>
    public DecisionSnapshot Known(MemberName self)
    {
        var state = ClusterState.Empty with
        {
            Agents = _at.Keys.ToImmutableSortedDictionary(m => m, RunOf),
            Config = ClusterConfig.None with
            {
                Hosts = new[] { A, B }.ToImmutableSortedDictionary(h => h, _ => new HostConfig(0, [])),
                Witnesses = [W],
                Timers = new Timers { Pulse = Pulse },
            },
        };
        foreach (var host in new[] { A, B })
            state = state.With(host, h => h with { Boot = new BootId(host.Value), Joined = new Incarnation(1) });
        var view = new View { Self = self, Run = RunOf(self), IsHost = self != W, Boot = new BootId(self.Value), Quorate = true };
        return new DecisionSnapshot(Journal(state), JournalHead.Empty, 0, view, [], null);
    }

    private static ImmutableSortedDictionary<MemberName, IPEndPoint> FreePorts()
    {
        var held = new[] { A, B, W }.Select(m => (Member: m, At: new TcpListener(IPAddress.Loopback, 0))).ToList();
        foreach (var (_, at) in held) at.Start();
        var ports = held.ToImmutableSortedDictionary(h => h.Member, h => (IPEndPoint)h.At.LocalEndpoint);
        foreach (var (_, at) in held) at.Dispose();
        return ports;
    }
}

/// <summary>The log lines of all members, in order.</summary>
public sealed class TestLog
{
    private readonly ConcurrentQueue<string> _lines = new();

    public IReadOnlyCollection<string> Lines => _lines;

    private readonly System.Diagnostics.Stopwatch _clock = System.Diagnostics.Stopwatch.StartNew();

    public ILogger For(string member) => new Logger(this, member);

    public void Say(string who, string text) => _lines.Enqueue($"{_clock.Elapsed.TotalSeconds,7:0.00} {who,-12} {text}");

    public override string ToString() => string.Join('\n', _lines);

    private sealed class Logger(TestLog log, string member) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            log.Say(member, $"{logLevel,-11} {formatter(state, exception)}");
    }
}
