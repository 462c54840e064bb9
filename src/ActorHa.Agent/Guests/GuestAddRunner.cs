using ActorHa.Core;
using ActorHa.Import;

namespace ActorHa.Agent.Guests;

/// <summary>Runs the code of <c>actorha vm add</c> on the thread pool, and turns each failure or timeout into a message.</summary>
public sealed class GuestAddRunner(GuestAddApi api, TimeSpan timeout)
{
    private const int MaxMessageLength = 200;

    /// <summary>The last import that timed out. A thread cannot be killed, so no import starts while this one still runs.</summary>
    private volatile Task _abandoned = Task.CompletedTask;

    /// <summary>Adds the guests with these keys. Returns null if all were added, and otherwise the reason.</summary>
    public async Task<string?> AddAsync(IReadOnlyList<string> keys, string operatorName, CancellationToken stop)
    {
        if (!_abandoned.IsCompleted) return "an earlier import has not ended: use actorha vm add, or restart the agent";
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
        deadline.CancelAfter(timeout);
        var session = new UnattendedOperatorSession(api, operatorName, deadline.Token);
        var import = Task.Run(() => new AddGuestsOperation(session).RunAsync(keys), deadline.Token);
        try
        {
            if (await import.WaitAsync(deadline.Token) == ConfigChangeOutcome.Done) return null;
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            stop.ThrowIfCancellationRequested();
            _abandoned = import;
            session.PrintError($"actorha: the import has not ended within {Spans.Of(timeout)}");
        }
        catch (Exception e)
        {
            session.PrintError($"actorha: {e.Message}");
        }

        return PlainText.Short(session.Errors.Trim(), MaxMessageLength);
    }
}
