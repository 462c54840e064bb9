using System.CommandLine;
using System.Security.Cryptography;
using ActorHa.Cli.Views;
using ActorHa.Configuration;
using ActorHa.Ports.Api;
using ActorHa.Setup;

namespace ActorHa.Cli.Commands;

/// <summary><c>actorha dashboard</c>.</summary>
internal static class DashboardCommands
{
    public static Command Make(Action<Command, Func<CommandContext, ParseResult, Task<int>>> act)
    {
        var output = FileArguments.Option("--output", "FILE", "Where the hash is written (default: /etc/actorha/dashboard.password)");
        var password = new Command("password", "Set this member's dashboard password; it is asked, or read from standard input") { output };
        act(password, (call, parsed) => Task.FromResult(SetPassword(call.Terminal, parsed.GetValue(output))));
        var token = new Command("token", "Make and print a new token with which Prometheus reads /metrics of all members");
        act(token, (call, _) => NewTokenAsync(call));
        return new("dashboard", "Manage the dashboard") { password, User(act), token };
    }

    private static Command User(Action<Command, Func<CommandContext, ParseResult, Task<int>>> act)
    {
        var name = new Argument<string>("NAME") { Description = "User name" };
        var acts = new Option<bool>("--operator") { Description = "The user may use the buttons, and not only look" };
        var list = new Command("list", "Show the users and their roles");
        var set = new Command("set", "Add or change a user; the password is asked, or read from standard input") { name, acts };
        var remove = new Command("remove", "Remove a user, and end that user's sessions") { name };
        act(list, (call, _) => ListAsync(call));
        act(set, (call, parsed) => SendAsync(call, parsed, parsed.GetValue(acts) ? "operator" : "viewer", AskHash(call.Terminal)));
        act(remove, (call, parsed) => SendAsync(call, parsed, null, null));
        return new("user", "Manage the dashboard's users, which are the same on all members") { list, set, remove };

        Task<int> SendAsync(CommandContext call, ParseResult parsed, string? role, string? hash) => call.SendAsync(
            ApiContract.DashboardUsers,
            new DashboardUserCommand(parsed.GetRequiredValue(name).ToLowerInvariant(), role, hash, call.Terminal.Operator));
    }

    private static async Task<int> ListAsync(CommandContext call)
    {
        var users = await call.Agent.GetAsync<SortedDictionary<string, string>>(ApiContract.DashboardUsers, call.Cancel);
        var lines = TextTable.Lines([["USER", "ROLE"], .. users.Select(user => new[] { user.Key, user.Value })]);
        await call.Terminal.Out.WriteLineAsync(users.Count == 0 ? "no users: the dashboard is read-only" : string.Join('\n', lines));
        return ExitCodes.Ok;
    }

    private static async Task<int> NewTokenAsync(CommandContext call)
    {
        // A random token cannot be guessed, so its hash need not be slow.
        var token = RandomNumberGenerator.GetHexString(40, lowercase: true);
        var hash = $"{PasswordHash.Of(token, rounds: 1)}";
        var command = new DashboardUserCommand(Core.DashboardUser.Prometheus, "metrics", hash, call.Terminal.Operator);
        var result = await call.Agent.PostAsync(ApiContract.DashboardUsers, command, call.Cancel);
        if (!result.Accepted) return await call.RefuseAsync(result);
        await call.Terminal.Out.WriteLineAsync(token);
        return ExitCodes.Ok;
    }

    private static string AskHash(Terminal terminal) =>
        $"{PasswordHash.Of(NewPasswordPrompt.Ask(terminal, PasswordHash.MinLength, PasswordHash.MaxLength))}";

    private static int SetPassword(Terminal terminal, string? output)
    {
        var file = Path.GetFullPath(output ?? new SetupFiles(terminal.Host).DashboardPassword);
        var hash = AskHash(terminal);
        try
        {
            SetupFiles.WritePrivate(file, $"{hash}\n");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new BadRequestException(Terminal.Plain($"{file} cannot be written: {e.Message}"));
        }
        terminal.Out.WriteLine(
            Terminal.Plain($"Its hash is in {file}. It applies to this member within seconds, and ends its sessions there."));
        terminal.Out.WriteLine("The other members keep their passwords: run this command on each.");
        return ExitCodes.Ok;
    }
}
