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
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(call.Cancel);
        var reports = AskAsync(call, deadline.Token);
        try
        {
            var status = await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);
            deadline.CancelAfter(ReportTimeout);
            return (status, await reports);
        }
        finally
        {
            await deadline.CancelAsync();
            await reports;
        }
    }

    private static async Task<SiteDto?> AskAsync(CommandContext call, CancellationToken deadline)
    {
        try
        {
            return await call.Agent.GetAsync<SiteDto>(ApiContract.Site, deadline);
        }
        catch (Exception e) when (e is BadRequestException or NoAnswerException or OperationCanceledException)
        {
            return null;
        }
    }
}
