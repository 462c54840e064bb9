using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary>One run of one command: its terminal, its agent, its end.</summary>
internal sealed record Call(Terminal Terminal, AgentClient Agent, CancellationToken Cancel)
{
    /// <summary>Sends a command and prints what became of it.</summary>
    public async Task<int> SendAsync<T>(string path, T command) => await TellAsync(await Agent.PostAsync(path, command, Cancel));

    /// <summary>Prints what became of a command.</summary>
    public async Task<int> TellAsync(CommandResult result)
    {
        if (!result.Accepted) return await RefuseAsync(result);
        var entry = result.Index is { } index ? $" (#{index})" : "";
        await Terminal.Out.WriteLineAsync($"accepted{By(result)}{entry}: {Terminal.Plain(result.Because)}");
        return ExitCodes.Ok;
    }

    /// <summary>Says who refused it and why.</summary>
    public async Task<int> RefuseAsync(CommandResult result)
    {
        await Terminal.Error.WriteLineAsync($"refused{By(result)}: {Terminal.Plain(result.Because)}");
        return ExitCodes.Refused;
    }

    private static string By(CommandResult result) => result.DecidedBy is { } other ? $" by {Terminal.Plain(other)}" : "";
}
