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
            Description = "A key below cluster, such as timers.suspect-after=5s; without a value, the default",
            Arity = ArgumentArity.OneOrMore,
        };
        var set = new Command("set", "Change timers, policies, a watchdog's feed-for or the accepted risks") { settings };
        act(set, (call, parsed) => CurrentConfig.EditAsync(new TerminalOperatorSession(call), current =>
        {
            if (!parsed.GetRequiredValue(settings).All(setting => MayBeSet(setting, current.Config)))
                throw new BadRequestException(
                    "only timers, policies, accepted-risks, a watchdog's feed-for and takeover-within, and a VM's stop-grace and "
                    + "wait-for-host can be set: use actorha vm set, or config edit");
            return ApplyAsync(current, parsed.GetRequiredValue(settings), ConfigEdits.SetKey);
        }));
        return set;
    }

    /// <summary>Another key may shut a VM down or add a watchdog, and <c>config edit</c> asks before that.</summary>
    private static bool MayBeSet(string setting, Core.ClusterConfig config) => setting.Split('=')[0].Trim().Split('.') switch
    {
        ["timers" or "policies" or "accepted-risks", ..] => true,
        ["hosts", var name, "watchdog", "feed-for" or "takeover-within"] =>
            config.Hosts.Any(host => host.Key.Value == name && host.Value.Watchdog is not null),
        ["vms", var name, "stop-grace" or "wait-for-host"] => config.Vms.ContainsKey(new(name)),
        _ => false,
    };

    /// <summary>Applies each KEY=VALUE.</summary>
    /// <param name="current">The configuration.</param>
    /// <param name="settings">As they were typed.</param>
    /// <param name="set">Sets a key of a text to a value, or removes it.</param>
    public static async Task<int> ApplyAsync(CurrentConfig current, string[] settings, Func<string, string, string?, string> set) =>
        ExitCodes.Of(await current.ReplaceAsync(With(current.Text, settings, set)));

    /// <summary>A configuration's text after each KEY=VALUE.</summary>
    public static string With(string text, string[] settings, Func<string, string, string?, string> set)
    {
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
        return text;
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
