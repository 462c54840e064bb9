using ActorHa.Agent.Actors;
using Akka.Actor;

namespace ActorHa.Agent.Tests.Actors;

/// <summary>The messages of the sample actor.</summary>
internal abstract record Do
{
    public sealed record Fail(string Why) : Do;

    public sealed record WaitFor(Task Gate) : Do;

    public sealed record Remind(TimeSpan After, Do What, bool Cancel = false) : Do;

    public sealed record CancelReminders : Do;

    public sealed record Say(string Text) : Do;

    public sealed record SayWaited : Do;

    public sealed record Perform(Task<string> Effect) : Do;
}

/// <summary>An actor that executes the tests' messages, and reports to a probe.</summary>
internal sealed class Sample(IActorRef audience) : StateMachineActor<Do>
{
    private readonly List<ICancelable> _reminders = [];

    protected override void OnMessage(Do message)
    {
        switch (message)
        {
            case Do.Fail(var why): throw new InvalidDataException(why);
            case Do.WaitFor(var gate):
                audience.Tell("waits");
                gate.Wait();
                break;
            case Do.Remind(var after, var what, var cancel):
                var timer = After(after, what);
                _reminders.Add(timer);
                if (cancel) timer.Cancel();
                break;
            case Do.CancelReminders:
                foreach (var reminder in _reminders) reminder.Cancel();
                break;
            case Do.Say(var text): audience.Tell(text); break;
            case Do.SayWaited: audience.Tell($"waited {Waited.TotalSeconds:0.#} s"); break;
            case Do.Perform(var effect): Pipe(async _ => new Do.Say(await effect), why => new Do.Say($"refused: {why}")); break;
        }
    }
}
