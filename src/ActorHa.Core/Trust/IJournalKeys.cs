namespace ActorHa.Core;

/// <summary>A member's keys for the journal's signatures. A key is named by its public half.</summary>
public interface IJournalKeys
{
    /// <summary>Whether this member's own files say that the hosts sign. It then acts on no journal that they have not signed.</summary>
    bool AreRequired { get; }

    /// <summary>The key with which this host begins or accepts a journal; null on a witness, and where the hosts do not sign.</summary>
    string? Own { get; }

    /// <summary>Whether this member's own files name that key as the hosts'.</summary>
    bool Trusts(string key);

    /// <summary>Whether this member has the private half.</summary>
    bool CanSign(string key);

    /// <summary>A signature, in hexadecimal.</summary>
    string Sign(string key, ReadOnlySpan<byte> content);

    /// <summary>Whether a signature is right. The answer is the same on every member, whatever files it has.</summary>
    bool Verifies(string key, ReadOnlySpan<byte> content, string signature);
}
