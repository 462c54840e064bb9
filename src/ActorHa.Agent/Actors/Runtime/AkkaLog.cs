using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Dispatch;
using Akka.Event;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Actors;

/// <summary>Where a system's own messages go.</summary>
public sealed class AkkaLogSetup(ILogger log) : Akka.Actor.Setup.Setup
{
    /// <summary>The log.</summary>
    public ILogger Log => log;
}

/// <summary>
/// Hands what Akka itself says to the agent's log. What lasts it says again each second: the same line is kept back for a minute.
/// </summary>
public sealed partial class AkkaLog : ActorBase, IRequiresMessageQueue<ILoggerMessageQueueSemantics>
{
    private const int MostLines = 200;
    private static readonly TimeSpan Again = TimeSpan.FromMinutes(1);
    private readonly Dictionary<string, long> _said = [];
    private readonly ILogger? _log = Context.System.Settings.Setup.Get<AkkaLogSetup>().Select(s => s.Log).GetOrElse(null!);

    /// <inheritdoc/>
    protected override bool Receive(object message)
    {
        if (message is InitializeLogger) Sender.Tell(new LoggerInitialized());
        if (message is LogEvent said) Say(said);
        return true;
    }

    private void Say(LogEvent said)
    {
        var text = FirstOf(said.Message?.ToString());
        var line = said.Cause is { } cause ? $"{text} ({cause.GetType().Name}: {FirstOf(cause.Message)})" : text;
        // With each try a connection has another number and another port.
        var kind = Numbers().Replace(line, "");
        var now = TimeProvider.System.GetTimestamp();
        if (_said.TryGetValue(kind, out var last) && TimeProvider.System.GetElapsedTime(last, now) < Again) return;
        if (_said.Count >= MostLines) _said.Clear();
        _said[kind] = now;
        var level = LevelOf(said);
        if (_log is not null) AkkaLines.Said(_log, level, line);
    }

    private static Microsoft.Extensions.Logging.LogLevel LevelOf(LogEvent said) => said switch
    {
        // Connections come and go, each with errors of its own. Who is not reached, and why, the site system says itself.
        _ when IsOfRemoting(said.LogClass) || IsOfRemoting(said.Cause?.GetType()) => Microsoft.Extensions.Logging.LogLevel.Debug,
        Error => Microsoft.Extensions.Logging.LogLevel.Error,
        Warning => Microsoft.Extensions.Logging.LogLevel.Warning,
        Info => Microsoft.Extensions.Logging.LogLevel.Information,
        _ => Microsoft.Extensions.Logging.LogLevel.Debug,
    };

    /// <summary>Advice and stacks stand below it.</summary>
    private static string FirstOf(string? text) => text?.Split('\n')[0].TrimEnd() ?? "";

    [GeneratedRegex("[0-9a-f]*[0-9][0-9a-f]*", RegexOptions.CultureInvariant)]
    private static partial Regex Numbers();

    private static bool IsOfRemoting(Type? source) => source?.Namespace?.StartsWith("Akka.Remote", StringComparison.Ordinal) == true;
}

internal static partial class AkkaLines
{
    [LoggerMessage(EventId = 120, Message = "{Line}")]
    public static partial void Said(ILogger log, Microsoft.Extensions.Logging.LogLevel level, string line);
}
