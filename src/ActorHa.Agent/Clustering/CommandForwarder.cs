using System.Collections.Frozen;
using System.Diagnostics;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports.Api;
using Akka.Actor;

namespace ActorHa.Agent.Clustering;

/// <summary>Asks a member for a ticket with which to forward a command.</summary>
public sealed record ForwardingTicketRequested;

/// <summary>Permits one forwarded command within the next few seconds.</summary>
public sealed record ForwardingTicket(string Ticket);

/// <summary>A command as it was received at another member's socket.</summary>
public sealed record CommandForwarded(string Ticket, string Path, string Json);

/// <summary>The outcome of a forwarded command.</summary>
/// <param name="Accepted">Whether the command was accepted.</param>
/// <param name="Because">Why, or why not.</param>
/// <param name="Index">The entry.</param>
/// <param name="Elsewhere">The refusal concerns only this member, so another one may accept the command.</param>
public sealed record CommandDecided(bool Accepted, string Because, long? Index, bool Elsewhere);

/// <summary>
/// Forwards a command that this member cannot carry out: a host cannot power itself off, and a member without quorum can record nothing.
/// The receiver decides the command as if it had been given there.
/// <para>
/// The next member is tried only after an explicit refusal. After a timeout, the operator is told that the outcome is unknown. Each
/// command needs a fresh single-use ticket from its receiver, so it is never executed late or twice.
/// </para>
/// </summary>
/// <param name="gateway">Decides commands on this member.</param>
/// <param name="read">Parses a command from its API path and JSON body.</param>
/// <param name="site">Returns the management cluster's state.</param>
/// <param name="isHost">Whether a member is a host. Hosts are tried first, because they read the fence devices.</param>
public sealed class CommandForwarder(
    CommandGateway gateway,
    Func<string, string, Command> read,
    Func<ClusterSystemState> site,
    Func<MemberName, bool> isHost) : IClusterService
{
    private const string Name = "orders";

    /// <summary>Longer commands are not forwarded, because they could exceed the size limit of Akka's messages.</summary>
    private const int MaxChars = 20_000;

    /// <summary>
    /// The commands that may be forwarded. Never add <c>fence confirm</c> or <c>journal accept</c>: with those an operator vouches for a
    /// fact, based on what this member has shown. If a running host refuses to be confirmed as off, no other member may be asked.
    /// </summary>
    private static readonly FrozenSet<string> ForwardablePaths = new[]
    {
        ApiContract.Power, ApiContract.FenceDrill, ApiContract.Vm, ApiContract.Maintenance, ApiContract.Standby, ApiContract.HostRelease,
        ApiContract.WatchdogDrill, ApiContract.PauseChecks,
        ApiContract.ClusterStop, ApiContract.ClusterStart,
    }.ToFrozenSet();

    // The two timeouts add up to less than the 10 s for which <c>actorha</c> waits.
    private static readonly TimeSpan TicketTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan DecisionTimeout = TimeSpan.FromSeconds(8);
    private volatile ClusterContext? _context;
    private volatile bool _wasSentConfiguration;

    /// <summary>No agent forwards a configuration, so somebody else has a member's certificate.</summary>
    public IEnumerable<AlarmDto> Alarms => _wasSentConfiguration
        ? [AlarmKind.NotSigned.Raise("a configuration came through the management cluster, and was refused", "management cluster")]
        : [];

    /// <inheritdoc/>
    public IEnumerable<ClusterMessageType> Messages =>
    [
        ClusterMessageType.Of<ForwardingTicketRequested>("turn-asked/1"), ClusterMessageType.Of<ForwardingTicket>("turn/1"),
        ClusterMessageType.Of<CommandForwarded>("order/1"), ClusterMessageType.Of<CommandDecided>("order-decided/1"),
    ];

    /// <inheritdoc/>
    public void StartActors(ClusterContext context)
    {
        context.Actors.ActorOf(Props.Create(() => new Responder(this)), Name);
        _context = context;
    }

    /// <summary>Has a command decided on this member, or else on one that can carry it out.</summary>
    /// <exception cref="TimeoutException">The outcome is unknown: the command may have been executed.</exception>
    public async Task<CommandResult> IssueAsync(string path, string json, Command command)
    {
        var here = await gateway.DecideAsync(command);
        var own = CommandGateway.ResultOf(here);
        if (!here.Elsewhere || !ForwardablePaths.Contains(path) || json.Length > MaxChars) return own;
        var now = site();
        if (!now.IsIn)
            return own with { Because = $"{own.Because} (this member is not in the management cluster, so it cannot forward the command)" };
        var why = new List<string>();
        var offers = await Task.WhenAll(now.Peers.Select(p => RequestTicketAsync(p.Key, p.Value)));
        foreach (var offer in offers.OrderByDescending(t => isHost(t.Member)))
        {
            var there = offer.Ticket is { } ticket
                ? await ForwardAsync(offer.Member, new CommandForwarded(ticket, path, json))
                : new CommandDecided(false, offer.WhyNot, null, Elsewhere: true);
            if (!there.Elsewhere) return new CommandResult(there.Accepted, there.Because, there.Index) { DecidedBy = offer.Member.Value };
            why.Add($"{offer.Member}: {there.Because}");
        }
        return own with { Because = $"{own.Because} ({string.Join("; ", why)})" };
    }

    private async Task<(MemberName Member, string? Ticket, string WhyNot)> RequestTicketAsync(MemberName member, string away)
    {
        if (away.Length > 0) return (member, null, away);
        try
        {
            return (member, (await _context!.Find(member, Name)!.Ask<ForwardingTicket>(new ForwardingTicketRequested(), TicketTimeout))
                .Ticket, "");
        }
        catch (Exception e) when (e is AskTimeoutException or OperationCanceledException)
        {
            return (member, null, "no answer");
        }
    }

    private async Task<CommandDecided> ForwardAsync(MemberName member, CommandForwarded forwarded)
    {
        try
        {
            return await _context!.Find(member, Name)!.Ask<CommandDecided>(forwarded, DecisionTimeout);
        }
        catch (Exception e) when (e is AskTimeoutException or OperationCanceledException)
        {
            throw new TimeoutException($"{member} received the forwarded command but has not reported the outcome");
        }
    }

    private async Task AnswerAsync(CommandForwarded forwarded, IActorRef asker)
    {
        try
        {
            var answer = await gateway.DecideAsync(read(forwarded.Path, forwarded.Json));
            var result = CommandGateway.ResultOf(answer);
            asker.Tell(new CommandDecided(result.Accepted, result.Because, result.Index, answer.Elsewhere));
        }
        catch (FormatException e)
        {
            asker.Tell(new CommandDecided(false, e.Message, null, Elsewhere: false));
        }
        catch (TimeoutException)
        {
            // The command may still be recorded. Its sender has timed out too, and reports that.
        }
    }

    /// <summary>Issues tickets, and receives forwarded commands.</summary>
    private sealed class Responder : ReceiveActor
    {
        private static readonly TimeSpan TicketLifetime = TimeSpan.FromSeconds(3);
        private readonly Dictionary<string, long> _tickets = [];

        public Responder(CommandForwarder forwarder)
        {
            Receive<ForwardingTicketRequested>(_ => Sender.Tell(new ForwardingTicket(IssueTicket())));
            Receive<CommandForwarded>(forwarded =>
            {
                var isInTime = _tickets.Remove(forwarded.Ticket, out var given) && Stopwatch.GetElapsedTime(given) < TicketLifetime;
                if (forwarded.Path == ApiContract.ConfigApply) forwarder._wasSentConfiguration = true;
                if (!isInTime) Refuse("it came too late", elsewhere: true);
                else if (!ForwardablePaths.Contains(forwarded.Path)) Refuse($"{forwarded.Path} cannot be forwarded", elsewhere: false);
                else _ = forwarder.AnswerAsync(forwarded, Sender);
            });
        }

        private void Refuse(string why, bool elsewhere) => Sender.Tell(new CommandDecided(false, why, null, elsewhere));

        private string IssueTicket()
        {
            foreach (var (old, given) in _tickets.ToList())
                if (Stopwatch.GetElapsedTime(given) > TicketLifetime) _tickets.Remove(old);
            var ticket = Guid.NewGuid().ToString("N");
            _tickets[ticket] = Stopwatch.GetTimestamp();
            return ticket;
        }
    }
}
