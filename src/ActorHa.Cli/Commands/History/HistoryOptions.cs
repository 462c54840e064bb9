using System.CommandLine;

namespace ActorHa.Cli.Commands;

/// <summary>The options of <c>actorha history</c>.</summary>
internal static class HistoryOptions
{
    public static Command Make(Action<Command, Func<CommandContext, ParseResult, Task<int>>> act, TimeProvider clock)
    {
        var limit = new Option<string>("--limit")
        {
            Description = "Number of newest entries to show, or all",
            HelpName = "N",
            DefaultValueFactory = _ => "20",
        };
        limit.Validators.Add(r =>
        {
            if (r.Tokens is not [{ Value: not "all" and var text }]) return;
            if (Limit(text) is null) r.AddError($"--limit: found {text}, expected 1 to 1000, or all");
        });
        var vm = new Option<string?>("--vm") { Description = "Only entries about this VM", HelpName = "VM" };
        var host = new Option<string?>("--host") { Description = "Only entries about this member or its VMs", HelpName = "HOST" };
        var kind = new Option<string?>("--kind")
        {
            Description = "Only events whose name contains this word: fence, failed, config",
            HelpName = "WORD",
        };
        var since = Moment("--since", "Start time: 2026-01-31, \"2026-01-31 14:00\", yesterday, 2h", TimeArguments.Since, clock);
        var until = Moment("--until", "End time; a date includes that whole day", TimeArguments.Until, clock);
        var follow = new Option<bool>("--follow") { Description = "Keep printing new entries until interrupted" };
        var evidence = new Option<bool>("--evidence") { Description = "Also show the evidence and the recorded events" };
        var json = new Option<bool>("--json") { Description = "Print JSON, one entry per line" };
        var fold = new Option<bool>("--fold") { Description = "Show each incident and each move as one item" };
        var command = new Command("history", "Show what the cluster decided, when and why")
        {
            vm, host, kind, since, until, limit, follow, evidence, json, fold,
        };
        command.Validators.Add(r =>
        {
            var wantsEntries = r.GetValue(follow) || r.GetValue(evidence) || r.GetValue(json);
            if (r.GetValue(fold) && wantsEntries) r.AddError("--fold cannot be used with --follow, --evidence or --json");
        });
        act(command, (call, parsed) =>
        {
            DateTimeOffset? At(Option<string?> option, Func<string, TimeProvider, DateTimeOffset?> read) =>
                parsed.GetValue(option) is { } text ? read(text, clock) : null;
            var selection = new HistorySelection(
                Limit(parsed.GetRequiredValue(limit)),
                parsed.GetValue(vm),
                parsed.GetValue(host),
                parsed.GetValue(kind),
                At(since, TimeArguments.Since),
                At(until, TimeArguments.Until));
            if (parsed.GetValue(fold)) return HistoryCommand.FoldAsync(call, selection);
            return HistoryCommand.RunAsync(call, selection, parsed.GetValue(follow), parsed.GetValue(evidence), parsed.GetValue(json));
        });
        return command;
    }

    private static int? Limit(string text) => int.TryParse(text, out var n) && n is >= 1 and <= 1000 ? n : null;

    private static Option<string?> Moment(
        string name, string description, Func<string, TimeProvider, DateTimeOffset?> read, TimeProvider clock)
    {
        var option = new Option<string?>(name) { Description = description, HelpName = "WHEN" };
        option.Validators.Add(r =>
        {
            if (r.Tokens is not [{ Value: var text }]) return;
            if (read(text, clock) is null) r.AddError($"{name}: found {text}, expected {TimeArguments.Form}");
        });
        return option;
    }
}
