using Microsoft.Extensions.Logging;

namespace ActorHa.FaultyAgent;

/// <summary>
/// Blocks the decision loop when it next logs, and then every other thread that logs, as a full log pipe would. The heartbeats and the
/// stall detector must keep running.
/// </summary>
public sealed class BlockingLogProvider(CrashInjector wish) : ILoggerProvider
{
    /// <summary>The step at which it sticks; see <see cref="CrashInjector"/>.</summary>
    public const string Step = "mind-sticks";

    /// <inheritdoc/>
    public ILogger CreateLogger(string categoryName) => new Sticky(wish, categoryName == "quorum");

    /// <inheritdoc/>
    public void Dispose()
    {
        // Holds nothing.
    }

    private sealed class Sticky(CrashInjector wish, bool first) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (first) wish.HangAt(Step);
            wish.HangBehind(Step);
        }
    }
}
