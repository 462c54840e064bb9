using System.ComponentModel;
using System.Net.Sockets;
using ActorHa.Hooks;
using ActorHa.Setup.Services;

namespace ActorHa.Cli.Witness;

/// <summary>Keeps etcd or the agent running in the container. Only one caller uses it at a time.</summary>
internal sealed class SupervisedService(string name, LocalMachine host, ContainerLog log, TimeProvider clock)
{
    private static readonly TimeSpan RestartAfter = TimeSpan.FromSeconds(1);

    private readonly ChildProcess _process = new(name, log, clock);
    private readonly string _enabledFile = host.At($"{WitnessContainer.Volume}/{name}.enabled");
    private readonly string _notifySocket = host.At($"/run/actorha/{name}.notify");

    /// <summary>Null while the service is stopped.</summary>
    private (Task Loop, CancellationTokenSource Stop)? _run;

    public string Name => name;

    public bool IsActive => _process.IsRunning;

    /// <summary>Whether it starts with the container. The volume keeps that.</summary>
    public bool IsEnabled
    {
        get => File.Exists(_enabledFile);
        set
        {
            if (value) AtomicFile.Write(_enabledFile, "", durable: true);
            else File.Delete(_enabledFile);
        }
    }

    public void Start()
    {
        if (_run is not null) return;
        var stop = new CancellationTokenSource();
        _run = (KeepRunningAsync(stop.Token), stop);
    }

    public async Task StopAsync()
    {
        if (_run is not var (loop, stop)) return;
        await stop.CancelAsync();
        await loop;
        stop.Dispose();
        _run = null;
    }

    private async Task KeepRunningAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                var start = UnitCommand.Of(host, name);
                var silentAfter = UnitCommand.WatchdogOf(host, name);
                using var watchdog = silentAfter is { } limit ? new ServiceWatchdog(_notifySocket, limit, start) : null;
                var code = await _process.RunAsync(start, "", stop, watchdog);
                log.Write(name, stop.IsCancellationRequested ? "it has stopped" : $"it has exited with code {code}, and is started again");
            }
            catch (Exception e) when (e is Win32Exception or IOException or UnauthorizedAccessException or SocketException)
            {
                log.Write(name, $"it cannot be started: {e.Message}");
            }

            await Task.Delay(RestartAfter, clock, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
