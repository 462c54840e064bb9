using ActorHa.Cli.Commands;
using ActorHa.Configuration;
using ActorHa.Ports.Api;
using ActorHa.Setup;

namespace ActorHa.Cli.Setup;

/// <summary><c>actorha secrets</c>. The agents do the work, and go on with it when the command has ended.</summary>
internal sealed class SecretCommands(CommandContext call, SetupMachine machine)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(500), StallsAfter = TimeSpan.FromMinutes(2);

    public async Task<int> RotateAsync(bool yes)
    {
        Host();
        machine.Print("The CA and the heartbeat key are replaced on all members. Each etcd restarts twice; the VMs keep running.");
        if (!machine.Files.IsHostsOnly) machine.Print("From then on the configuration and the members are changed only on hosts.");
        if (!yes && !call.Terminal.Confirm("Replace them?")) return ExitCodes.Bad;
        await RotateWithoutAsync(null);
        machine.Print($"The old secrets no longer work. The new CA is {machine.Files.AuthorityCertificate}.");
        return ExitCodes.Ok;
    }

    /// <summary>Replaces the secrets on all members but this one's present machine.</summary>
    public async Task RotateWithoutAsync(string? revoked) =>
        await AwaitRotationAsync(await SendAsync(ApiContract.RotateSecrets, new RotateSecretsCommand(revoked, call.Terminal.Operator)));

    /// <summary>Returns when no rotation is under way, from this entry on.</summary>
    public Task AwaitRotationAsync(long entry = 1) => FollowAsync(entry, secrets => secrets.Rotation);

    public async Task<int> SetAsync(string name)
    {
        var files = Host().SecretFiles.Remove("postgresql-password");
        if (!files.ContainsKey(name)) name += "-password";
        if (!files.TryGetValue(name, out var file))
            throw new BadRequestException(Terminal.Plain($"there is no {name}; this member has: {string.Join(", ", files.Keys)}"));
        var (before, password) = (await File.ReadAllTextAsync(file, call.Cancel), NewPasswordPrompt.Ask(call.Terminal, 1, 2000));
        SetupFiles.WritePrivate(file, password + "\n");
        long entry;
        try
        {
            entry = await SendAsync(ApiContract.ShareSecret, new ShareSecretCommand(name, call.Terminal.Operator));
        }
        catch (SetupException)
        {
            SetupFiles.WritePrivate(file, before);
            throw;
        }

        await FollowAsync(entry, now => now.Passwords.TryGetValue(name, out var left) ? $"waiting for {string.Join(", ", left)}" : null);
        machine.Print($"Every member that uses {name} has the new one. actorha protection shows whether the fence devices accept it.");
        return ExitCodes.Ok;
    }

    private MemberSettings Host()
    {
        var settings = machine.Settings();
        if (settings.Role != MemberRole.Host) throw new SetupException("secrets are changed on a host: run the command there");
        return machine.Files.AreUsedBy(settings) && File.Exists(machine.Files.Peers)
            ? settings
            : throw new SetupException(MemberChanges.InstalledByHand);
    }

    private async Task<long> SendAsync<T>(string path, T command)
    {
        await machine.WaitForAgentAsync();
        var result = await call.Agent.PostAsync(path, command, call.Cancel);
        return result.Accepted ? result.Index ?? 1 : throw new SetupException(result.Because);
    }

    private async Task FollowAsync(long entry, Func<SecretsDto, string?> waits)
    {
        var clock = call.Terminal.Clock;
        var (said, since) = ("waiting for quorum", clock.GetTimestamp());
        for (; clock.GetElapsedTime(since) < StallsAfter; await Task.Delay(Poll, clock, call.Cancel))
        {
            var now =
                await machine.RetryAsync("the agent is down", () => call.Agent.GetAsync<SecretsDto>(ApiContract.Secrets, call.Cancel));
            if (now.Index < entry) continue;
            if (waits(now) is not { } what) return;
            if (what == said) continue;
            (said, since) = (what, clock.GetTimestamp());
            machine.Print($"  {what}");
        }

        throw new SetupException(
            $"not finished: {said}.\nIt continues by itself once all members are up; the agent's log there says what is "
            + "missing. If a machine is gone for good, run actorha member replace NAME");
    }
}
