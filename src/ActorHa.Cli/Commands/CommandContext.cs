using ActorHa.Import;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary>The context of a running command: its terminal, its client for the agent, and its cancellation token.</summary>
internal sealed record CommandContext(Terminal Terminal, AgentClient Agent, CancellationToken Cancel)
{
    /// <summary>Sends a command and prints what became of it.</summary>
    public async Task<int> SendAsync<T>(string path, T command) => await TellAsync(await Agent.PostAsync(path, command, Cancel));

    /// <summary>Asks a person about a command, unless the cluster would refuse it. Null means yes; otherwise the exit code.</summary>
    public async Task<int?> ConfirmAsync<T>(string path, T command, string question)
    {
        if (await IsRefusedAsync(path, command)) return ExitCodes.Refused;
        return Terminal.Confirm(question) ? null : ExitCodes.Bad;
    }

    /// <summary>Before a question to a person: prints the refusal that a command would get now.</summary>
    public async Task<bool> IsRefusedAsync<T>(string path, T command)
    {
        if (!Terminal.InputIsTerminal) return false;
        try
        {
            var preview = await Agent.PostAsync(ApiContract.Preview + path, command, Cancel);
            if (!preview.Accepted) await RefuseAsync(preview);
            return !preview.Accepted;
        }
        catch (BadRequestException)
        {
            // An agent before 0.5.0 has no preview.
            return false;
        }
    }

    /// <summary>Prints what became of a command.</summary>
    public async Task<int> TellAsync(CommandResult result)
    {
        if (!result.Accepted) return await RefuseAsync(result);
        await Terminal.Out.WriteLineAsync(CommandResultText.Accepted(result));
        return ExitCodes.Ok;
    }

    /// <summary>Prints which member has refused a command, and why.</summary>
    public async Task<int> RefuseAsync(CommandResult result)
    {
        await Terminal.Error.WriteLineAsync(CommandResultText.Refused(result));
        return ExitCodes.Refused;
    }
}
