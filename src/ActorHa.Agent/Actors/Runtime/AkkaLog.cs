using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Dispatch;
using Akka.Event;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Actors;

/// <summary>Passes the agent's logger to an actor system.</summary>
public sealed class AkkaLogSetup(ILogger log) : Akka.Actor.Setup.Setup
{
    /// <summary>The log.</summary>
    public ILogger Log => log;
}

/// <summary>
/// Forwards Akka's own messages to the agent's log. Akka repeats a lasting fault every second, so repeats are suppressed for a minute.
/// </summary>
public sealed partial class AkkaLog : ActorBase, IRequiresMessageQueue<ILoggerMessageQueueSemantics>
{
    private const int MaxLines = 200;
    private static readonly TimeSpan RepeatAfter = TimeSpan.FromMinutes(1);
    private readonly Dictionary<string, long> _loggedAt = [];
    private readonly ILogger? _log = Context.System.Settings.Setup.Get<AkkaLogSetup>().Select(s => s.Log).GetOrElse(null!);

    /// <inheritdoc/>
    protected override bool Receive(object message)
    {
        if (message is InitializeLogger) Sender.Tell(new LoggerInitialized());
        if (message is LogEvent logEvent) Write(logEvent);
        return true;
    }

    private void Write(LogEvent logEvent)
    {
        var text = FirstLine(logEvent.Message?.ToString());
        var line = logEvent.Cause is { } cause ? $"{text} ({cause.GetType().Name}: {FirstLine(cause.Message)})" : text;
        // Numbers are ignored, because each connection attempt has another ID and another port.
        var kind = Numbers().Replace(line, "");
        var now = TimeProvider.System.GetTimestamp();
        if (_loggedAt.TryGetValue(kind, out var last) && TimeProvider.System.GetElapsedTime(last, now) < RepeatAfter) return;
        if (_loggedAt.Count >= MaxLines) _loggedAt.Clear();
        _loggedAt[kind] = now;
        var level = LevelOf(logEvent);
        if (_log is not null) AkkaLogMessages.Write(_log, level, line);
    }

    private static Microsoft.Extensions.Logging.LogLevel LevelOf(LogEvent logEvent) => logEvent switch
    {
        // Every lost connection causes errors. ClusterStateReporter already logs which member is unreachable, and why.
        _ when IsOfRemoting(logEvent.LogClass) || IsOfRemoting(logEvent.Cause?.GetType()) => Microsoft.Extensions.Logging.LogLevel.Debug,
        Error => Microsoft.Extensions.Logging.LogLevel.Error,
        Warning => Microsoft.Extensions.Logging.LogLevel.Warning,
        Info => Microsoft.Extensions.Logging.LogLevel.Information,
        _ => Microsoft.Extensions.Logging.LogLevel.Debug,
    };

    /// <summary>Returns the first line, without Akka's advice and stack trace.</summary>
    private static string FirstLine(string? text) => text?.Split('\n')[0].TrimEnd() ?? "";

    [GeneratedRegex("[0-9a-f]*[0-9][0-9a-f]*", RegexOptions.CultureInvariant)]
    private static partial Regex Numbers();

    private static bool IsOfRemoting(Type? source) => source?.Namespace?.StartsWith("Akka.Remote", StringComparison.Ordinal) == true;
}

internal static partial class AkkaLogMessages
{
    [LoggerMessage(EventId = 120, Message = "{Line}")]
    public static partial void Write(ILogger log, Microsoft.Extensions.Logging.LogLevel level, string line);
}
