using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary>Asks for each member's own word. What else is shown, and the exit code, never wait for it nor depend on it.</summary>
internal static class MemberReportQuery
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    /// <summary>Asks for what the agent itself knows and for the words at once, and waits for them a second longer at most.</summary>
    /// <returns>What the agent knows; the words, null where this agent knows no such question, or is too busy.</returns>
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
