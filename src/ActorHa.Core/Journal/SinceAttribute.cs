namespace ActorHa.Core;

/// <summary>
/// Names the first version that can read an event, a stored field, an enum value or, with <see cref="Word"/>, a string value of a field.
/// A marked field is not written while it has its default, and what the previous release cannot read waits for the
/// upgrade (<see cref="Readers"/>). Anything unmarked dates from 0.1.0. Old marks stay: they enter the hashes of stored journals.
/// </summary>
/// <param name="version">As in Directory.Build.props: <c>0.2.0</c>.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Property | AttributeTargets.Field, AllowMultiple = true, Inherited = false)]
public sealed class SinceAttribute(string version) : Attribute
{
    /// <summary>The version.</summary>
    public Version Version { get; } = Version.Parse(version);

    /// <summary>
    /// Marks this value of the field as new (<c>driver = libvirt</c>), rather than the field. For a dictionary of options it names the
    /// option, which the configuration reader must omit while it has its default.
    /// </summary>
    public string? Word { get; init; }
}
