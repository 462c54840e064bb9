using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Import;

/// <summary>The configuration in force, for a command that changes a part of it.</summary>
internal sealed record CurrentConfig(IOperatorSession Session, long Number, string Text, ClusterConfig Config)
{
    /// <exception cref="InvalidChangeException">There is no configuration, or this version cannot read it.</exception>
    public static async Task<CurrentConfig> GetAsync(IOperatorSession session)
    {
        var current = await session.GetConfigAsync();
        if (current.Number == 0) throw new InvalidChangeException("no configuration has been applied yet: run actorha config apply FILE");
        return ClusterConfigReader.Parse(current.Text).Config is { } config
            ? new(session, current.Number, current.Text, config)
            : throw new InvalidChangeException("this version cannot read the current configuration: see actorha config edit");
    }

    /// <summary>Applies a text unless another configuration has come since, and prints what it has changed.</summary>
    /// <exception cref="InvalidChangeException">The text is not valid.</exception>
    public async Task<ConfigChangeOutcome> ReplaceAsync(string text, Func<ApplyConfigCommand, ApplyConfigCommand>? complete = null)
    {
        if (ConfigEdits.WhyInvalid(text, Text) is { } why) throw new InvalidChangeException(PlainText.Of(why));
        var changes = ConfigDiff.Between(Config, ClusterConfigReader.Parse(text).Whole());
        if (changes.Count == 0)
        {
            Session.Print("nothing changes");
            return ConfigChangeOutcome.Done;
        }
        var command = new ApplyConfigCommand(text, Number, Session.Operator);
        var result = await Session.ApplyAsync(complete?.Invoke(command) ?? command);
        if (!result.Accepted)
        {
            Session.PrintError(CommandResultText.Refused(result));
            return ConfigChangeOutcome.Refused;
        }

        foreach (var change in changes) Session.Print(PlainText.Of(change));
        Session.Print(CommandResultText.Accepted(result));
        return ConfigChangeOutcome.Done;
    }
}
