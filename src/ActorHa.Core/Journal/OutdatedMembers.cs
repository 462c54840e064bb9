namespace ActorHa.Core;

/// <summary>
/// No rule is written for a member older than <see cref="Readers.Previous"/>. While one runs, an agent records only its own start and
/// stop, which every version reads. So an upgrade that skips a release makes no member read-only, and can still be undone.
/// </summary>
internal static class OutdatedMembers
{
    /// <summary>Why this agent decides nothing beside such a member; null if none may be running.</summary>
    public static Refusal? WhyNotDecide(ClusterState s, View v)
    {
        var grace = s.Config.Timers.AgentGrace;
        foreach (var member in Readers.MembersBefore(s, Readers.Previous))
        {
            if (member == v.Self) continue;
            var (version, peer) = (s.Agents[member].Version, v.Peer(member));
            if (version == v.Run.Version) continue;
            // It is read-only already and says so itself, so it takes part in no decision.
            if (version < s.Needs) continue;
            // A member that is stopped or lost holds nothing back.
            if (v.Now - v.HeardOf(peer) > grace) continue;

            // An upgraded agent is heard a moment before its start is recorded.
            var isNew = v.Now - v.Started < grace || v.HasJustReturned(member, grace);
            if (isNew || !peer.IsHeard) return new(v.Self.Value, $"{v.Self} waits to learn whether {member} still runs version {version}");
            return new(
                v.Self.Value,
                $"{member} runs version {version}, which is too old for version {v.Run.Version}, so {v.Self} decides nothing: "
                + "stop the agents of all members, upgrade each, and start them again (the guests keep running)",
                AlarmKind.ReadOnly);
        }
        return null;
    }
}
