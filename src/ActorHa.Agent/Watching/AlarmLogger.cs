using ActorHa.Ports.Api;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Watching;

/// <summary>Logs each alarm once when it begins and once when it ends. The decision loop logs its own refusals.</summary>
/// <param name="alarms">Returns the active alarms.</param>
/// <param name="log">The log.</param>
public sealed class AlarmLogger(Func<IEnumerable<AlarmDto>> alarms, ILogger log)
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(5);
    private Dictionary<string, AlarmDto> _told = [];

    /// <summary>Checks periodically until cancelled.</summary>
    public Task RunAsync(CancellationToken cancel) => PeriodicLoop.RunAsync(Every, TimeProvider.System, Look, cancel);

    /// <summary>Logs the changes since the last call.</summary>
    public void Look()
    {
        var now = new Dictionary<string, AlarmDto>();
        foreach (var alarm in alarms()) now[AlarmIdentity.KeyOf(alarm)] = alarm;
        foreach (var (_, alarm) in now.Where(a => !_told.ContainsKey(a.Key))) AlarmLog.Begins(log, alarm.Name, alarm.Because);
        foreach (var (_, alarm) in _told.Where(a => !now.ContainsKey(a.Key))) AlarmLog.Ends(log, alarm.Name, alarm.Because);
        _told = now;
    }
}

internal static partial class AlarmLog
{
    [LoggerMessage(510, LogLevel.Warning, "{Alarm}: {Because}")]
    public static partial void Begins(ILogger log, string alarm, string because);

    [LoggerMessage(511, LogLevel.Information, "over: {Alarm}: {Because}")]
    public static partial void Ends(ILogger log, string alarm, string because);
}
