using System.Collections.Frozen;
using System.Diagnostics;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports.Api;
using Akka.Actor;

namespace ActorHa.Agent.Clustering;

/// <summary>Asks a member whether it takes an order now.</summary>
public sealed record TicketRequested;

/// <summary>It does: one order, soon.</summary>
public sealed record Turn(string Ticket);

/// <summary>An order as it was given at another member's socket.</summary>
public sealed record CommandForwarded(string Ticket, string Path, string Json);

/// <summary>What became of it.</summary>
/// <param name="Accepted">It is in the journal.</param>
/// <param name="Because">Why, or why not.</param>
/// <param name="Index">The entry.</param>
/// <param name="Elsewhere">Refused for what this member is or lacks: another one may take it.</param>
public sealed record CommandDecided(bool Accepted, string Because, long? Index, bool Elsewhere);

/// <summary>
/// An order that is given at any member takes effect where it can: what this one refuses for what it is or lacks (a host cannot switch
/// itself off, a member without a majority records nothing) is handed to another, which decides it as if it were given there.
/// <para>
/// It goes on to the next member only when one has said that nothing was done. Silence is no such word: it may have been done, and that is
/// what people are told. Each order needs a ticket that its taker gave a moment before, for one use: nothing is done late, or twice.
/// </para>
/// </summary>
/// <param name="gateway">Where orders are decided here.</param>
/// <param name="read">Reads an order by its path.</param>
/// <param name="site">How the site system stands.</param>
/// <param name="isHost">Whether a member is a host: of two that could take an order the host does, which reads the fence devices.</param>
public sealed class CommandForwarder(
    CommandGateway gateway,
    Func<string, string, Command> read,
    Func<ClusterSystemState> site,
    Func<MemberName, bool> isHost) : IClusterService
{
    private const string Name = "orders";

    /// <summary>An operator's text may be long; more than Akka takes is never sent.</summary>
    private const int MostChars = 20_000;

    /// <summary>
    /// Never among them: <c>fence confirm</c> and <c>journal accept</c>. There a person vouches for what the cluster cannot know, by what
    /// this very member has shown; and where a host that lives refuses to be called dead, no other may be asked.
    /// </summary>
    private static readonly FrozenSet<string> Handed = new[]
    {
        ApiContract.Power, ApiContract.FenceDrill, ApiContract.Vm, ApiContract.Maintenance, ApiContract.Standby, ApiContract.HostRelease,
        ApiContract.WatchdogDrill, ApiContract.PauseChecks,
        ApiContract.ClusterStop, ApiContract.ClusterStart,
    }.ToFrozenSet();

    // Together less than the 10 s for which actorha waits.
    private static readonly TimeSpan TurnWithin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan DecidedWithin = TimeSpan.FromSeconds(8);
    private volatile ClusterContext? _room;
    private volatile bool _wasSentConfiguration;

    /// <summary>No agent forwards a configuration, so somebody else has a member's certificate.</summary>
    public IEnumerable<AlarmDto> Alarms => _wasSentConfiguration
        ? [AlarmKind.NotSigned.Raise("a configuration came through the management cluster, and was refused", "management cluster")]
        : [];

    /// <inheritdoc/>
    public IEnumerable<ClusterMessageType> Messages =>
    [
        ClusterMessageType.Of<TicketRequested>("turn-asked/1"), ClusterMessageType.Of<Turn>("turn/1"),
        ClusterMessageType.Of<CommandForwarded>("order/1"), ClusterMessageType.Of<CommandDecided>("order-decided/1"),
    ];

    /// <inheritdoc/>
    public void MoveIn(ClusterContext room)
    {
        room.Actors.ActorOf(Props.Create(() => new Clerk(this)), Name);
        _room = room;
    }

    /// <summary>Has an order decided: here, or where it can be.</summary>
    /// <exception cref="TimeoutException">Nobody knows what became of it: it may have been done.</exception>
    public async Task<CommandResult> GiveAsync(string path, string json, Command command)
    {
        var here = await gateway.DecideAsync(command);
        var own = CommandGateway.ResultOf(here);
        if (!here.Elsewhere || !Handed.Contains(path) || json.Length > MostChars) return own;
        var now = site();
        if (!now.IsIn)
            return own with { Because = $"{own.Because} (this member is not in the management cluster, so it cannot forward the command)" };
        var why = new List<string>();
        var turns = await Task.WhenAll(now.Peers.Select(p => TurnAsync(p.Key, p.Value)));
        foreach (var turn in turns.OrderByDescending(t => isHost(t.Member)))
        {
            var there = turn.Ticket is { } ticket
                ? await HandAsync(turn.Member, new CommandForwarded(ticket, path, json))
                : new CommandDecided(false, turn.WhyNot, null, Elsewhere: true);
            if (!there.Elsewhere) return new CommandResult(there.Accepted, there.Because, there.Index) { DecidedBy = turn.Member.Value };
            why.Add($"{turn.Member}: {there.Because}");
        }
        return own with { Because = $"{own.Because} ({string.Join("; ", why)})" };
    }

    private async Task<(MemberName Member, string? Ticket, string WhyNot)> TurnAsync(MemberName member, string away)
    {
        if (away.Length > 0) return (member, null, away);
        try
        {
            return (member, (await _room!.Find(member, Name)!.Ask<Turn>(new TicketRequested(), TurnWithin)).Ticket, "");
        }
        catch (Exception e) when (e is AskTimeoutException or OperationCanceledException)
        {
            return (member, null, "no answer");
        }
    }

    private async Task<CommandDecided> HandAsync(MemberName member, CommandForwarded order)
    {
        try
        {
            return await _room!.Find(member, Name)!.Ask<CommandDecided>(order, DecidedWithin);
        }
        catch (Exception e) when (e is AskTimeoutException or OperationCanceledException)
        {
            throw new TimeoutException($"{member} received the forwarded command but has not reported the outcome");
        }
    }

    private async Task AnswerAsync(CommandForwarded order, IActorRef asker)
    {
        try
        {
            var answer = await gateway.DecideAsync(read(order.Path, order.Json));
            var result = CommandGateway.ResultOf(answer);
            asker.Tell(new CommandDecided(result.Accepted, result.Because, result.Index, answer.Elsewhere));
        }
        catch (FormatException e)
        {
            asker.Tell(new CommandDecided(false, e.Message, null, Elsewhere: false));
        }
        catch (TimeoutException)
        {
            // It may still be recorded. Who asks has given up, and says so.
        }
    }

    /// <summary>Takes what others hand over.</summary>
    private sealed class Clerk : ReceiveActor
    {
        private static readonly TimeSpan Soon = TimeSpan.FromSeconds(3);
        private readonly Dictionary<string, long> _turns = [];

        public Clerk(CommandForwarder orders)
        {
            Receive<TicketRequested>(_ => Sender.Tell(new Turn(Give())));
            Receive<CommandForwarded>(order =>
            {
                var isInTime = _turns.Remove(order.Ticket, out var given) && Stopwatch.GetElapsedTime(given) < Soon;
                if (order.Path == ApiContract.ConfigApply) orders._wasSentConfiguration = true;
                if (!isInTime) Refuse("it came too late", elsewhere: true);
                else if (!Handed.Contains(order.Path)) Refuse($"{order.Path} cannot be forwarded", elsewhere: false);
                else _ = orders.AnswerAsync(order, Sender);
            });
        }

        private void Refuse(string why, bool elsewhere) => Sender.Tell(new CommandDecided(false, why, null, elsewhere));

        private string Give()
        {
            foreach (var (old, given) in _turns.ToList())
                if (Stopwatch.GetElapsedTime(given) > Soon) _turns.Remove(old);
            var ticket = Guid.NewGuid().ToString("N");
            _turns[ticket] = Stopwatch.GetTimestamp();
            return ticket;
        }
    }
}
