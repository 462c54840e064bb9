namespace ActorHa.Core;

/// <summary>
/// Decides <c>actorha cluster recover</c>, and a member's departure without a majority. No agent runs meanwhile, so the command line
/// collects the evidence and stores the entry.
/// </summary>
public static class LastHost
{
    /// <summary>What a host without a majority tells its operator.</summary>
    public const string Advice = "If the other members are lost for good, run actorha cluster recover on this host.";

    /// <summary>The hosts that an operator must confirm as disconnected from power.</summary>
    public static IReadOnlyList<MemberName> OtherHosts(ClusterState s, MemberName self) =>
        [.. s.Config.Hosts.Keys.Where(host => host != self)];

    /// <summary>Rule 27: why the other members cannot count as lost; null if nothing contradicts that.</summary>
    /// <param name="heard">The members whose agent or etcd has answered.</param>
    /// <param name="poweredOn">The hosts that their fence device reports as on.</param>
    public static string? WhyNotAlone(IReadOnlyCollection<MemberName> heard, IReadOnlyCollection<MemberName> poweredOn)
    {
        if (heard.Count > 0)
            return $"{string.Join(" and ", heard)} can still be heard: restore the majority with it, or switch it off first";
        if (poweredOn.Count > 0)
            return $"the fence device reports that {string.Join(" and ", poweredOn)} is on: switch it off there, and disconnect it";
        return null;
    }

    /// <summary>Why this member cannot recover the cluster from this copy of the journal; null if it can.</summary>
    public static string? WhyNot(ClusterState s, View v)
    {
        if (!s.Config.Hosts.ContainsKey(v.Self)) return $"{v.Self} is not a host of the cluster, so it cannot run the guests";

        // An older member would not stop when it returns.
        var events = Events(s, v, "");
        if (Readers.WhyNot(s, events.SelectMany(SchemaAdditions.In), s.Agents.ContainsKey) is not null)
            return "not all members have had version 0.5.0: "
                + $"run actorha member remove {v.Self} --force --others-are-off, and start the guests with their hypervisor";
        return Signatures.WhyNot(s, v, events);
    }

    /// <summary>The first entry of the recovered journal.</summary>
    /// <param name="s">The state of this host's copy.</param>
    /// <param name="head">The head of that copy.</param>
    /// <param name="seen">The highest head that this host has ever seen or heard of.</param>
    /// <param name="v">This host's name, keys and wall clock.</param>
    /// <param name="person">The operator.</param>
    public static RecoveryEntry Recover(ClusterState s, JournalHead head, JournalHead? seen, View v, string person)
    {
        var generation = Generations.AfterRecovery(Math.Max(head.Lineage, seen?.Lineage ?? 0));
        var index = head.Index + 1;
        var events = Events(s, v, person);
        var after = s.Evolve(events, index);
        var because = $"{person} recovers the cluster on {v.Self} alone, "
            + $"and confirms that {string.Join(" and ", OtherHosts(s, v.Self))} is disconnected from power";
        var entry = new JournalEntry(
            generation, index, $"{v.Self}/recovery/{generation}", v.Self, v.Wall,
            "cluster recover", because, [], head.Hash, JournalCodec.Hash(after), [.. events]);
        var bytes = Signatures.Sign(s, entry, v.Keys).Bytes;
        return new(new JournalHead(generation, index, JournalCodec.Hash(bytes)), bytes, after);
    }

    private static Event[] Events(ClusterState s, View v, string person) =>
        [new JournalRestored(person), .. Signatures.Beginning(s, v), new ClusterRecovered(v.Self, person)];
}

/// <summary>The entry with which a recovered journal begins.</summary>
/// <param name="Head">Its position and hash.</param>
/// <param name="Bytes">Its stored form.</param>
/// <param name="State">The state after it, which is stored as a checkpoint.</param>
public sealed record RecoveryEntry(JournalHead Head, ReadOnlyMemory<byte> Bytes, ClusterState State);
