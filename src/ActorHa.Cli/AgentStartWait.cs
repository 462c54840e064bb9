using ActorHa.Ports.Api;

namespace ActorHa.Cli;

/// <summary>Lets a command wait for an agent that is starting: for a minute on a terminal, and otherwise for <c>--timeout</c>.</summary>
public sealed class AgentStartWait(Terminal terminal, TimeSpan requestTimeout)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250), OnTerminal = TimeSpan.FromMinutes(1);

    private readonly TimeSpan _limit = terminal.OutputIsTerminal && requestTimeout < OnTerminal ? OnTerminal : requestTimeout;
    private readonly Lock _lock = new();
    private long? _began;

    /// <summary>Whether the command still waits. Afterwards it takes whatever the agent answers.</summary>
    public bool HasTimeLeft
    {
        get
        {
            lock (_lock) return _began is not { } began || terminal.Clock.GetElapsedTime(began) < _limit;
        }
    }

    /// <summary>After a failed connection: whether systemd is starting or restarting the agent, or has just done so.</summary>
    public bool IsUnitStarting(string socket) =>
        socket == ApiContract.DefaultSocket
        && terminal.Host.OutputOf("systemctl", ["show", "--value", "--property=ActiveState", "actorha-agent"])?.Trim()
            is "activating" or "deactivating" or "active";

    /// <summary>Waits before the next attempt. The first time, it says why.</summary>
    public Task PauseAsync(CancellationToken cancel)
    {
        lock (_lock)
        {
            if (_began is null) terminal.Error.WriteLine($"actorha: waiting up to {_limit.TotalSeconds:0} s for the agent to start");
            _began ??= terminal.Clock.GetTimestamp();
        }
        return Task.Delay(Pause, terminal.Clock, cancel);
    }
}
