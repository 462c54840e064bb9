using System.Net.Sockets;
using ActorHa.Agent.Quorum;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Clustering;

/// <summary>
/// Runs the management cluster: an Akka cluster of all members, for status reports, forwarded commands and singletons. It authorises
/// nothing, and no failover waits for it. A <see cref="ClusterSession"/> may end at any time, and this class then starts the next.
/// </summary>
public sealed class ClusterSystemHost : IAsyncDisposable
{
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);

    private readonly ClusterSystemSettings _settings;
    private readonly ClusterGenerationRegistry _registry;
    private readonly Func<DecisionSnapshot?> _known;
    private readonly IReadOnlyCollection<IClusterService> _services;
    private readonly ClusterStateReporter _reporter;
    private readonly CancellationTokenSource _stop = new();
    private Task _sessions = Task.CompletedTask;
    private volatile bool _isLeaving;

    /// <summary>Nothing runs before <see cref="Start"/>.</summary>
    /// <param name="settings">This member and its peers.</param>
    /// <param name="register">Where the members agree on the newest cluster.</param>
    /// <param name="known">Returns the decision loop's state; null until the journal has been read.</param>
    /// <param name="services">The services to start in each session.</param>
    /// <param name="log">The log.</param>
    public ClusterSystemHost(
        ClusterSystemSettings settings,
        ISiteRegister register,
        Func<DecisionSnapshot?> known,
        IReadOnlyCollection<IClusterService> services,
        ILogger log)
    {
        (_settings, _known, _services) = (settings, known, services);
        _registry = new ClusterGenerationRegistry(settings.Self, register);
        _reporter = new ClusterStateReporter(settings.Self, log);
    }

    /// <summary>The current state of this member's connection to the cluster.</summary>
    public ClusterSystemState Now => _reporter.Now;

    /// <summary>Starts the first session, and another whenever one ends. Without certificates it starts none.</summary>
    public void Start()
    {
        if (_settings.Tls is { } files) _sessions = Task.Run(() => RunAsync(files));
        else _reporter.Report(
            ClusterSystemState.NotJoined("members authenticate with the certificates in member.etcd, and none are configured"));
    }

    /// <summary>Leaves the cluster within a few seconds, and starts no further session.</summary>
    public async Task LeaveAsync()
    {
        _isLeaving = true;
        await _stop.CancelAsync();
        await _sessions;
    }

    /// <summary>Ends the session. Without an earlier <see cref="LeaveAsync"/>, the others see this member as unreachable.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _sessions;
        _stop.Dispose();
    }

    private async Task RunAsync(TlsFiles files)
    {
        ClusterGeneration? next = null;
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                next = await RunSessionAsync(files, next);
            }
            catch (OperationCanceledException) when (_stop.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e) // No failure of Akka or of a cluster service may end the agent.
            {
                next = null;
                _reporter.Report(ClusterSystemState.NotJoined($"it cannot be started: {e.GetBaseException().Message}"));
            }
            // The pause prevents a busy loop, because the same cause may end the next session at once.
            if (next is null) await Task.WhenAny(Task.Delay(RestartDelay, _stop.Token));
        }
    }

    /// <summary>Runs one session to its end. Returns the generation that it has founded for the next session, if any.</summary>
    private async Task<ClusterGeneration?> RunSessionAsync(TlsFiles files, ClusterGeneration? begun)
    {
        var (certificates, bad) = ClusterCertificates.Read(_settings, files);
        if (certificates is null) return Wait(bad);
        using var held = certificates;
        if (_known() is not { } known) return Wait("waiting for the journal");
        if (DowningPolicy.IncarnationOf(known.State, known.View) is not { } boot)
            return Wait("waiting for this agent's start to be recorded");
        var place = begun ?? await _registry.FindAsync(_stop.Token);
        if (place is null) return Wait("waiting for etcd, where the members find each other");
        if (WhyNotListen() is { } taken) return Wait(taken);
        ClusterGeneration? next = null;
        try
        {
            await using var session = new ClusterSession(_settings, certificates.Trust, place.Number, boot, _services, _reporter.Log);
            var joiner = new ClusterJoiner(_settings, session, certificates.Trust, _registry, _reporter);
            (var why, next) = await joiner.EnterAsync(place, PauseOfProbes, _stop.Token);
            why ??= await new MembershipMonitor(_settings, session, certificates, _registry, _known, _reporter).UntilOverAsync(_stop.Token);
            _reporter.Report(ClusterSystemState.NotJoined(why));
            if (_isLeaving || certificates.WhyOver() is not null) await session.LeaveAsync();
        }
        finally
        {
            var isKilled = _stop.IsCancellationRequested && !_isLeaving;
            if (next is null && !isKilled) await _registry.ClaimAsync(SiteClaim.None, CancellationToken.None);
        }
        return next;
    }

    private TimeSpan PauseOfProbes() => _known() is { } now ? RestingProbes.LongestPause(now.State, now.View) : TimeSpan.Zero;

    /// <summary>Tests the port first, because Akka would log a long error at every attempt.</summary>
    private string? WhyNotListen()
    {
        try
        {
            using var port = new TcpListener(_settings.Listen);
            port.Start();
            return null;
        }
        catch (SocketException e)
        {
            return $"it cannot listen at TCP {_settings.Listen}: {e.Message}";
        }
    }

    private ClusterGeneration? Wait(string because)
    {
        _reporter.Report(ClusterSystemState.NotJoined(because));
        return null;
    }
}
