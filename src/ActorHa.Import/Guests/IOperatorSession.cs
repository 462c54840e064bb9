using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Import;

/// <summary>
/// The cluster and the operator, as a change of the configuration needs them. The <c>actorha</c> command implements this with the agent's
/// socket and a terminal. The agent implements it with direct calls, and asks no questions.
/// </summary>
internal interface IOperatorSession
{
    /// <summary>The name that the journal records for the change.</summary>
    string Operator { get; }

    /// <summary>Whether a person has been asked a question in this session.</summary>
    bool HasAsked { get; }

    Task<ConfigDto> GetConfigAsync();

    Task<StatusDto> GetStatusAsync();

    Task<IReadOnlyList<ListedGuestDto>> GetGuestsAsync();

    /// <summary>Fetches the files that define an unmanaged guest from its host.</summary>
    Task<GuestFilesDto> GetFilesAsync(ListedGuestDto guest);

    Task<CommandResult> ApplyAsync(ApplyConfigCommand command);

    Task DelayAsync(TimeSpan time);

    void Print(string line);

    void PrintError(string line);

    bool Confirm(string question);

    /// <summary>Whether a person accepts a loss of writes. It is false wherever nobody is asked, also with <c>--yes</c>.</summary>
    bool AcceptsLoss(string question);

    /// <summary>Returns the configuration's text, with <c>policies.clear-mmp</c> set if the operator wants that.</summary>
    string OfferClearMmp(string text, ClusterConfig config);
}
