using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Doctor;

/// <summary>The advice of <c>doctor</c> on timers and policies. It is no finding, so an upgrade does not change the exit code.</summary>
internal static class SettingsNotes
{
    public static IEnumerable<string> Of(StatusDto status, ClusterConfig config, string proxmoxFiles)
    {
        // There is no configuration yet, or this version cannot read it.
        if (config.Hosts.IsEmpty) return [];
        return [.. Silence(status), .. PatientSettings(config, proxmoxFiles), .. ShorterTimer(status, config)];
    }

    private static IEnumerable<string> Silence(StatusDto status) => status.SilenceWarning is { } warning ? [$"Note: {warning}."] : [];

    private static IEnumerable<string> PatientSettings(ClusterConfig config, string proxmoxFiles)
    {
        var missing = NewSiteKeys.MissingIn(config).Concat(NewSiteKeys.MissingStopGraces(config, proxmoxFiles)).ToList();
        if (missing.Count == 0) yield break;
        yield return "Note: a new site gets settings that this one lacks.";
        foreach (var key in missing) yield return $"  {key.Key}: {key.Effect}";
        yield return "To use them:";
        yield return $"  actorha config set {string.Join(' ', missing.Select(key => $"{key.Key}={key.Value}"))}";
        yield return "To keep yours without this note:";
        yield return $"  actorha config set accepted-risks={string.Join(',', config.AcceptedRisks.Union(missing.Select(key => key.Risk)))}";
    }

    /// <summary>Less than a new site's time is proposed only to a site that wants it, or the next run would propose the way back.</summary>
    private static IEnumerable<string> ShorterTimer(StatusDto status, ClusterConfig config)
    {
        if (status is not { ProposedSuspectAfterMs: { } ms, SilenceWarning: null }) yield break;
        var isLessThanUsual = ms < NewSiteSettings.SuspectAfterOf(config).TotalMilliseconds;
        if (isLessThanUsual && !config.AcceptedRisks.Contains(NewSiteKeys.ShortTimers)) yield break;
        var loopTimeout = config.Timers.MindTimeout.TotalMilliseconds > ms ? $" timers.mind-timeout={ms}ms" : "";
        yield return $"Note: for a week no host has been silent for half of {ms} ms. To notice a hung one after that time:";
        yield return $"  actorha config set timers.suspect-after={ms}ms{loopTimeout}";
    }
}
