using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.Ports;

/// <summary>
/// The register in which members agree on the newest generation ("line") of the management cluster. It is stored beside the journal, and no
/// safety decision depends on it.
/// </summary>
public interface ISiteRegister
{
    /// <summary>Reads the register; null if the store did not answer.</summary>
    Task<SiteRegister?> ReadAsync(TimeSpan patience, CancellationToken cancel);

    /// <summary>Begins a new generation with its founder as a member, if <paramref name="after"/> is still the newest.</summary>
    /// <param name="after">The newest line as it was read; 0 = there was none.</param>
    /// <param name="line">The line to begin.</param>
    /// <param name="founder">Who begins it.</param>
    /// <param name="patience">How long to try.</param>
    /// <param name="cancel">Cancels the call.</param>
    /// <returns>False if another member was first, or if the outcome is unknown.</returns>
    Task<bool> BeginAsync(long after, long line, MemberName founder, TimeSpan patience, CancellationToken cancel);

    /// <summary>Records which generation a member is in. False if the store did not answer.</summary>
    Task<bool> SayAsync(MemberName member, SiteClaim claim, TimeSpan patience, CancellationToken cancel);
}

/// <summary>What the register holds.</summary>
/// <param name="Line">The newest line; 0 = none was begun.</param>
/// <param name="Claims">Each member's last claim. The claims of dead members remain.</param>
/// <param name="Pulses">Of each member a number that rises while its agent lives and a majority takes its writes.</param>
public sealed record SiteRegister(
    long Line, ImmutableSortedDictionary<MemberName, SiteClaim> Claims, ImmutableSortedDictionary<MemberName, long> Pulses);

/// <summary>A member's claim to be in a generation of the management cluster.</summary>
/// <param name="Line">The line that it is in; 0 = none.</param>
/// <param name="Company">How many members it sees there, itself included.</param>
public sealed record SiteClaim(long Line, int Company)
{
    /// <summary>In no line.</summary>
    public static readonly SiteClaim None = new(0, 0);
}
