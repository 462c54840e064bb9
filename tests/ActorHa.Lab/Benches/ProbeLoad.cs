using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using ActorHa.Lab.Demo;

namespace ActorHa.Lab.Benches;

/// <summary>Adds many TCP probes at their default interval to the lab's VMs, and answers them at the chassis' address.</summary>
public sealed class ProbeLoad(SiteDescription site) : IDisposable
{
    /// <summary>Those of <c>mail</c>, which count towards the number that was asked for.</summary>
    public const int Own = 2;

    private const int Port = 7500;
    private static readonly TimeSpan CountedFor = TimeSpan.FromSeconds(30);
    private readonly Stopwatch _running = new();
    private Socket? _listener;
    private long _answered;
    private Dictionary<string, BeatsUnderLoad> _survivors = [];

    /// <summary>Listens, applies the configuration with the probes, and counts late heartbeats once all answer.</summary>
    public async Task StartAsync(RunningSite running, int probes)
    {
        _listener = await NamespaceSocket.CreateAsync(new LabNetwork(site).NamespaceFile(site.Chassis.Name));
        _listener.Bind(new IPEndPoint(IPAddress.Any, Port));
        _listener.Listen(1024);
        _ = AnswerAsync(_listener);
        var vms = SiteFiles.Vms.Skip(1).ToList();
        var lines = Enumerable.Range(0, probes - Own)
            .Select(i => $"cluster.vms.{vms[i % vms.Count]}.health.probes.p{i}.tcp = \"{site.Chassis.Address}:{Port}\"\n");
        await running.ConfigureAsync(string.Concat(lines));
        await running.AwaitAsync("all probes to answer", running.IsReadyAsync, TimeSpan.FromSeconds(120));
        var before = await BeatCounts.ReadAsync(running, ["applejack", "rainbowdash", running.Third]);
        await Task.Delay(CountedFor);
        Bench.Progress($"late heartbeats in {CountedFor.TotalSeconds:0} s: {Describe(await BeatCounts.SinceAsync(running, before))}");
        _survivors = await BeatCounts.ReadAsync(running, ["rainbowdash", running.Third]);
    }

    /// <summary>How many probes were answered, and how many heartbeats the members that kept their power sent late.</summary>
    public async Task<string> SummaryAsync(RunningSite running) =>
        $"{_answered} probes answered in {_running.Elapsed.TotalSeconds:0} s; "
        + $"late heartbeats during the failovers: {Describe(await BeatCounts.SinceAsync(running, _survivors))}";

    /// <inheritdoc/>
    public void Dispose() => _listener?.Dispose();

    private static string Describe(Dictionary<string, BeatsUnderLoad> counts) =>
        string.Join(", ", counts.Select(member => $"{member.Key} {member.Value.Late} of {member.Value.Sent}"));

    private async Task AnswerAsync(Socket listener)
    {
        _running.Start();
        try
        {
            while (true)
            {
                (await listener.AcceptAsync()).Dispose();
                _answered++;
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The bench is over.
        }
    }
}
