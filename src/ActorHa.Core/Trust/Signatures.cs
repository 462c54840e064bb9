using System.Text;

namespace ActorHa.Core;

/// <summary>
/// Hosts sign their entries, and an entry without their signature counts only if a witness may write it. Every member comes to the
/// same verdict, so the cluster carries on behind a forged entry.
/// </summary>
public static class Signatures
{
    /// <summary>The entry as it counts: unchanged, or with <see cref="EntryRejected"/> in place of its events.</summary>
    /// <param name="s">The state before it.</param>
    /// <param name="entry">What <paramref name="stored"/> holds.</param>
    /// <param name="stored">Its bytes in the journal.</param>
    /// <param name="keys">Checks the signature.</param>
    public static JournalEntry Checked(ClusterState s, JournalEntry entry, ReadOnlySpan<byte> stored, IJournalKeys? keys)
    {
        if (KeyFor(s, entry.Events) is not { } key) return entry;
        var counts = entry.Signature is null ? WitnessRights.Allow(s, entry.Who, entry.Events) : IsSigned(entry, stored, key, keys);
        if (counts) return entry;
        return entry with
        {
            Command = "rejected",
            Because = "no host has signed this entry, so it has no effect",
            Evidence = [],
            Events = [new EntryRejected()],
            StateAfter = JournalCodec.Hash(s.Evolve([new EntryRejected()], entry.Index)),
            Signature = null,
        };
    }

    /// <summary>The key that signs an entry with these events; null = none. A new or restored journal names its own.</summary>
    internal static string? KeyFor(ClusterState s, IReadOnlyList<Event> events)
    {
        var mayName = s.Trust?.Key is null || events.Any(e => e is JournalRestored);
        return (mayName ? events.OfType<SigningBegan>().LastOrDefault()?.Key : null) ?? s.Trust?.Key;
    }

    /// <summary>What makes a journal a signed one, if this host's files say that it should be and it has no key for it.</summary>
    internal static Event[] Beginning(ClusterState s, View v) =>
        v.Keys is { Own: { } own } keys && !(s.Trust?.Key is { } key && keys.CanSign(key)) ? [new SigningBegan(own)] : [];

    /// <summary>Why the others would reject these events of this member; null if they would not.</summary>
    internal static string? WhyNot(ClusterState s, View v, IReadOnlyList<Event> events)
    {
        if (KeyFor(s, events) is { } key ? v.Keys?.CanSign(key) == true : v.Keys?.AreRequired != true) return null;
        if (v.IsHost) return $"{v.Self} lacks the CA's key that signs the journal, so it can record nothing";
        if (WitnessRights.Allow(s, v.Self, events)) return null;
        var hosts = s.Config.Hosts.IsEmpty ? "a host" : string.Join(" or ", s.Config.Hosts.Keys);
        return $"a witness may not record this: run the command on {hosts}";
    }

    /// <summary>The entry and its stored form, with a signature if this member has the key. That covers all bytes before it.</summary>
    public static (JournalEntry Entry, byte[] Bytes) Sign(ClusterState s, JournalEntry entry, IJournalKeys? keys)
    {
        var bytes = JournalCodec.Encode(entry);
        if (KeyFor(s, entry.Events) is not { } key || keys?.CanSign(key) != true) return (entry, bytes);
        var content = bytes.AsSpan(..^1);
        var signature = keys.Sign(key, content);
        return (entry with { Signature = signature }, [.. content, .. Ending(signature)]);
    }

    internal static bool IsSigned(JournalEntry entry, ReadOnlySpan<byte> stored, string key, IJournalKeys? keys)
    {
        if (entry.Signature is not { } signature || keys is null) return false;
        var ending = Ending(signature);
        return stored.EndsWith(ending) && keys.Verifies(key, stored[..^ending.Length], signature);
    }

    private static byte[] Ending(string signature) => Encoding.UTF8.GetBytes($",\"signature\":\"{signature}\"}}");
}
