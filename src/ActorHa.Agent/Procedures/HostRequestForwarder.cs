using ActorHa.Agent.Api;
using ActorHa.Agent.Clustering;
using ActorHa.Core;
using Akka.Actor;

namespace ActorHa.Agent.Procedures;

/// <summary>A host's answer, or why it has refused or failed.</summary>
public sealed record HostReply<TAnswer>(TAnswer? Answer, string? Refusal) where TAnswer : class;

/// <summary>Carries one kind of request to the host that it names, through the management cluster.</summary>
/// <param name="name">The name of the actor, and the beginning of its messages' manifests.</param>
/// <param name="self">This member.</param>
/// <param name="timeout">How long another host may take.</param>
/// <param name="answerHere">Answers a request for this host. It refuses with a <see cref="BadCommandException"/>.</param>
internal sealed class HostRequestForwarder<TRequest, TAnswer>(
    string name, MemberName self, TimeSpan timeout, Func<TRequest, Task<TAnswer>> answerHere) : IClusterService
    where TRequest : class
    where TAnswer : class
{
    private volatile ClusterContext? _cluster;

    public IEnumerable<ClusterMessageType> Messages =>
        [ClusterMessageType.Of<TRequest>($"{name}-request/1"), ClusterMessageType.Of<HostReply<TAnswer>>($"{name}-reply/1")];

    public void StartActors(ClusterContext context)
    {
        context.Actors.ActorOf(Props.Create(() => new Responder(this)), name);
        _cluster = context;
    }

    /// <exception cref="BadCommandException">The host has refused or failed.</exception>
    /// <exception cref="TimeoutException">The host has not answered.</exception>
    public async Task<TAnswer> AskAsync(MemberName host, TRequest request)
    {
        var reply = host == self ? await ReplyAsync(request) : await ForwardAsync(host, request);
        return reply.Answer ?? throw new BadCommandException($"{host}: {reply.Refusal}");
    }

    private async Task<HostReply<TAnswer>> ForwardAsync(MemberName host, TRequest request)
    {
        var there = _cluster?.Find(host, name) ?? throw new TimeoutException($"the agent of {host} cannot be reached");
        try
        {
            return await there.Ask<HostReply<TAnswer>>(request, timeout);
        }
        catch (Exception e) when (e is AskTimeoutException or OperationCanceledException)
        {
            throw new TimeoutException($"the agent of {host} does not answer", e);
        }
    }

    private async Task<HostReply<TAnswer>> ReplyAsync(TRequest request)
    {
        try
        {
            return new(await answerHere(request), null);
        }
        catch (Exception e) when (e is BadCommandException or IOException or UnauthorizedAccessException or TimeoutException)
        {
            return new(null, e.Message);
        }
    }

    private sealed class Responder : ReceiveActor
    {
        public Responder(HostRequestForwarder<TRequest, TAnswer> requests) =>
            Receive<TRequest>(request => requests.ReplyAsync(request).PipeTo(Sender));
    }
}
