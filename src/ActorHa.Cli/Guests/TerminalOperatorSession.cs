using ActorHa.Cli.Commands;
using ActorHa.Cli.Setup;
using ActorHa.Core;
using ActorHa.Import;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Guests;

/// <summary>Connects a change of the configuration to the agent's socket and the operator's terminal.</summary>
/// <param name="call">The running command.</param>
/// <param name="yes">Whether <c>--yes</c> was given, so that no question is asked.</param>
internal sealed class TerminalOperatorSession(CommandContext call, bool yes = false) : IOperatorSession
{
    private InitAnswers Answers => new(call.Terminal, asks: call.Terminal.InputIsTerminal && !yes);

    public string Operator => call.Terminal.Operator;

    public bool HasAsked { get; private set; }

    public Task<ConfigDto> GetConfigAsync() => call.Agent.GetAsync<ConfigDto>(ApiContract.Config, call.Cancel);

    public Task<StatusDto> GetStatusAsync() => call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);

    public Task<IReadOnlyList<ListedGuestDto>> GetGuestsAsync() => GuestList.GetAsync(call);

    public Task<GuestFilesDto> GetFilesAsync(ListedGuestDto guest) => call.Agent.GetAsync<GuestFilesDto>(
        $"{ApiContract.GuestFiles}?host={Uri.EscapeDataString(guest.Host ?? "")}&key={Uri.EscapeDataString(guest.Key)}", call.Cancel);

    public Task<CommandResult> ApplyAsync(ApplyConfigCommand command) =>
        call.Agent.PostAsync(ApiContract.ConfigApply, command, call.Cancel);

    public Task DelayAsync(TimeSpan time) => Task.Delay(time, call.Terminal.Clock, call.Cancel);

    public void Print(string line) => call.Terminal.Out.WriteLine(line);

    public void PrintError(string line) => call.Terminal.Error.WriteLine(line);

    public bool Confirm(string question) => yes || Ask(question);

    public bool AcceptsLoss(string question) => Answers.Asks && Ask(question);

    public string OfferClearMmp(string text, ClusterConfig config)
    {
        HasAsked |= Answers.Asks;
        return ClearMmpPrompt.Offer(text, config, Answers, Print);
    }

    private bool Ask(string question)
    {
        HasAsked = true;
        return call.Terminal.Confirm(question);
    }
}
