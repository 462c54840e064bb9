using System.CommandLine;
using ActorHa.Cli.Commands;
using ActorHa.Configuration;
using ActorHa.Hocon;
using ActorHa.Import;

namespace ActorHa.Cli.Guests;

/// <summary>Changes keys of the configuration in force, for <c>config set</c> and <c>vm set</c>.</summary>
internal static class ConfigKeySetter
{
    public static Command Make(Action<Command, Func<CommandContext, ParseResult, Task<int>>> act)
    {
        var settings = new Argument<string[]>("KEY=VALUE")
        {
            Description = "A key below cluster, such as timers.suspect-after=1s; without a value, the default",
            Arity = ArgumentArity.OneOrMore,
        };
        var set = new Command("set", "Change timers, policies or the accepted risks") { settings };
        act(set, async (call, parsed) =>
        {
            var current = await CurrentConfig.GetAsync(new TerminalOperatorSession(call));
            // Another key may shut a VM down, and config edit asks before that.
            var sections = parsed.GetRequiredValue(settings).Select(setting => setting.Split('.', '=')[0].Trim());
            if (sections.Any(section => section is not ("timers" or "policies" or "accepted-risks")))
                throw new BadRequestException("only timers, policies and accepted-risks can be set: use actorha vm set, or config edit");
            return await ApplyAsync(current, parsed.GetRequiredValue(settings), ConfigEdits.SetKey);
        });
        return set;
    }

    /// <summary>Applies each KEY=VALUE.</summary>
    /// <param name="current">The configuration.</param>
    /// <param name="settings">As they were typed.</param>
    /// <param name="set">Sets a key of a text to a value, or removes it.</param>
    public static async Task<int> ApplyAsync(CurrentConfig current, string[] settings, Func<string, string, string?, string> set)
    {
        var text = current.Text;
        foreach (var setting in settings)
        {
            if (setting.Split('=', 2, StringSplitOptions.TrimEntries) is not [[_, ..] key, var value])
                throw new BadRequestException(Terminal.Plain($"found {setting}, expected KEY=VALUE"));
            try
            {
                text = set(text, key, ValueOf(key, value));
            }
            catch (HoconException e)
            {
                throw new BadRequestException(Terminal.Plain($"{key}: found {e.Errors[0].Found}, expected {e.Errors[0].Expected}"));
            }
        }
        return ExitCodes.Of(await current.ReplaceAsync(text));
    }

    /// <summary>A value in brackets, braces or quotes is HOCON. Any other is taken as it is.</summary>
    private static string? ValueOf(string key, string value)
    {
        if (value.Length == 0) return null;
        if (value[0] is '[' or '{' or '"') return value;
        var items = value.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        var isList = key is "hosts" or "shared-devices" or "accepted-risks" || ConfigEdits.KeysWithVms.Contains(key);
        return isList ? ConfigEdits.List(items) : ConfigEdits.Scalar(value);
    }
}
