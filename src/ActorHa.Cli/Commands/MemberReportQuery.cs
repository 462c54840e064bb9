using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary>Requests each member's own status report. The rest of the output and the exit code do not depend on it.</summary>
internal static class MemberReportQuery
{
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Requests the agent's status and the reports together, and waits at most a second longer for the reports.</summary>
    /// <returns>The status, and the reports; those are null if the agent does not support the request, or is too busy.</returns>
    public static async Task<(StatusDto Status, SiteDto? Site)> WithStatusAsync(CommandContext call)
    {
        var (status, site, _) = await WithStatusAsync(call, withForecast: false);
        return (status, site);
    }

    /// <summary>The same, and on request the forecast, which is made from those reports and may be missing like them.</summary>
    public static async Task<(StatusDto Status, SiteDto? Site, ForecastDto? Forecast)> WithStatusAsync(
        CommandContext call, bool withForecast)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(call.Cancel);
        var reports = AskAsync<SiteDto>(call, ApiContract.Site, deadline.Token);
        var forecast = withForecast
            ? AskAsync<ForecastDto>(call, ApiContract.Forecast, deadline.Token)
            : Task.FromResult<ForecastDto?>(null);
        try
        {
            var status = await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);
            deadline.CancelAfter(ReportTimeout);
            return (status, await reports, await forecast);
        }
        finally
        {
            await deadline.CancelAsync();
            await Task.WhenAll(reports, forecast);
        }
    }

    private static async Task<T?> AskAsync<T>(CommandContext call, string path, CancellationToken deadline)
        where T : class
    {
        try
        {
            return await call.Agent.GetAsync<T>(path, deadline);
        }
        catch (Exception e) when (e is BadRequestException or NoAnswerException or OperationCanceledException)
        {
            return null;
        }
    }
}
