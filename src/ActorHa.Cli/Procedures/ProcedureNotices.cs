using ActorHa.Cli.Commands;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Procedures;

/// <summary>Has the agent notify of a procedure's beginning and result. A procedure never fails for that.</summary>
internal static class ProcedureNotices
{
    public static async Task SendAsync(CommandContext call, string text, bool hasFailed = false)
    {
        try
        {
            // An interruption is a result too.
            await call.Agent.PostAsync(ApiContract.NotifyProcedure, new ProcedureNoticeCommand(text, hasFailed), CancellationToken.None);
        }
        catch (Exception e) when (e is NoAnswerException or BadRequestException)
        {
            await call.Terminal.Error.WriteLineAsync($"actorha: the notification could not be queued: {e.Message}");
        }
    }
}
