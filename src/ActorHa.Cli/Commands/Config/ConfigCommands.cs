using System.CommandLine;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Hocon;
using ActorHa.Ports.Api;
using Command = System.CommandLine.Command;

namespace ActorHa.Cli.Commands;

/// <summary>The options of <c>config apply</c>.</summary>
internal sealed record ConfigApplyOptions(bool Yes, string[] AllowOldDisks, bool Overwrite)
{
    /// <summary>Whether a text is applied even if only its comments or layout differ.</summary>
    public bool CommentsCount { get; init; }
}

internal static class ConfigCommands
{
    /// <summary>Where a member's own file is, as the agent's unit names it.</summary>
    private const string OwnFile = "/etc/actorha/actorha.conf";

    public static Command Make(Action<Command, Func<CommandContext, ParseResult, Task<int>>> act)
    {
        var yes = new Option<bool>("--yes") { Description = "Apply without asking" };
        static Argument<string> File() => FileArguments.One("HOCON file with the cluster section, or - for standard input");
        var check = File();
        var diff = File();
        var apply = File();
        var old = new Option<string[]>("--allow-old-disks")
        {
            Description = "Use the file's disks for this VM even if it has newer ones",
            HelpName = "VM",
        };
        var overwrite = new Option<bool>("--overwrite") { Description = "Even if it undoes changes made since the file was written" };
        var sure = new Option<bool>("--yes") { Description = "Apply without asking" };
        var editCommand = new Command("edit", "Edit the current configuration in $EDITOR, then check and apply it") { sure };
        var checkCommand = new Command("check", "Check a file for errors (needs no agent)") { check };
        var diffCommand = new Command("diff", "Show what a file would change") { diff };
        var applyCommand = new Command("apply", "Check a file, show the changes and apply them after confirmation")
        {
            apply, yes, old, overwrite,
        };
        var showCommand = new Command("show", "Print the current configuration");
        act(checkCommand, (call, parsed) => Task.FromResult(Check(call, FileArguments.PathOf(parsed.GetRequiredValue(check)))));
        act(diffCommand, (call, parsed) => DiffAsync(call, FileArguments.PathOf(parsed.GetRequiredValue(diff))));
        act(applyCommand, (call, parsed) =>
        {
            var options = new ConfigApplyOptions(parsed.GetValue(yes), parsed.GetValue(old) ?? [], parsed.GetValue(overwrite));
            return ApplyAsync(call, FileArguments.PathOf(parsed.GetRequiredValue(apply)), options);
        });
        act(editCommand, (call, parsed) => ConfigEditCommand.RunAsync(call, parsed.GetValue(sure)));
        act(showCommand, (call, _) => ShowAsync(call));
        return new("config", "Manage the cluster configuration")
        {
            editCommand, Guests.ConfigKeySetter.Make(act), checkCommand, diffCommand, applyCommand, showCommand,
        };
    }

    public static int Check(CommandContext call, string file)
    {
        var document = HoconDocument.Load(file); // A pipe can be read only once.
        var read = ClusterConfigReader.Read(document);
        var ofMembers = SiteFileCheck.Of(document, read.Config, read.Doubts);
        var isOwnWrong = WarnOfOwn(call, file, document, read.Config, [.. read.Errors, .. ofMembers]);
        var ofThisOne = read.Config is { } known ? SecretCheck.OfOwn(WithMember(call, document), known) : [];
        // A missing password is only a warning, because a member that does not fence with a device does not need it.
        Warn(call, read.Doubts.Warnings.Where(w => ofThisOne.All(e => e.Origin != w.Origin)).Concat(ofThisOne));
        // A placeholder that was not filled in is reported only once for each position.
        var faults = read.Doubts.Faults.Where(f => ofMembers.All(e => e.Origin != f.Origin));
        HoconError[] errors = [.. read.Errors, .. faults, .. ofMembers];
        if (errors.Length > 0 || read.Config is not { } config) return Refuse(call, file, errors);
        call.Terminal.Out.WriteLine(
            $"{file}: OK: {config.Name}, {Count(config.Hosts.Count, "host", "s")}, {Count(config.Witnesses.Count, "witness", "es")}, "
                + $"{Count(config.Vms.Count, "virtual machine", "s")}");
        if (isOwnWrong) call.Terminal.Out.WriteLine("That is the cluster section only: the member section is wrong, as the warnings say.");
        return ExitCodes.Ok;
    }

    /// <summary>
    /// Checks the file's member section, if it has one. Errors there keep the agent from starting, but are only warnings here, because the
    /// cluster section may still be valid.
    /// </summary>
    private static bool WarnOfOwn(
        CommandContext call, string file, HoconDocument document, ClusterConfig? config, IReadOnlyList<HoconError> told)
    {
        var path = Path.GetFullPath(file);
        var isHere = path == call.Terminal.Host.At(OwnFile);
        var folder = Path.GetDirectoryName(path) ?? "";
        Warn(call, SecretCheck.Oddities(document, folder));
        var wrong = SiteFileCheck.OfOwn(document, folder, config, isHere)
            .Where(e => told.All(t => (t.Origin, t.Expected) != (e.Origin, e.Expected)))
            .ToList();
        // If the file has a members section, these warnings were printed with it.
        if (!document.Root.Fields.ContainsKey("members")) Warn(call, SiteFileCheck.WarningsOfOwn(document, folder));
        Warn(call, wrong);
        if (wrong.Count > 0)
            call.Terminal.Error.WriteLine("actorha: with these member settings the agent will not start, or its peers will not hear it");
        return wrong.Count > 0;
    }

    /// <summary>The document if it has a member section; otherwise this machine's own file, if that exists.</summary>
    private static HoconDocument WithMember(CommandContext call, HoconDocument document)
    {
        var own = call.Terminal.Host.At(OwnFile);
        return document.Root.Fields.ContainsKey("member") || !File.Exists(own) ? document : HoconDocument.Load(own);
    }

    public static async Task<int> DiffAsync(CommandContext call, string file) =>
        await DifferenceAsync(call, file, toApply: false) is { } difference && Print(call, difference) >= 0 ? ExitCodes.Ok : ExitCodes.Bad;

    public static async Task<int> ApplyAsync(CommandContext call, string file, ConfigApplyOptions options)
    {
        var (yes, allowOldDisks, overwrite) = options;
        if (await DifferenceAsync(call, file, toApply: true) is not { } difference) return ExitCodes.Bad;
        if (difference.Origin is { Undone.Count: > 0 } stale && !overwrite) return stale.Refuse(call, file);
        if (options.CommentsCount && difference.Lines.Count == 0) difference = difference with { Lines = ["comments or layout"] };
        // An unchanged file with --allow-old-disks is applied, to undo the disk changes that were recorded from a running VM.
        if (Print(call, difference) == 0 && allowOldDisks.Length == 0) return ExitCodes.Ok;
        foreach (var vm in allowOldDisks)
            call.Terminal.Out.WriteLine($"{Terminal.Plain(vm)} gets the disks of this file at its next start, even if it has newer ones");
        var stops = difference.Running.Stopped.Count == 0 ? "Apply" : $"Stop {string.Join(", ", difference.Running.Stopped)}, and apply";
        if (!yes && !call.Terminal.Confirm($"{stops} as configuration {difference.Number + 1}?")) return ExitCodes.Bad;
        var text = difference.Origin?.Sign(difference.Text) ?? difference.Text;
        var command = new ApplyConfigCommand(text, difference.Number, call.Terminal.Operator);
        return await call.SendAsync(ApiContract.ConfigApply, command with { AllowOldDisks = allowOldDisks is [] ? null : allowOldDisks });
    }

    public static async Task<int> ShowAsync(CommandContext call)
    {
        var config = await call.Agent.GetAsync<ConfigDto>(ApiContract.Config, call.Cancel);
        await call.Terminal.Out.WriteLineAsync(config.Number == 0
            ? "# no configuration was applied yet"
            : $"{new ConfigVersionHeader(config.Number, config.Sha256)}");
        var isWhole = config.Text.Length == 0 || config.Text.EndsWith('\n');
        await call.Terminal.Out.WriteAsync(call.Terminal.Page(isWhole ? config.Text : config.Text + "\n"));
        // A file gets only the text, because these comments would be stored with it and grow stale.
        if (call.Terminal.OutputIsTerminal)
            foreach (var line in DerivedValues.Of(config.Text)) await call.Terminal.Out.WriteLineAsync(line);
        return ExitCodes.Ok;
    }

    private sealed record Difference(long Number, IReadOnlyList<string> Lines, string Text, RunningVmImpact Running)
    {
        /// <summary>Null for a file without a version header.</summary>
        public ConfigFileOrigin? Origin { get; init; }
    }

    private static int Print(CommandContext call, Difference difference)
    {
        if (difference.Lines.Count == 0) call.Terminal.Out.WriteLine($"no difference from configuration {difference.Number}");
        else call.Terminal.Out.WriteLine(difference.Number == 0
            ? "no configuration was applied yet; this file adds:"
            : $"difference from configuration {difference.Number}:");
        foreach (var line in difference.Lines) call.Terminal.Out.WriteLine($"  {Terminal.Plain(line)}");
        foreach (var line in difference.Running.Lines) call.Terminal.Out.WriteLine(Terminal.Plain(line));
        if (difference.Origin is { Undone.Count: > 0 } stale) call.Terminal.Out.WriteLine($"note: the file {stale.Problem}");
        return difference.Lines.Count;
    }

    private static async Task<Difference?> DifferenceAsync(CommandContext call, string file, bool toApply)
    {
        if (Read(call, file, toApply) is not { Config: { } wanted } read) return null;
        var current = await call.Agent.GetAsync<ConfigDto>(ApiContract.Config, call.Cancel);
        if (current.Number == 0) return new(0, ConfigDiff.Between(ClusterConfig.None, wanted), read.Text, new([], []));
        var inForce = ClusterConfigReader.Parse(current.Text, $"configuration {current.Number}");
        if (inForce.Config is { } config)
        {
            var changes = Between(config, current.Text, wanted, read.Text);
            return new(current.Number, changes, read.Text, await RunningVmImpact.OfAsync(call, config, wanted))
            {
                Origin = read.Mark is { } mark ? await ConfigFileOrigin.OfAsync(call, file, mark, current, config, wanted) : null,
            };
        }
        foreach (var error in inForce.Errors) await call.Terminal.Error.WriteLineAsync(Terminal.Plain(error.ToString()));
        // Another version has written keys that this one does not know. A comparison with the known part would hide changes.
        if (inForce.Errors.Any(e => e.IsUnknownKey))
        {
            await call.Terminal.Error.WriteLineAsync(
                "actorha: this version cannot read the current configuration; use the same version as the agent");
            return null;
        }
        // An older version accepted this configuration. Let the operator replace it.
        await call.Terminal.Error.WriteLineAsync(
            "actorha: the current configuration is not valid in this version; showing the whole new one");
        return new(current.Number, ConfigDiff.Between(ClusterConfig.None, wanted), read.Text, new([], []));
    }

    /// <summary>
    /// Lists the changes. Removing comments counts as a change only if the current text exceeds today's size limit, because every agent
    /// reads that text at every start.
    /// </summary>
    private static IReadOnlyList<string> Between(ClusterConfig before, string textBefore, ClusterConfig after, string textAfter)
    {
        var lines = ConfigDiff.Between(before, after);
        var shortens = textBefore.Length > ConfigSize.MaxTextLength && textAfter.Length < textBefore.Length;
        return lines.Count == 0 && shortens ? [$"its text: {textBefore.Length} → {textAfter.Length} characters"] : lines;
    }

    private static ClusterConfigResult? Read(CommandContext call, string file, bool toApply)
    {
        var read = ClusterConfigReader.Load(file);
        var faults = read.Doubts.Faults;
        Warn(call, toApply ? read.Doubts.Warnings : [.. faults, .. read.Doubts.Warnings]);
        if (toApply && faults.Count > 0)
        {
            Refuse(call, file, [.. read.Errors, .. faults]);
            return null;
        }
        if (read.WithoutComments)
            call.Terminal.Error.WriteLine(
                $"actorha: {file} has more than {ConfigSize.MaxTextLength} characters: the journal keeps it without its comments");
        if (read.Config is not null) return read;
        Refuse(call, file, read.Errors);
        return null;
    }

    /// <summary>Prints warnings. They do not change the command's result.</summary>
    private static void Warn(CommandContext call, IEnumerable<HoconError> warnings)
    {
        foreach (var warning in warnings) call.Terminal.Error.WriteLine($"warning: {Terminal.Plain(warning.ToString())}");
    }

    private static int Refuse(CommandContext call, string file, IEnumerable<HoconError> found)
    {
        var errors = ConfigErrorList.Once(found);
        foreach (var error in errors) call.Terminal.Error.WriteLine(Terminal.Plain(error.ToString()));
        call.Terminal.Error.WriteLine($"actorha: {Count(errors.Count, "error", "s")} in {file}");
        return ExitCodes.Bad;
    }

    private static string Count(int number, string one, string plural) => $"{number} {one}{(number == 1 ? "" : plural)}";
}
