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

    /// <summary>Applies a text unless another configuration has come since, and prints what it has changed.</summary>
    /// <exception cref="BadRequestException">The text is not valid.</exception>
    public async Task<int> ReplaceAsync(string text, Func<ApplyConfigCommand, ApplyConfigCommand>? complete = null)
    {
        if (ConfigEdits.WhyInvalid(text) is { } why) throw new BadRequestException(Terminal.Plain(why));
        var changes = ConfigDiff.Between(Config, ClusterConfigReader.Parse(text).Whole());
        if (changes.Count == 0)
        {
            Call.Terminal.Out.WriteLine("nothing changes");
            return ExitCodes.Ok;
        }
        var command = new ApplyConfigCommand(text, Number, Call.Terminal.Operator);
        var result = await Call.Agent.PostAsync(ApiContract.ConfigApply, complete?.Invoke(command) ?? command, Call.Cancel);
        foreach (var change in result.Accepted ? changes : []) Call.Terminal.Out.WriteLine(Terminal.Plain(change));
        return await Call.TellAsync(result);
    }
}
