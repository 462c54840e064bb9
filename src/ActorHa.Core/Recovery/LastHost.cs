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

    /// <summary>The witnesses that could still send a power-off command to the last host, unless they are off too.</summary>
    public static IReadOnlyList<MemberName> FencingWitnesses(ClusterState s, MemberName self) =>
        s.Config.Hosts[self].Fencing.IsEmpty ? [] : [.. s.Config.Witnesses.Where(s.Config.MayFence)];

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
        return Signatures.WhyNot(s, v, Events(s, v, ""));
    }

    /// <summary>The first entry of the recovered journal.</summary>
    /// <param name="s">The state of this host's copy.</param>
    /// <param name="head">The head of that copy.</param>
    /// <param name="seen">The highest head that this host has ever seen or heard of.</param>
    /// <param name="v">This host's name, boot, keys and wall clock.</param>
    /// <param name="person">The operator.</param>
    /// <param name="areWitnessesOff">The operator has also confirmed the <see cref="FencingWitnesses"/> as off.</param>
    public static RecoveryEntry Recover(
        ClusterState s, JournalHead head, JournalHead? seen, View v, string person, bool areWitnessesOff = false)
    {
        var generation = Generations.AfterRecovery(Math.Max(head.Lineage, seen?.Lineage ?? 0));
        var index = head.Index + 1;
        var events = WithoutWaits(s, v, Events(s, v, person), areWitnessesOff);
        var after = s.Evolve(events, index);
        var because = $"{person} recovers the cluster on {v.Self} alone, "
            + $"and confirms that {string.Join(" and ", OtherHosts(s, v.Self))} is disconnected from power";
        if (areWitnessesOff && FencingWitnesses(s, v.Self) is [_, ..] witnesses)
            because += $", and that {string.Join(" and ", witnesses)} is off";
        var entry = new JournalEntry(
            generation, index, $"{v.Self}/recovery/{generation}", v.Self, v.Wall,
            "cluster recover", because, [], head.Hash, JournalCodec.Hash(after), [.. events]);
        var bytes = Signatures.Sign(s, entry, v.Keys).Bytes;
        return new(new JournalHead(generation, index, JournalCodec.Hash(bytes)), bytes, after);
    }

    /// <summary>
    /// Rule 19 does not wait when every member that could send a power-off command is confirmed off. A command that is still on its way
    /// could cut this host's power, but never makes a second writer.
    /// </summary>
    private static Event[] WithoutWaits(ClusterState s, View v, Event[] events, bool areWitnessesOff)
    {
        var recovered = (ClusterRecovered)events[^1] with { Boot = v.Boot };
        var areSendersOff = areWitnessesOff || FencingWitnesses(s, v.Self).Count == 0;
        var expired = areSendersOff ? s.Config.Hosts.Keys.Select(host => new PowerOffsExpired(host)) : [];
        return [.. events[..^1], .. expired, recovered];
    }

    private static Event[] Events(ClusterState s, View v, string person) =>
        [new JournalRestored(person), .. Signatures.Beginning(s, v), new ClusterRecovered(v.Self, person)];
}

/// <summary>The entry with which a recovered journal begins.</summary>
/// <param name="Head">Its position and hash.</param>
/// <param name="Bytes">Its stored form.</param>
/// <param name="State">The state after it, which is stored as a checkpoint.</param>
public sealed record RecoveryEntry(JournalHead Head, ReadOnlyMemory<byte> Bytes, ClusterState State);
