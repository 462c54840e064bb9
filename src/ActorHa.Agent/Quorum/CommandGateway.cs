using System.Collections.Concurrent;
using ActorHa.Core;
using ActorHa.Ports.Api;
using Akka.Actor;

namespace ActorHa.Agent.Quorum;

/// <summary>Hands operators' commands to Quorum and its answers back.</summary>
public sealed class CommandGateway(TimeSpan? timeout = null)
{
    private readonly TimeSpan _patience = timeout ?? TimeSpan.FromSeconds(15);
    private readonly ConcurrentDictionary<long, TaskCompletionSource<AnswerCommand>> _open = new();
    private long _tickets;

    /// <summary>Where commands go; set once by the composition.</summary>
    public IActorRef? Quorum { get; set; }

    /// <summary>Sends the decision loop a message that has no answer.</summary>
    public void Tell(QuorumMessage message) =>
        (Quorum ?? throw new InvalidOperationException("there is no decision loop yet")).Tell(message);

    /// <summary>Gives a command and waits for what becomes of it.</summary>
    /// <exception cref="TimeoutException">Nothing became of it in time: it may still be recorded, which is no refusal.</exception>
    public async Task<CommandResult> IssueAsync(Command command) => ResultOf(await DecideAsync(command));

    /// <summary>The same, with whether another member could take it.</summary>
    /// <exception cref="TimeoutException">As above.</exception>
    public async Task<AnswerCommand> DecideAsync(Command command)
    {
        var ticket = Interlocked.Increment(ref _tickets);
        var answer = new TaskCompletionSource<AnswerCommand>(TaskCreationOptions.RunContinuationsAsynchronously);
        _open[ticket] = answer;
        try
        {
            Quorum?.Tell(new CommandReceived(ticket, command));
            return await answer.Task.WaitAsync(_patience);
        }
        catch (TimeoutException)
        {
            throw new TimeoutException($"no outcome after {_patience.TotalSeconds:0} s");
        }
        finally
        {
            _open.TryRemove(ticket, out _);
        }
    }

    /// <summary>Quorum's answer.</summary>
    public void Answer(AnswerCommand answer)
    {
        if (_open.TryGetValue(answer.Ticket, out var open)) open.TrySetResult(answer);
    }

    /// <summary>As people are told.</summary>
    public static CommandResult ResultOf(AnswerCommand answer) =>
        new(answer.Accepted, answer.Because, answer is { Accepted: true, Index: > 0 } ? answer.Index : null);
}
