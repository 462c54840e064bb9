using System.Diagnostics;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports.Api;
using Akka.Actor;

namespace ActorHa.Agent.Clustering;

/// <summary>Asks a member for its own word.</summary>
public sealed record StatusRequested;

/// <summary>One view of the whole site from any member: each is asked for its own word, and who is silent is named.</summary>
/// <param name="self">This member.</param>
/// <param name="own">Its word.</param>
/// <param name="known">What the mind knows.</param>
/// <param name="site">How the site system stands.</param>
/// <param name="hasCertificate">Without one it is in no cluster, and that is no fault.</param>
public sealed class MemberStatusCollector(
    MemberName self, LocalStatusProvider own, Func<Snapshot?> known, Func<ClusterSystemState> site, bool hasCertificate) : IClusterService
{
    private const string Name = "word";

    // With the time that the command itself takes, an answer within a second whoever is dead.
    private static readonly TimeSpan TimeLimit = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(60);
    private static readonly Version First = new(0, 2, 0);
    private volatile ClusterContext? _room;

    /// <inheritdoc/>
    public IEnumerable<ClusterMessageType> Messages =>
        [ClusterMessageType.Of<StatusRequested>("word-asked/1"), ClusterMessageType.Of<OwnWordDto>("word/1")];

    /// <inheritdoc/>
    public void MoveIn(ClusterContext room)
    {
        room.Actors.ActorOf(Props.Create(() => new Speaker(own)), Name);
        _room = room;
    }

    /// <summary>Asks all members of the configuration at once.</summary>
    public async Task<SiteDto> GatherAsync()
    {
        var now = site();
        var state = known()?.State ?? ClusterState.Empty;
        var members = state.Config.Hosts.Keys.Concat(state.Config.Witnesses).Concat(now.Peers.Keys).Append(self).Distinct().Order();
        var words = await Task.WhenAll(members.Select(m => AskAsync(m, now, state)));
        return new SiteDto(now.IsIn, now.WhyNot, words, [.. Alarms()]);
    }

    /// <summary>Members that live, and yet are not together: what people want to know of them, or from there, does not arrive.</summary>
    public IEnumerable<AlarmDto> Alarms()
    {
        var now = site();
        if (known() is not { } engine || !hasCertificate) yield break;
        foreach (var (member, since) in now.Apart)
        {
            var time = Stopwatch.GetElapsedTime(since);
            // Of who is not heard other alarms tell; who is being upgraded comes by itself.
            var isLiving = member == self || engine.View.Peer(member).IsHeard;
            if (time < Long || !isLiving || IsOld(engine.State, member)) continue;
            if (engine.View.HasJustReturned(member, Long)) continue;
            var why = member == self ? now.WhyNot : now.Peers[member];
            yield return AlarmKind.NotInSite.Raise(
                $"{member} is running but has been outside the management cluster for {time.TotalSeconds:0} s: {why}", $"{member}");
        }
    }

    private static bool IsOld(ClusterState state, MemberName member) =>
        state.Agents.TryGetValue(member, out var run) && run.Version < First;

    private async Task<MemberWordDto> AskAsync(MemberName member, ClusterSystemState now, ClusterState state)
    {
        if (member == self) return Said(member, own.Say());
        var version = state.Agents.TryGetValue(member, out var run) ? $"{run.Version}" : "";
        MemberWordDto None(string why) => new(member.Value, version, why);
        if (IsOld(state, member)) return None($"version {version} does not send status reports");
        var away = now.Peers.GetValueOrDefault(member, now.IsIn ? "it is not in this member's file" : "");
        if (away.Length > 0) return None(away);
        if (!now.IsIn) return None("this member is not in the management cluster");
        try
        {
            return Said(member, await _room!.Find(member, Name)!.Ask<OwnWordDto>(new StatusRequested(), TimeLimit));
        }
        catch (Exception e) when (e is AskTimeoutException or OperationCanceledException)
        {
            return None($"no answer within {TimeLimit.TotalSeconds:0.0} s");
        }
    }

    private static MemberWordDto Said(MemberName member, OwnWordDto word) => new(member.Value, word.Version, "", word);

    private sealed class Speaker : ReceiveActor
    {
        public Speaker(LocalStatusProvider own) => Receive<StatusRequested>(_ => Sender.Tell(own.Say()));
    }
}
