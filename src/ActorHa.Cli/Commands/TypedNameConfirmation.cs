namespace ActorHa.Cli.Commands;

/// <summary>Confirms an irreversible action by having the operator type a name. Neither --yes nor a pipe can answer.</summary>
internal static class TypedNameConfirmation
{
    /// <summary>Returns the name if it was typed. Otherwise prints the reason, and returns null.</summary>
    public static async Task<string?> AskAsync(CommandContext call, string question, string name)
    {
        var terminal = call.Terminal;
        if (!terminal.InputIsTerminal)
        {
            await terminal.Error.WriteLineAsync("actorha: this must be confirmed at a terminal");
            return null;
        }
        var typed = await ReadAsync(call, question);
        if (typed == name) return typed;
        await terminal.Error.WriteLineAsync("actorha: that is not its name, nothing was confirmed");
        return null;
    }

    /// <summary>Asks for a name, and returns what was typed.</summary>
    public static async Task<string> ReadAsync(CommandContext call, string question)
    {
        await call.Terminal.Out.WriteAsync($"\n{question}, type its name: ");
        await call.Terminal.Out.FlushAsync(call.Cancel);
        return (await call.Terminal.In.ReadLineAsync(call.Cancel))?.Trim() ?? "";
    }
}
