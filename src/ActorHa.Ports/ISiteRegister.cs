using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.Ports;

/// <summary>
/// The register in which members agree on the newest generation ("line") of their Akka.NET management cluster ("site").
/// The register is stored beside the journal, and no safety decision depends on it.
/// </summary>
public interface ISiteRegister
{
    /// <summary>Reads the register; null if the store did not answer.</summary>
    Task<SiteRegister?> ReadAsync(TimeSpan patience, CancellationToken cancel);

    /// <summary>Begins a new generation with its founder as a member, if <paramref name="after"/> is still the newest.</summary>
    /// <param name="after">The newest generation as it was read; 0 = there was none.</param>
    /// <param name="line">The generation to begin.</param>
    /// <param name="founder">The member that begins the generation.</param>
    /// <param name="patience">The timeout.</param>
    /// <param name="cancel">Cancels the call.</param>
    /// <returns>False if another member was first, or if the outcome is unknown.</returns>
    Task<bool> BeginAsync(long after, long line, MemberName founder, TimeSpan patience, CancellationToken cancel);

    /// <summary>Records which generation a member is in. False if the store did not answer.</summary>
    Task<bool> SayAsync(MemberName member, SiteClaim claim, TimeSpan patience, CancellationToken cancel);
}

/// <summary>A snapshot of the register of management cluster generations.</summary>
/// <param name="Line">The newest generation; 0 = none was begun.</param>
/// <param name="Claims">Each member's last claim. The claims of dead members remain.</param>
/// <param name="Pulses">A counter for each member, which rises while its agent runs and a majority accepts its quorum probes.</param>
public sealed record SiteRegister(
    long Line, ImmutableSortedDictionary<MemberName, SiteClaim> Claims, ImmutableSortedDictionary<MemberName, long> Pulses);

/// <summary>A member's claim to be in a generation of the management cluster.</summary>
/// <param name="Line">The generation that the member is in; 0 = none.</param>
/// <param name="Company">How many members the member sees in that generation, itself included.</param>
public sealed record SiteClaim(long Line, int Company)
{
    /// <summary>The claim of a member that is in no generation.</summary>
    public static readonly SiteClaim None = new(0, 0);
}
