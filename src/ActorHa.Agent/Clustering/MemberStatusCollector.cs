using System.Diagnostics;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports.Api;
using Akka.Actor;

namespace ActorHa.Agent.Clustering;

/// <summary>Asks a member for its status report.</summary>
public sealed record StatusRequested;

/// <summary>Collects the status reports of all members, and says why any is missing.</summary>
/// <param name="self">This member.</param>
/// <param name="own">Builds this member's report.</param>
/// <param name="known">Returns the decision loop's state.</param>
/// <param name="site">Returns the management cluster's state.</param>
/// <param name="hasCertificate">A member without a certificate never joins, and raises no alarm for that.</param>
public sealed class MemberStatusCollector(
    MemberName self, LocalStatusProvider own, Func<DecisionSnapshot?> known, Func<ClusterSystemState> site,
    bool hasCertificate) : IClusterService
{
    private const string Name = "word";

    // This timeout lets <c>actorha status</c> answer within a second even if a member is dead.
    private static readonly TimeSpan TimeLimit = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan AlarmAfter = TimeSpan.FromSeconds(60);
    private volatile ClusterContext? _context;

    /// <inheritdoc/>
    public IEnumerable<ClusterMessageType> Messages =>
        [ClusterMessageType.Of<StatusRequested>("word-asked/1"), ClusterMessageType.Of<OwnWordDto>("word/1")];

    /// <inheritdoc/>
    public void StartActors(ClusterContext context)
    {
        context.Actors.ActorOf(Props.Create(() => new Responder(own)), Name);
        _context = context;
    }

    /// <summary>Asks all members of the configuration at once.</summary>
    public async Task<SiteDto> GatherAsync()
    {
        var now = site();
        var state = known()?.State ?? ClusterState.Empty;
        var members = state.Config.Hosts.Keys.Concat(state.Config.Witnesses).Concat(now.Peers.Keys).Append(self).Distinct().Order();
        var reports = await Task.WhenAll(members.Select(m => AskAsync(m, now, state)));
        return new SiteDto(now.IsIn, now.WhyNot, reports, [.. Alarms()]);
    }

    /// <summary>One alarm for each member that is running but has stayed outside the management cluster.</summary>
    public IEnumerable<AlarmDto> Alarms()
    {
        var now = site();
        if (known() is not { } snapshot || !hasCertificate) yield break;
        foreach (var (member, since) in now.Apart)
        {
            var time = Stopwatch.GetElapsedTime(since);
            // A silent member has other alarms.
            var isLiving = member == self || snapshot.View.Peer(member).IsHeard;
            if (time < AlarmAfter || !isLiving) continue;
            if (snapshot.View.HasJustReturned(member, AlarmAfter)) continue;
            var why = member == self ? now.WhyNot : now.Peers[member];
            yield return AlarmKind.NotInSite.Raise(
                $"{member} is running but has been outside the management cluster for {time.TotalSeconds:0} s: {why}", $"{member}");
        }
    }

    private async Task<MemberWordDto> AskAsync(MemberName member, ClusterSystemState now, ClusterState state)
    {
        if (member == self) return Reported(member, own.Report());
        var version = state.Agents.TryGetValue(member, out var run) ? $"{run.Version}" : "";
        MemberWordDto None(string why) => new(member.Value, version, why);
        var away = now.Peers.GetValueOrDefault(member, now.IsIn ? "it is not in this member's file" : "");
        if (away.Length > 0) return None(away);
        if (!now.IsIn) return None("this member is not in the management cluster");
        try
        {
            return Reported(member, await _context!.Find(member, Name)!.Ask<OwnWordDto>(new StatusRequested(), TimeLimit));
        }
        catch (Exception e) when (e is AskTimeoutException or OperationCanceledException)
        {
            return None($"no answer within {TimeLimit.TotalSeconds:0.0} s");
        }
    }

    private static MemberWordDto Reported(MemberName member, OwnWordDto report) => new(member.Value, report.Version, "", report);

    private sealed class Responder : ReceiveActor
    {
        public Responder(LocalStatusProvider own) => Receive<StatusRequested>(_ => Sender.Tell(own.Report()));
    }
}
