using System.Collections.Concurrent;
using ActorHa.Core;
using ActorHa.Ports.Api;
using Akka.Actor;

namespace ActorHa.Agent.Quorum;

/// <summary>Passes operators' commands to the decision loop, and returns its answers.</summary>
public sealed class CommandGateway(TimeSpan? timeout = null)
{
    private readonly TimeSpan _timeout = timeout ?? TimeSpan.FromSeconds(15);
    private readonly ConcurrentDictionary<long, TaskCompletionSource<AnswerCommand>> _open = new();
    private long _tickets;

    /// <summary>The decision loop's actor, set once while the agent is composed.</summary>
    public IActorRef? Quorum { get; set; }

    /// <summary>Sends the decision loop a message that has no answer.</summary>
    public void Tell(QuorumMessage message) =>
        (Quorum ?? throw new InvalidOperationException("there is no decision loop yet")).Tell(message);

    /// <summary>Issues a command, and waits for its outcome.</summary>
    /// <exception cref="TimeoutException">The outcome is unknown: the command may still be recorded.</exception>
    public async Task<CommandResult> IssueAsync(Command command) => ResultOf(await DecideAsync(command));

    /// <summary>Issues a command, and returns the full answer, which says whether another member could accept it.</summary>
    /// <exception cref="TimeoutException">The outcome is unknown: the command may still be recorded.</exception>
    public async Task<AnswerCommand> DecideAsync(Command command)
    {
        var ticket = Interlocked.Increment(ref _tickets);
        var answer = new TaskCompletionSource<AnswerCommand>(TaskCreationOptions.RunContinuationsAsynchronously);
        _open[ticket] = answer;
        try
        {
            Quorum?.Tell(new CommandReceived(ticket, command));
            return await answer.Task.WaitAsync(_timeout);
        }
        catch (TimeoutException)
        {
            throw new TimeoutException($"no outcome after {_timeout.TotalSeconds:0} s");
        }
        finally
        {
            _open.TryRemove(ticket, out _);
        }
    }

    /// <summary>Completes a pending command. The decision loop calls it.</summary>
    public void Answer(AnswerCommand answer)
    {
        if (_open.TryGetValue(answer.Ticket, out var open)) open.TrySetResult(answer);
    }

    /// <summary>Converts an answer into the API's form.</summary>
    public static CommandResult ResultOf(AnswerCommand answer) =>
        new(answer.Accepted, answer.Because, answer is { Accepted: true, Index: > 0 } ? answer.Index : null)
        {
            NeedsRestart = answer.NeedsRestart,
            IsTemporary = answer.IsTemporary,
        };
}
