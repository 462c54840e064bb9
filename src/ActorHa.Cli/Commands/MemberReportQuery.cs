using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary>Requests each member's own status report. The rest of the output and the exit code do not depend on it.</summary>
internal static class MemberReportQuery
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    /// <summary>Requests the agent's status and the reports together, and waits at most a second longer for the reports.</summary>
    /// <returns>The status, and the reports; those are null if the agent does not support the request, or is too busy.</returns>
    public static async Task<(StatusDto Status, SiteDto? Site)> WithStatusAsync(Call call)
    {
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(call.Cancel);
        var words = AskAsync(call, enough.Token);
        try
        {
            var status = await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);
            enough.CancelAfter(Patience);
            return (status, await words);
        }
        finally
        {
            await enough.CancelAsync();
            await words;
        }
    }

    private static async Task<SiteDto?> AskAsync(Call call, CancellationToken enough)
    {
        try
        {
            return await call.Agent.GetAsync<SiteDto>(ApiContract.Site, enough);
        }
        catch (Exception e) when (e is BadRequestException or NoAnswerException or OperationCanceledException)
        {
            return null;
        }
    }
}
