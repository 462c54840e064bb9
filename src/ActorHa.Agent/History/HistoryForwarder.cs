using System.Text.Json;
using ActorHa.Agent.Clustering;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports.Api;
using Akka.Actor;

namespace ActorHa.Agent.History;

/// <summary>Asks a host for a part of its answer to a query.</summary>
/// <param name="Id">The same for all parts of one answer.</param>
/// <param name="Query">The query.</param>
/// <param name="Offset">The number of bytes received so far.</param>
public sealed record HistoryRequested(string Id, HistoryQuery Query, int Offset);

/// <summary>A part of a <see cref="HistoryDto"/> as JSON. A whole one can exceed the size limit of Akka's messages.</summary>
/// <param name="Bytes">Empty if the host has discarded the answer.</param>
/// <param name="IsLast">The answer is complete.</param>
public sealed record HistoryPart(byte[] Bytes, bool IsLast);

/// <summary>Lets a member without a history database ask a host for the entries that it does not have in memory.</summary>
/// <param name="answerHere">Answers from this member's memory and database.</param>
/// <param name="known">Returns the decision loop's state.</param>
public sealed class HistoryForwarder(Func<HistoryQuery, HistoryDto> answerHere, Func<DecisionSnapshot?> known) : IClusterService
{
    private const string Name = "history";
    private const int PartBytes = 64 << 10;
    private const int MaxBytes = 8 << 20;

    // With two hosts, less than the 10 s for which actorha waits.
    private static readonly TimeSpan HostTimeout = TimeSpan.FromSeconds(4);
    private volatile ClusterContext? _cluster;

    /// <summary>False: this member asks a host.</summary>
    public bool HasDatabase { get; init; } = true;

    /// <inheritdoc/>
    public IEnumerable<ClusterMessageType> Messages =>
        [ClusterMessageType.Of<HistoryRequested>("history-requested/1"), ClusterMessageType.Of<HistoryPart>("history-part/1")];

    /// <inheritdoc/>
    public void StartActors(ClusterContext context)
    {
        context.Actors.ActorOf(Props.Create(() => new Responder(answerHere)), Name);
        _cluster = context;
    }

    /// <summary>This member's own answer, or a host's if that is incomplete for lack of a database.</summary>
    public async Task<HistoryDto> AnswerAsync(HistoryQuery query)
    {
        var own = answerHere(query);
        if (HasDatabase || own.Missing is null) return own;
        foreach (var host in Hosts())
        {
            if (await AskAsync(host, query) is { } answer) return answer;
        }
        return own with
        {
            Missing = "older entries are missing: this member keeps no history database, and no host answered; run the command on a host",
        };
    }

    /// <summary>The other hosts; those whose heartbeats arrive come first.</summary>
    private IEnumerable<MemberName> Hosts() => known() is not { } now ? [] : now.State.Config.Hosts.Keys
        .Where(host => host != now.View.Self)
        .OrderByDescending(host => now.View.Peer(host).IsHeard);

    private async Task<HistoryDto?> AskAsync(MemberName host, HistoryQuery query)
    {
        if (_cluster?.Find(host, Name) is not { } responder) return null;
        using var timeout = new CancellationTokenSource(HostTimeout);
        using var answer = new MemoryStream();
        var id = Guid.NewGuid().ToString("N");
        try
        {
            while (answer.Length < MaxBytes)
            {
                var part = await responder.Ask<HistoryPart>(new HistoryRequested(id, query, (int)answer.Length), timeout.Token);
                if (part.Bytes.Length == 0) return null;
                answer.Write(part.Bytes);
                if (part.IsLast) return JsonSerializer.Deserialize<HistoryDto>(answer.ToArray(), ApiContract.Json);
            }
            return null;
        }
        catch (Exception e) when (e is AskTimeoutException or OperationCanceledException or JsonException)
        {
            return null;
        }
    }

    private sealed class Responder : ReceiveActor
    {
        private const int MaxUnfinished = 4;
        private readonly OrderedDictionary<string, byte[]> _unfinished = [];

        public Responder(Func<HistoryQuery, HistoryDto> answer) => Receive<HistoryRequested>(request =>
        {
            if (request.Offset == 0) _unfinished[request.Id] = JsonSerializer.SerializeToUtf8Bytes(answer(request.Query), ApiContract.Json);
            if (_unfinished.Count > MaxUnfinished) _unfinished.RemoveAt(0);
            Sender.Tell(PartFor(request));
        });

        private HistoryPart PartFor(HistoryRequested request)
        {
            if (!_unfinished.TryGetValue(request.Id, out var all)) return new([], IsLast: true);
            var end = Math.Min(all.Length, request.Offset + PartBytes);
            if (end == all.Length) _unfinished.Remove(request.Id);
            return new(all[request.Offset..end], IsLast: end == all.Length);
        }
    }
}
