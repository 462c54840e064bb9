using System.Net.Sockets;
using ActorHa.Agent.Quorum;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Clustering;

/// <summary>
/// The actor system <i>site</i>: an Akka cluster of all members, for what people, and jobs for one alone, need from all of them.
/// It authorises nothing, and no recovery waits for it: it may end at any time, and is made anew here, one life after the other.
/// </summary>
public sealed class ClusterSystemHost : IAsyncDisposable
{
    private static readonly TimeSpan BetweenLives = TimeSpan.FromSeconds(1);

    private readonly ClusterSystemSettings _site;
    private readonly GenerationRegistry _claims;
    private readonly Func<Snapshot?> _known;
    private readonly IReadOnlyCollection<IClusterService> _services;
    private readonly ClusterStateReporter _voice;
    private readonly CancellationTokenSource _stop = new();
    private Task _lives = Task.CompletedTask;
    private volatile bool _takesLeave;

    /// <summary>Nothing runs before <see cref="Start"/>.</summary>
    /// <param name="site">Who takes part.</param>
    /// <param name="register">Where the members agree on the newest cluster.</param>
    /// <param name="known">What the mind knows; null until it has read the journal.</param>
    /// <param name="services">What lives in it.</param>
    /// <param name="log">The log.</param>
    public ClusterSystemHost(
        ClusterSystemSettings site,
        ISiteRegister register,
        Func<Snapshot?> known,
        IReadOnlyCollection<IClusterService> services,
        ILogger log)
    {
        (_site, _known, _services) = (site, known, services);
        _claims = new GenerationRegistry(site.Self, register);
        _voice = new ClusterStateReporter(site.Self, log);
    }

    /// <summary>How it stands.</summary>
    public ClusterSystemState Now => _voice.Now;

    /// <summary>Begins its first life, and the next whenever one ends. Without certificates there is none.</summary>
    public void Start()
    {
        if (_site.Tls is { } files) _lives = Task.Run(() => RunAsync(files));
        else _voice.Say(ClusterSystemState.Out("members authenticate with the certificates in member.etcd, and none are configured"));
    }

    /// <summary>Takes leave of the others, within a few seconds, and begins no other life.</summary>
    public async Task LeaveAsync()
    {
        _takesLeave = true;
        await _stop.CancelAsync();
        await _lives;
    }

    /// <summary>Ends it, without a word to the others if it has not taken leave: to them it is not reached until it is back.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _lives;
        _stop.Dispose();
    }

    private async Task RunAsync(TlsFiles files)
    {
        ClusterGeneration? next = null;
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                next = await LiveAsync(files, next);
            }
            catch (OperationCanceledException) when (_stop.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e) // Akka's own, or a tenant's: nothing of this may end the agent
            {
                next = null;
                _voice.Say(ClusterSystemState.Out($"it cannot be started: {e.GetBaseException().Message}"));
            }
            // Whatever has ended one life may end the next as soon.
            if (next is null) await Task.WhenAny(Task.Delay(BetweenLives, _stop.Token));
        }
    }

    /// <summary>One life, from its certificate to its end. Gives the place that it has made for the next one, where it has.</summary>
    private async Task<ClusterGeneration?> LiveAsync(TlsFiles files, ClusterGeneration? begun)
    {
        var (certificates, bad) = ClusterCertificates.Read(_site, files);
        if (certificates is null) return Wait(bad);
        using var held = certificates;
        if (_known() is not { } known) return Wait("waiting for the journal");
        if (DowningPolicy.LifeOf(known.State, known.View) is not { } boot) return Wait("waiting for this agent's start to be recorded");
        var place = begun ?? await _claims.FindAsync(_stop.Token);
        if (place is null) return Wait("waiting for etcd, where the members find each other");
        if (WhyNotListen() is { } taken) return Wait(taken);
        ClusterGeneration? next = null;
        try
        {
            await using var life = new ClusterSession(_site, certificates.Trust, place.Line, boot, _services, _voice.Log);
            var door = new ClusterJoiner(_site, life, certificates.Trust, _claims, _voice);
            (var why, next) = await door.EnterAsync(place, known.State.Config.Timers.Pulse, _stop.Token);
            why ??= await new MembershipMonitor(_site, life, certificates, _claims, _known, _voice).UntilOverAsync(_stop.Token);
            _voice.Say(ClusterSystemState.Out(why));
            if (_takesLeave || certificates.WhyOver() is not null) await life.LeaveAsync();
        }
        finally
        {
            var isKilled = _stop.IsCancellationRequested && !_takesLeave;
            if (next is null && !isKilled) await _claims.SayAsync(SiteClaim.None, CancellationToken.None);
        }
        return next;
    }

    /// <summary>Akka would say it at length, and again at each try.</summary>
    private string? WhyNotListen()
    {
        try
        {
            using var port = new TcpListener(_site.Listen);
            port.Start();
            return null;
        }
        catch (SocketException e)
        {
            return $"it cannot listen at TCP {_site.Listen}: {e.Message}";
        }
    }

    private ClusterGeneration? Wait(string because)
    {
        _voice.Say(ClusterSystemState.Out(because));
        return null;
    }
}
