using System.Security.Cryptography;
using System.Text;

namespace ActorHa.Configuration;

/// <summary>A password or key. It does not show itself: not in logs, not in messages, not in a debugger's one line.</summary>
[System.Diagnostics.DebuggerDisplay("***")]
public sealed class Secret : IEquatable<Secret>
{
    private readonly byte[] _bytes;

    /// <summary>Wraps bytes; they are copied.</summary>
    public Secret(ReadOnlySpan<byte> bytes) => _bytes = bytes.ToArray();

    /// <summary>Wraps the UTF-8 of a text.</summary>
    public Secret(string text) => _bytes = Encoding.UTF8.GetBytes(text);

    /// <summary>The bytes, for the one place that needs them.</summary>
    public ReadOnlySpan<byte> Reveal() => _bytes;

    /// <summary>The bytes as a text, for the one place that needs it.</summary>
    public string RevealText() => Encoding.UTF8.GetString(_bytes);

    /// <summary>In time that does not depend on the content.</summary>
    public bool Equals(Secret? other) => other is not null && CryptographicOperations.FixedTimeEquals(_bytes, other._bytes);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as Secret);

    /// <inheritdoc/>
    public override int GetHashCode() => _bytes.Length;

    /// <summary>Three stars, always.</summary>
    public override string ToString() => "***";
}
