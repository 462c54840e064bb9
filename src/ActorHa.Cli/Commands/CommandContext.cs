using ActorHa.Import;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary>The context of a running command: its terminal, its client for the agent, and its cancellation token.</summary>
internal sealed record CommandContext(Terminal Terminal, AgentClient Agent, CancellationToken Cancel)
{
    /// <summary>Proxmox VE may hold a lock on a lost host's guests for two minutes.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(3);

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(4);

    /// <summary>Sends a command until it is no longer refused for a reason that ends by itself, and shows that reason meanwhile.</summary>
    public async Task<CommandResult> PostWhenPossibleAsync<T>(string path, T command)
    {
        var began = Terminal.Clock.GetTimestamp();
        string? shown = null;
        while (true)
        {
            var result = await Agent.PostAsync(path, command, Cancel);
            if (result.Accepted || !result.IsTemporary || Terminal.Clock.GetElapsedTime(began) >= MaxWait) return result;
            if (shown is null) await Terminal.Error.WriteLineAsync($"actorha: waiting up to {MaxWait.TotalMinutes:0} min, because");
            if (shown != result.Because) await Terminal.Error.WriteLineAsync($"  {Terminal.Plain(result.Because)}");
            shown = result.Because;
            await Task.Delay(Pause, Terminal.Clock, Cancel);
        }
    }

    /// <summary>Sends a command and prints what became of it.</summary>
    public async Task<int> SendAsync<T>(string path, T command) => await TellAsync(await Agent.PostAsync(path, command, Cancel));

    /// <summary>Asks a person about a command, unless the cluster would refuse it. Null means yes; otherwise the exit code.</summary>
    public async Task<int?> ConfirmAsync<T>(string path, T command, string question)
    {
        if (await IsRefusedAsync(path, command)) return ExitCodes.Refused;
        return Terminal.Confirm(question) ? null : ExitCodes.Bad;
    }

    /// <summary>Before a question to a person: waits out a temporary refusal, and prints a lasting one.</summary>
    public async Task<bool> IsRefusedAsync<T>(string path, T command)
    {
        if (!Terminal.InputIsTerminal) return false;
        var preview = await PostWhenPossibleAsync(ApiContract.Preview + path, command);
        if (!preview.Accepted) await RefuseAsync(preview);
        return !preview.Accepted;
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
