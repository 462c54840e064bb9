using System.Globalization;
using ActorHa.Configuration;
using ActorHa.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;

namespace ActorHa.Agent.Composition;

/// <summary>
/// Writes each log message as one line, in UTC: <c>2026-01-31T12:00:00.000Z info: quorum<see cref="100"/> #42 …</c>. Control characters
/// become blanks, because messages contain text from guests, devices and users.
/// </summary>
public sealed class LogLineFormatter() : ConsoleFormatter(FormatterName)
{
    /// <summary>The name under which the formatter is registered.</summary>
    public const string FormatterName = "line";

    private const int MaxLength = 16_000;

    /// <inheritdoc/>
    public override void Write<TState>(in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        var message = logEntry.Formatter(logEntry.State, logEntry.Exception);
        var failure = logEntry.Exception is { } e ? $" {e}" : "";
        var at = DateTime.UtcNow.ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);
        var text = PlainText.Short(SecretOptions.WithoutDiskLogins(message + failure), MaxLength);
        textWriter.WriteLine($"{at} {Word(logEntry.LogLevel)}: {logEntry.Category}[{logEntry.EventId.Id}] {text}");
    }

    private static string Word(LogLevel level) => level switch
    {
        LogLevel.Trace => "trce",
        LogLevel.Debug => "dbug",
        LogLevel.Information => "info",
        LogLevel.Warning => "warn",
        LogLevel.Error => "fail",
        _ => "crit",
    };
}
