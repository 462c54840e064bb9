using System.Collections.Concurrent;
using ActorHa.Core;
using ActorHa.Import;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Guests;

/// <summary>The functions behind the API routes that <c>actorha vm add</c> uses.</summary>
public sealed record GuestAddApi(
    Func<ConfigDto> Config,
    Func<StatusDto> Status,
    Func<Task<GuestListDto>> Guests,
    Func<MemberName, string, Task<GuestFilesDto>> Files,
    Func<ApplyConfigCommand, Task<CommandResult>> Apply);

/// <summary>
/// Behaves like <c>actorha vm add --yes</c>, and keeps only the error messages. Every call to the cluster throws once
/// <paramref name="cancel"/> is cancelled, so an import that has timed out cannot issue a command later.
/// </summary>
internal sealed class UnattendedOperatorSession(GuestAddApi api, string operatorName, CancellationToken cancel) : IOperatorSession
{
    /// <summary>The same as the default of the command's <c>--timeout</c>.</summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    private readonly ConcurrentQueue<string> _errors = new();

    public string Errors => string.Join('\n', _errors);

    public string Operator => operatorName.Length > 0 ? operatorName : Environment.UserName;

    public bool HasAsked => false;

    public Task<ConfigDto> GetConfigAsync() => CallAsync(() => Task.FromResult(api.Config()));

    public Task<StatusDto> GetStatusAsync() => CallAsync(() => Task.FromResult(api.Status()));

    public async Task<IReadOnlyList<ListedGuestDto>> GetGuestsAsync() => (await CallAsync(api.Guests)).Guests;

    public Task<GuestFilesDto> GetFilesAsync(ListedGuestDto guest) => CallAsync(() => api.Files(new(guest.Host ?? ""), guest.Key));

    public Task<CommandResult> ApplyAsync(ApplyConfigCommand command) =>
        CallAsync(() => api.Apply(command), "; the command may still have been accepted: see actorha history");

    public Task DelayAsync(TimeSpan time) => Task.Delay(time, cancel);

    public void Print(string line)
    {
    }

    public void PrintError(string line) => _errors.Enqueue(line);

    public bool Confirm(string question) => true;

    public bool AcceptsLoss(string question) => false;

    public string OfferClearMmp(string text, ClusterConfig config) => text;

    private async Task<T> CallAsync<T>(Func<Task<T>> call, string timeoutHint = "")
    {
        var answer = Task.Run(call, cancel);
        try
        {
            // An actor may complete the task, and the import must not continue on that actor's thread.
            return await answer.WaitAsync(CallTimeout, cancel).ContinueWith(done => done, TaskScheduler.Default).Unwrap();
        }
        catch (TimeoutException e)
        {
            var why = answer.IsFaulted ? $"cannot answer: {e.Message}" : $"did not answer within {CallTimeout.TotalSeconds:0} s";
            throw new TimeoutException($"the agent {why}{timeoutHint}", e);
        }
    }
}
