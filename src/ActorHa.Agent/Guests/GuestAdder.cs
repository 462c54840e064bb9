using ActorHa.Agent.Clustering;
using ActorHa.Core;
using Akka.Actor;

namespace ActorHa.Agent.Guests;

/// <summary>Asks a host to protect one of its own guests.</summary>
public sealed record GuestAddRequested(string Id, string Operator);

/// <summary>Says why the guest was not added; null = it was.</summary>
public sealed record GuestAddAnswered(string? WhyNot);

/// <summary>Lets any member's dashboard protect a guest. Its host reads the definition itself, so a witness supplies only its ID.</summary>
/// <param name="self">This member.</param>
/// <param name="addHere">Adds a guest of this host; returns why that failed, or null.</param>
public sealed class GuestAdder(MemberName self, Func<GuestAddRequested, Task<string?>> addHere) : IClusterService
{
    private const string Name = "guest-add";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(45);
    private volatile ClusterContext? _cluster;
    private int _isAdding;

    /// <inheritdoc/>
    public IEnumerable<ClusterMessageType> Messages =>
        [ClusterMessageType.Of<GuestAddRequested>("guest-add-requested/1"), ClusterMessageType.Of<GuestAddAnswered>("guest-add/1")];

    /// <inheritdoc/>
    public void StartActors(ClusterContext context)
    {
        context.Actors.ActorOf(Props.Create(() => new Responder(this)), Name);
        _cluster = context;
    }

    /// <summary>Why the guest was not added; null = it was.</summary>
    /// <exception cref="TimeoutException">The outcome is not known.</exception>
    public async Task<string?> AskAsync(MemberName host, GuestAddRequested request)
    {
        if (host == self) return (await AnswerAsync(request).WaitAsync(Timeout)).WhyNot;
        if (_cluster?.Find(host, Name) is not { } there) return $"the agent of {host} cannot be asked";
        try
        {
            return (await there.Ask<GuestAddAnswered>(request, Timeout)).WhyNot;
        }
        catch (Exception e) when (e is AskTimeoutException or OperationCanceledException)
        {
            throw new TimeoutException($"{host} has not reported the outcome", e);
        }
    }

    /// <summary>Adds one guest at a time, because an import uses the agent's small heap.</summary>
    private async Task<GuestAddAnswered> AnswerAsync(GuestAddRequested request)
    {
        if (Interlocked.Exchange(ref _isAdding, 1) == 1) return new($"{self} is adding another guest: try again in a moment");
        try
        {
            return new(await addHere(request));
        }
        finally
        {
            Volatile.Write(ref _isAdding, 0);
        }
    }

    private sealed class Responder : ReceiveActor
    {
        public Responder(GuestAdder adder) => Receive<GuestAddRequested>(request => adder.AnswerAsync(request).PipeTo(Sender));
    }
}
