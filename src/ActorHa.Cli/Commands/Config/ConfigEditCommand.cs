using System.Diagnostics;
using ActorHa.Configuration;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary><c>actorha config edit</c>: the configuration in force, in a private file, goes through <c>config apply</c>.</summary>
internal static class ConfigEditCommand
{
    /// <summary>As other programs do it: the variable may hold options, and Debian's <c>editor</c> comes before <c>vi</c>.</summary>
    private const string Script = """eval "exec ${EDITOR:-$(command -v editor || echo vi)} \"\$0\"" """;

    public static async Task<int> RunAsync(CommandContext call, bool yes)
    {
        var current = await call.Agent.GetAsync<ConfigDto>(ApiContract.Config, call.Cancel);
        if (current.Number == 0) throw new BadRequestException("no configuration has been applied yet: run actorha config apply FILE");
        var folder = Directory.CreateTempSubdirectory("actorha-");
        var file = Path.Combine(folder.FullName, "cluster.conf");
        var text = $"{new ConfigVersionHeader(current.Number, current.Sha256)}\n{ConfigVersionHeader.Without(current.Text)}";
        await File.WriteAllTextAsync(file, text, call.Cancel);
        var code = ExitCodes.NoAnswer;
        try
        {
            return code = await EditAsync(call, file, text, yes);
        }
        finally
        {
            if (code == ExitCodes.Ok || !IsChanged(file, text)) folder.Delete(recursive: true);
            else call.Terminal.Error.WriteLine($"actorha: your version is kept in {file}; actorha config apply takes it");
        }
    }

    private static async Task<int> EditAsync(CommandContext call, string file, string text, bool yes)
    {
        while (true)
        {
            if (await RunEditorAsync(call.Terminal, file) is not 0 and var failure)
                throw new BadRequestException($"the editor has ended with exit code {failure}: nothing was applied");
            if (!IsChanged(file, text))
            {
                call.Terminal.Out.WriteLine("nothing was changed");
                return ExitCodes.Ok;
            }
            var isValid = ClusterConfigReader.Load(file) is { Config: not null, Doubts.Faults.Count: 0 };
            var code = await ConfigCommands.ApplyAsync(call, file, new(yes, [], Overwrite: false) { CommentsCount = true });
            if (isValid || !call.Terminal.InputIsTerminal || !call.Terminal.Confirm("Edit it again?")) return code;
        }
    }

    private static bool IsChanged(string file, string text) => File.Exists(file) && File.ReadAllText(file).TrimEnd() != text.TrimEnd();

    private static async Task<int> RunEditorAsync(Terminal terminal, string file)
    {
        var start = new ProcessStartInfo("/bin/sh", ["-c", Script, file]);
        start.Environment["EDITOR"] = terminal.Variable("VISUAL") is [_, ..] visual ? visual : terminal.Variable("EDITOR");
        terminal.Progress?.Hold();
        using var editor = Process.Start(start)!;
        // Ctrl-C is the editor's while it runs.
        await editor.WaitForExitAsync(CancellationToken.None);
        return editor.ExitCode;
    }
}
