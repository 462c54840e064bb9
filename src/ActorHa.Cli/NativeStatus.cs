using System.Runtime.InteropServices;
using ActorHa.Cli.Commands;
using ActorHa.Cli.Witness;
using ActorHa.Ports.Api;

namespace ActorHa.Cli;

/// <summary>
/// The package's <c>/usr/bin/actorha</c> on amd64, compiled to native code. It runs <c>status</c>, which monitoring systems call all day,
/// without starting a runtime; <c>hook fence-peer</c>, for which a guest's writes wait; and <c>witness</c>, which stays in memory. For any
/// other command line it replaces itself with the full program, because reading a configuration needs reflection.
/// </summary>
/// <param name="Json">The option <c>--json</c>.</param>
/// <param name="Socket">The option <c>--socket</c>, or null.</param>
public sealed record NativeStatus(bool Json, string? Socket)
{
    private const string FullProgram = "../lib/actorha/actorha";

    /// <summary>The DRBD resource, for <c>hook fence-peer</c>.</summary>
    public string? Resource { get; init; }

    /// <summary>A command of the witness's container, in place of the status.</summary>
    internal Func<CommandContext, Task<int>>? Witness { get; init; }

    /// <summary>Null for every command line that the full program must handle, including all mistakes.</summary>
    public static NativeStatus? Parse(string[] args) => args switch
    {
        ["status"] => new(false, null),
        ["status", "--json"] => new(true, null),
        ["hook", "fence-peer", [not '-', ..] resource] => new(false, null) { Resource = resource },
        [WitnessCommands.Name, WitnessCommands.Run] => new(false, null) { Witness = WitnessCommands.RunAsync },
        [WitnessCommands.Name, WitnessCommands.Health] => new(false, null) { Witness = WitnessCommands.CheckHealthAsync },
        ["--socket", ['/', ..] path, .. var rest] => WithSocket(rest, path),
        [.. var rest, "--socket", ['/', ..] path] => WithSocket(rest, path),
        _ => null,
    };

    /// <summary>Prints the status and returns the exit code.</summary>
    public async Task<int> RunAsync(Terminal terminal)
    {
        var timeout = TimeSpan.FromSeconds(AgentClient.DefaultTimeoutSeconds);
        var wait = Resource is null && terminal.OutputIsTerminal ? new AgentStartWait(terminal, timeout) : null;
        var agent = new AgentClient(Socket ?? terminal.DefaultSocket, timeout) { Json = CliJson.Generated, StartWait = wait };
        try
        {
            var call = new CommandContext(terminal, agent, CancellationToken.None);
            if (Witness is not null) return await Witness(call);
            return await (Resource is null
                ? StatusCommand.RunAsync(call, Json, watch: false)
                : call.SendAsync(ApiContract.FencePeer, new FencePeerCommand(Resource)));
        }
        catch (Exception e)
        {
            return await CommandLine.FailAsync(terminal, e);
        }
    }

    /// <summary>Replaces this process. Returns only if that fails.</summary>
    public static int RunFullProgram(string[] args)
    {
        var program = Path.GetFullPath(FullProgram, Path.GetDirectoryName(Environment.ProcessPath)!);
        nint[] words = [.. args.Prepend(program).Select(Marshal.StringToCoTaskMemUTF8), 0];
        _ = Execute(words[0], words);
        var reason = Marshal.GetLastPInvokeErrorMessage();
        Console.Error.WriteLine($"actorha: cannot start {program}: {reason}; reinstall the package");
        return ExitCodes.NoAnswer;
    }

    private static NativeStatus? WithSocket(string[] rest, string path) =>
        Parse(rest) is { Socket: null } status ? status with { Socket = path } : null;

    [DllImport("libc", EntryPoint = "execv", SetLastError = true)]
    private static extern int Execute(nint path, nint[] words);
}
