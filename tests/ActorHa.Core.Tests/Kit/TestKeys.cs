namespace ActorHa.Core.Tests;

/// <summary>The keys of a member whose files name one key. A signature is that key with a hash.</summary>
internal sealed record TestKeys(string Key, bool IsHost = true) : IJournalKeys
{
    public bool AreRequired => true;

    public string? Own => IsHost ? Key : null;

    public bool Trusts(string key) => key == Key;

    public bool CanSign(string key) => key == Own;

    public string Sign(string key, ReadOnlySpan<byte> content) => key + JournalCodec.Hash(content);

    public bool Verifies(string key, ReadOnlySpan<byte> content, string signature) => signature == Sign(key, content);
}
