using System.CommandLine;
using ActorHa.Cli.Setup;
using ActorHa.Configuration;
using ActorHa.Setup;

namespace ActorHa.Cli.Commands;

/// <summary><c>actorha dashboard password</c>.</summary>
internal static class DashboardCommands
{
    public static Command Make(Action<Command, Func<Call, ParseResult, Task<int>>> act)
    {
        var output = FileArguments.Option("--output", "FILE", "Where the hash is written (default: /etc/actorha/dashboard.password)");
        var password = new Command("password", "Set this member's dashboard password; it is asked, or read from standard input") { output };
        act(password, (call, parsed) => Task.FromResult(SetPassword(call.Terminal, parsed.GetValue(output))));
        return new("dashboard", "Manage the dashboard") { password };
    }

    private static int SetPassword(Terminal terminal, string? output)
    {
        var file = Path.GetFullPath(output ?? new SetupFiles(terminal.Host).DashboardPassword);
        var password = Read(terminal, "New password");
        if (password.Length is < PasswordHash.Shortest or > PasswordHash.Longest || password.Any(char.IsControl))
            throw new BadRequestException($"a password is one line of {PasswordHash.Shortest} to {PasswordHash.Longest} characters");
        if (terminal.InputIsTerminal && Read(terminal, "The same again") != password)
            throw new BadRequestException("the two passwords differ: nothing was changed");
        try
        {
            SetupFiles.WritePrivate(file, $"{PasswordHash.Of(password)}\n");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new BadRequestException(Terminal.Plain($"{file} cannot be written: {e.Message}"));
        }
        terminal.Out.WriteLine(
            Terminal.Plain($"Its hash is in {file}. It applies to this member within seconds, and ends all sessions there."));
        terminal.Out.WriteLine("The other members keep their passwords: run this command on each.");
        return ExitCodes.Ok;
    }

    private static string Read(Terminal terminal, string question) => terminal.InputIsTerminal
        ? new InitAnswers(terminal, asks: true).Password(question, "")
        : (terminal.In.ReadLine() ?? "").TrimStart('\uFEFF');
}
