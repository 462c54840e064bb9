using ActorHa.Cli.Commands;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Guests;

/// <summary>The configuration in force, for a command that changes a part of it.</summary>
internal sealed record CurrentConfig(Call Call, long Number, string Text, ClusterConfig Config)
{
    /// <exception cref="BadRequestException">There is none, or this version cannot read it.</exception>
    public static async Task<CurrentConfig> GetAsync(Call call)
    {
        var current = await call.Agent.GetAsync<ConfigDto>(ApiContract.Config, call.Cancel);
        if (current.Number == 0) throw new BadRequestException("no configuration has been applied yet: run actorha config apply FILE");
        return ClusterConfigReader.Parse(current.Text).Config is { } config
            ? new(call, current.Number, current.Text, config)
            : throw new BadRequestException("this version cannot read the current configuration: see actorha config edit");
    }

    /// <summary>Prints what a text changes, and applies it unless another configuration has come since.</summary>
    /// <exception cref="BadRequestException">The text is not valid.</exception>
    public async Task<int> ReplaceAsync(string text, Func<ApplyConfigCommand, ApplyConfigCommand>? complete = null)
    {
        if (ConfigEdits.WhyInvalid(text) is { } why) throw new BadRequestException(Terminal.Plain(why));
        var changes = ConfigDiff.Between(Config, ClusterConfigReader.Parse(text).Whole());
        foreach (var change in changes.DefaultIfEmpty("nothing changes")) Call.Terminal.Out.WriteLine(Terminal.Plain(change));
        if (changes.Count == 0) return ExitCodes.Ok;
        var command = new ApplyConfigCommand(text, Number, Call.Terminal.Operator);
        return await Call.SendAsync(ApiContract.ConfigApply, complete?.Invoke(command) ?? command);
    }
}
