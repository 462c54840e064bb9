using ActorHa.Cli.Views;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary><c>actorha fence confirm</c>: the operator confirms that a host is off when no fence device can prove it.</summary>
internal static class FenceConfirmCommands
{
    public static async Task<int> RunAsync(CommandContext call, string host)
    {
        var terminal = call.Terminal;
        var known = await AskAsync(call, host);
        if (!known.Open)
        {
            await terminal.Error.WriteLineAsync($"refused: {Terminal.Plain(known.Because)}");
            return ExitCodes.Refused;
        }
        if (await call.IsRefusedAsync(ApiContract.FenceConfirm, new FenceConfirmCommand(known.Host, known.Host, terminal.Operator)))
            return ExitCodes.Refused;
        // On a terminal the command may have waited, and a person must not confirm on old evidence.
        if (terminal.InputIsTerminal) known = await AskAsync(call, host);
        await PrintAsync(terminal, known);
        return await TypedNameConfirmation.AskAsync(call, $"If the power of {known.Host} is physically removed", known.Host) is { } typed
            ? await call.SendAsync(ApiContract.FenceConfirm, new FenceConfirmCommand(known.Host, typed, terminal.Operator))
            : ExitCodes.Bad;
    }

    private static Task<FenceConfirmationDto> AskAsync(CommandContext call, string host) =>
        call.Agent.GetAsync<FenceConfirmationDto>($"{ApiContract.FenceConfirm}/{Uri.EscapeDataString(host)}", call.Cancel);

    private static async Task PrintAsync(Terminal terminal, FenceConfirmationDto known)
    {
        var now = terminal.Clock.GetUtcNow();
        var lines = new List<string>
        {
            $"Fence request{(known.Request is { } number ? $" e{number}" : "")} against {known.Host}"
                + $"{(known.Since is { } since ? $", open for {ShortDuration.Of(now - since)}" : "")}",
            $"  because              {known.Because}",
            $"  device reports       {known.PowerReads}",
            $"  last sign of life    "
                + $"{(known.LastSignOfLifeMs is { } age ? $"{ShortDuration.Of(TimeSpan.FromMilliseconds(age))} ago" : "none known")}",
        };
        lines.AddRange(known.Evidence.Select(e => $"  known                {e}"));
        lines.Add($"  will fail over       {(known.Vms.Count > 0 ? string.Join(", ", known.Vms) : "nothing")}");
        lines.Add("");
        lines.Add("If the host is still running, these VMs will run twice and corrupt their disks.");
        foreach (var line in lines) await terminal.Out.WriteLineAsync(Terminal.Plain(line));
    }
}
