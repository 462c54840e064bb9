using ActorHa.Agent.Actors;
using ActorHa.Agent.History;
using ActorHa.TestKit;
using Akka.Actor;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorHa.Agent.Tests.History;

/// <summary>A failed local actor ends the agent, but a failed archive writer must not.</summary>
public sealed class ArchiveSupervisorTests
{
    [Fact]
    public async Task A_failing_archive_writer_does_not_end_the_agent()
    {
        await using var engine = new LocalActorSystem(NullLogger.Instance, TimeProvider.System);
        var (shelved, bare) = (Props.Create(() => new Clumsy()), Props.Create(() => new Clumsy()));
        var shelf = engine.Actors.ActorOf(Props.Create(() => new JournalArchiveSupervisor(shelved)));
        Assert.Equal("well", await shelf.Ask<string>("how are you", Eventually.Limit));
        shelf.Tell("fail");
        await Task.Delay(200);
        Assert.False(engine.Escalated.IsCompleted);
        engine.Actors.ActorOf(bare).Tell("fail");
        Assert.Contains("clumsy", (await Eventually.Done(engine.Escalated)).Reason, StringComparison.Ordinal);
    }

    private sealed class Clumsy : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is "fail") throw new InvalidOperationException("clumsy");
            Sender.Tell("well");
        }
    }
}
