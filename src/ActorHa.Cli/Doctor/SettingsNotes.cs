using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Doctor;

/// <summary>The advice of <c>doctor</c> on timers. It is no finding, so an upgrade does not change the exit code.</summary>
internal static class SettingsNotes
{
    public static IEnumerable<string> Of(StatusDto status, ClusterConfig config)
    {
        // There is no configuration yet, or this version cannot read it.
        if (config.Hosts.IsEmpty) return [];
        return [.. Silence(status), .. ShorterTimer(status, config)];
    }

    private static IEnumerable<string> Silence(StatusDto status) => status.SilenceWarning is { } warning ? [$"Note: {warning}."] : [];

    /// <summary>Less than the default is proposed only to a site that has asked for that.</summary>
    private static IEnumerable<string> ShorterTimer(StatusDto status, ClusterConfig config)
    {
        if (status is not { ProposedSuspectAfterMs: { } ms, SilenceWarning: null }) yield break;
        var isLessThanUsual = ms < SiteDefaults.SuspectAfterOf(config).TotalMilliseconds;
        if (isLessThanUsual && !config.AcceptedRisks.Contains(TimerKeys.ShortTimers)) yield break;
        var loopTimeout = config.Timers.MindTimeout.TotalMilliseconds > ms ? $" timers.mind-timeout={ms}ms" : "";
        yield return $"Note: for a week no host has been silent for half of {ms} ms. To notice a hung one after that time:";
        yield return $"  actorha config set timers.suspect-after={ms}ms{loopTimeout}";
    }
}
