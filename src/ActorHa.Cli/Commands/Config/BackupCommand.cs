using System.CommandLine;
using ActorHa.Cli.Recovery;
using ActorHa.Configuration;
using ActorHa.Ports.Api;
using ActorHa.Setup;

namespace ActorHa.Cli.Commands;

/// <summary><c>actorha backup</c>. Certificates and keys are left out: a rebuilt cluster gets new ones.</summary>
internal static class BackupCommand
{
    public static Command Make(Action<Command, Func<CommandContext, ParseResult, Task<int>>> act)
    {
        var file = FileArguments.One("The .tar.gz to write; it holds passwords");
        var command = new Command("backup", "Save what a rebuilt cluster needs: configuration, guests, addresses and passwords") { file };
        act(command, (call, parsed) => RunAsync(call, parsed.GetRequiredValue(file)));
        return command;
    }

    private static async Task<int> RunAsync(CommandContext call, string file)
    {
        if (Path.Exists(file) && (!File.Exists(file) || Path.GetFullPath(file).StartsWith("/dev/", StringComparison.Ordinal)))
            throw new BadRequestException(Terminal.Plain($"{file} is not a regular file"));
        var config = await call.Agent.GetAsync<ConfigDto>(ApiContract.ConfigEffective, call.Cancel);
        if (config.Number == 0) throw new BadRequestException("no configuration has been applied yet: there is nothing to save");
        var guests = await call.Agent.GetAsync<List<SavedGuestDto>>(ApiContract.ConfigGuests, call.Cancel);
        var users = await call.Agent.GetAsync<List<DashboardUserCommand>>(ApiContract.ConfigUsers, call.Cancel);
        List<(string Name, string Text)> parts =
        [
            ("cluster.conf", ConfigVersionHeader.Without(config.Text)),
            (BackupGuestsFile.Name, BackupFile.Print(guests)),
            (BackupFile.Users, BackupFile.Print(users)),
            .. OfThisMember(call),
        ];
        try
        {
            await PrivateArchive.WriteAsync(file, parts, call.Cancel);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new BadRequestException(Terminal.Plain($"{file} cannot be written: {e.Message}"));
        }
        var names = string.Join(", ", parts.Select(part => part.Name));
        call.Terminal.Out.WriteLine(Terminal.Plain($"saved configuration {config.Number} in {file}: {names}"));
        return ExitCodes.Ok;
    }

    private static List<(string Name, string Text)> OfThisMember(CommandContext call)
    {
        var files = new SetupFiles(call.Terminal.Host);
        if (!File.Exists(files.Member) || MemberSettingsReader.Load(files.Member).Settings is not { } settings)
        {
            call.Terminal.Error.WriteLine($"warning: {files.Member} cannot be read, so addresses and passwords are not saved");
            return [];
        }
        var addresses = settings.Peers.Select(peer => $"{peer.Key}={peer.Value.Heartbeat.Address}")
            .Append($"{settings.Name}={settings.Heartbeat.Listen.Address}").Order(StringComparer.Ordinal);
        return
        [
            ("members", string.Concat(addresses.Select(address => $"{address}\n"))),
            .. settings.Secrets.Select(secret => (Path.GetFileName(secret.Key), $"{secret.Value.RevealText()}\n")),
        ];
    }
}
