using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Import;

/// <summary>The configuration in force, for a command that changes a part of it.</summary>
internal sealed record CurrentConfig(IOperatorSession Session, long Number, string Text, ClusterConfig Config)
{
    /// <summary>Each round has a winner, so this many edits that begin together all succeed.</summary>
    private const int MaxAttempts = 50;

    /// <summary>A member learns of another member's entry well within this time.</summary>
    private static readonly TimeSpan LearnedWithin = TimeSpan.FromMilliseconds(250);

    private bool _mayBeRepeated;
    private (string Text, ClusterConfigResult Result)? _lastRead;

    /// <summary>The edit was refused, without a message, and is to be repeated on a newer configuration.</summary>
    private bool _isToBeRepeated;

    /// <summary>
    /// Runs an edit that ends in <see cref="ReplaceAsync"/>. If another configuration has come first, the edit runs again on that one, with
    /// all its checks. It does not if a person has answered a question, because that answer was about the older configuration.
    /// </summary>
    public static async Task<T> EditAsync<T>(IOperatorSession session, Func<CurrentConfig, Task<T>> edit)
    {
        for (var attempt = 1; ; attempt++)
        {
            var current = await GetAsync(session);
            current._mayBeRepeated = attempt < MaxAttempts;
            var result = await edit(current);
            if (!current._isToBeRepeated) return result;
        }
    }

    /// <exception cref="InvalidChangeException">There is no configuration, or this version cannot read it.</exception>
    public static async Task<CurrentConfig> GetAsync(IOperatorSession session)
    {
        var current = await session.GetConfigAsync();
        if (current.Number == 0) throw new InvalidChangeException("no configuration has been applied yet: run actorha config apply FILE");
        return ClusterConfigReader.Parse(current.Text).Config is { } config
            ? new(session, current.Number, current.Text, config)
            : throw new InvalidChangeException("this version cannot read the current configuration: see actorha config edit");
    }

    /// <summary>Reads an edited text. One that is checked and then applied is read only once.</summary>
    public ClusterConfigResult Read(string text)
    {
        if (_lastRead?.Text != text) _lastRead = (text, ClusterConfigReader.Parse(text));
        return _lastRead.Value.Result;
    }

    /// <summary>Applies a text unless another configuration has come since, and prints what it has changed.</summary>
    /// <exception cref="InvalidChangeException">The text is not valid.</exception>
    public async Task<ConfigChangeOutcome> ReplaceAsync(string text, Func<ApplyConfigCommand, ApplyConfigCommand>? complete = null)
    {
        var read = Read(text);
        if (ConfigEdits.WhyInvalid(read, Text) is { } why) throw new InvalidChangeException(PlainText.Of(why));
        var changes = ConfigDiff.Between(Config, read.Whole());
        if (changes.Count == 0)
        {
            Session.Print("nothing changes");
            return ConfigChangeOutcome.Done;
        }
        var command = new ApplyConfigCommand(text, Number, Session.Operator);
        var result = await Session.ApplyAsync(complete?.Invoke(command) ?? command);
        if (!result.Accepted)
        {
            _isToBeRepeated = _mayBeRepeated && !Session.HasAsked && await HasBeenReplacedAsync(result);
            if (!_isToBeRepeated) Session.PrintError(CommandResultText.Refused(result));
            return ConfigChangeOutcome.Refused;
        }

        foreach (var change in changes) Session.Print(PlainText.Of(change));
        Session.Print(CommandResultText.Accepted(result));
        return ConfigChangeOutcome.Done;
    }

    private async Task<bool> HasBeenReplacedAsync(CommandResult refusal)
    {
        if (refusal.DecidedBy is not null) await Session.DelayAsync(LearnedWithin);
        return (await Session.GetConfigAsync()).Number != Number;
    }
}
