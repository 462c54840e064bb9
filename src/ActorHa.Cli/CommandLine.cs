using System.CommandLine;
using System.CommandLine.Completions;
using ActorHa.Cli.Commands;
using ActorHa.Hocon;
using ActorHa.Ports.Api;

namespace ActorHa.Cli;

/// <summary>The words of <c>actorha</c>: which commands there are, and how every failure becomes an exit code.</summary>
public sealed class CommandLine
{
    private const int BrokenPipe = 32; // EPIPE
    private const string MayBeTaken = "a command may have been taken all the same";

    /// <summary>
    /// An interrupted command has said by then what it has to; what cannot be interrupted (a pipe that says nothing) is left.
    /// </summary>
    private static readonly TimeSpan LastWords = TimeSpan.FromSeconds(0.5);

    private readonly Terminal terminal;
    private readonly RootCommand root = new($"""
        Looks at and operates an ActorHa cluster through the agent on this machine.

        {ExitCodes.Help}
        """);

    private readonly Option<string?> socket = FileWords.Option(
        "--socket", "PATH", $"Socket of the agent (default: ACTORHA_SOCKET, else {ApiContract.DefaultSocket})");

    private readonly Option<string> timeout = new("--timeout")
    {
        Description = "How long the agent may take for one answer",
        HelpName = "DURATION",
        Recursive = true,
        DefaultValueFactory = _ => "10s",
    };

    /// <param name="terminal">Where results go and answers come from.</param>
    public CommandLine(Terminal terminal)
    {
        this.terminal = terminal;
        CheckDuration(timeout, TimeSpan.FromMilliseconds(100), TimeSpan.FromHours(1));
        socket.Recursive = true;
        root.Options.Add(socket);
        root.Options.Add(timeout);
        root.Subcommands.Add(Status());
        root.Subcommands.Add(Alarm());
        root.Subcommands.Add(Protection());
        root.Subcommands.Add(History());
        root.Subcommands.Add(Config());
        root.Subcommands.Add(Vm());
        root.Subcommands.Add(Maintenance());
        root.Subcommands.Add(Standby());
        root.Subcommands.Add(Power());
        root.Subcommands.Add(Fence());
        root.Subcommands.Add(Journal());
        root.Subcommands.Add(Host());
        root.Subcommands.Add(Notify());
        root.Subcommands.Add(Import());
        root.Subcommands.Add(HookCommands.Make(Act));
    }

    /// <summary>Runs one command line and gives the exit code.</summary>
    public async Task<int> RunAsync(IReadOnlyList<string> args, CancellationToken cancel = default)
    {
        // What people try first where a program has commands.
        if (args is ["help", ..]) args = [.. args.Skip(1), "--help"];
        var parsed = root.Parse(args, new ParserConfiguration { ResponseFileTokenReplacer = null });
        if (parsed.Errors.Count > 0)
        {
            var meant = Misspelt.Explain(parsed, root);
            foreach (var why in meant is null ? parsed.Errors.Select(e => e.Message) : [meant])
                await terminal.Error.WriteLineAsync($"actorha: {Terminal.Plain(why)}");
            await terminal.Error.WriteLineAsync("actorha: --help shows what is understood");
            return ExitCodes.Bad;
        }
        var how = new InvocationConfiguration
        {
            Output = terminal.Out,
            Error = terminal.Error,
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = LastWords,
        };
        try
        {
            return await parsed.InvokeAsync(how, cancel);
        }
        catch (Exception e)
        {
            return await FailAsync(e);
        }
    }

    private Command Status()
    {
        var json = new Option<bool>("--json") { Description = "The agent's answer as it is" };
        var watch = new Option<bool>("--watch") { Description = "Again every 2 s, until interrupted" };
        var command = new Command("status", "Members, virtual machines, alarms. Exit code 4 when not quorate, not configured or not protected") { json, watch };
        Act(command, (call, parsed) => StatusCommand.RunAsync(call, parsed.GetValue(json), parsed.GetValue(watch)));
        return command;
    }

    private Command Alarm()
    {
        var name = new Argument<string?>("NAME")
        {
            Description = "As status shows it; without it, what to look at first",
            Arity = ArgumentArity.ZeroOrOne,
            HelpName = "NAME",
        };
        name.CompletionSources.Add(_ => AlarmPages.Names.Select(n => new CompletionItem(n)));
        var command = new Command("alarm", "What an alarm means, and the way out; needs no agent") { name };
        Act(command, (call, parsed) => Task.FromResult(AlarmCommand.Run(call, parsed.GetValue(name))));
        return command;
    }

    private Command Protection()
    {
        var json = new Option<bool>("--json") { Description = "For programs" };
        var command = new Command("protection", "Whether each host could be fenced now, and how that is known. Exit code 4 when one could not") { json };
        Act(command, (call, parsed) => ProtectionCommand.RunAsync(call, parsed.GetValue(json)));
        return command;
    }

    private Command History()
    {
        var limit = new Option<string>("--limit")
        {
            Description = "How many entries, the newest ones; all: every one",
            HelpName = "N",
            DefaultValueFactory = _ => "20",
        };
        limit.Validators.Add(r =>
        {
            if (r.Tokens is not [{ Value: not "all" and var text }]) return;
            if (Limit(text) is null) r.AddError($"--limit: found {text}, expected 1 to 1000, or all");
        });
        var vm = new Option<string?>("--vm") { Description = "Only what happened to this virtual machine", HelpName = "VM" };
        var host = new Option<string?>("--host") { Description = "Only what happened to this member, or on it", HelpName = "HOST" };
        var kind = new Option<string?>("--kind")
        {
            Description = "Only facts with this in their names: fence, failed, config",
            HelpName = "WORD",
        };
        var since = Moment("--since", "From then on: 2026-01-31, \"2026-01-31 14:00\", yesterday, 2h", Moments.Since);
        var until = Moment("--until", "Until then; a day counts to its end", Moments.Until);
        var follow = new Option<bool>("--follow") { Description = "Then wait for new ones, until interrupted" };
        var evidence = new Option<bool>("--evidence") { Description = "Also on what grounds, and what became a fact" };
        var json = new Option<bool>("--json") { Description = "One entry per line" };
        var command = new Command("history", "What was decided, when, by whom and why; ever since the cluster began")
        {
            vm, host, kind, since, until, limit, follow, evidence, json,
        };
        Act(command, (call, parsed) =>
        {
            DateTimeOffset? At(Option<string?> option, Func<string, TimeProvider, DateTimeOffset?> read) =>
                parsed.GetValue(option) is { } text ? read(text, terminal.Clock) : null;
            var wish = new HistoryWish(
                Limit(parsed.GetRequiredValue(limit)),
                parsed.GetValue(vm),
                parsed.GetValue(host),
                parsed.GetValue(kind),
                At(since, Moments.Since),
                At(until, Moments.Until));
            return HistoryCommand.RunAsync(call, wish, parsed.GetValue(follow), parsed.GetValue(evidence), parsed.GetValue(json));
        });
        return command;
    }

    private static int? Limit(string text) => int.TryParse(text, out var n) && n is >= 1 and <= 1000 ? n : null;

    private Option<string?> Moment(string name, string description, Func<string, TimeProvider, DateTimeOffset?> read)
    {
        var option = new Option<string?>(name) { Description = description, HelpName = "WHEN" };
        option.Validators.Add(r =>
        {
            if (r.Tokens is not [{ Value: var text }]) return;
            if (read(text, terminal.Clock) is null) r.AddError($"{name}: found {text}, expected {Moments.Form}");
        });
        return option;
    }

    private Command Config()
    {
        var yes = Yes("Apply without asking");
        static Argument<string> File() => FileWords.One("HOCON with the cluster's part; - is standard input");
        var check = File();
        var diff = File();
        var apply = File();
        var old = new Option<string[]>("--allow-old-disks") { Description = "Give it the file's disks even if it has newer ones", HelpName = "VM" };
        var checkCommand = new Command("check", "Checks a file; needs no agent") { check };
        var diffCommand = new Command("diff", "What a file would change") { diff };
        var applyCommand = new Command("apply", "Checks a file, prints the difference, asks, puts it in force") { apply, yes, old };
        var showCommand = new Command("show", "The configuration in force");
        Act(checkCommand, (call, parsed) => Task.FromResult(ConfigCommands.Check(call, FileWords.PathOf(parsed.GetRequiredValue(check)))));
        Act(diffCommand, (call, parsed) => ConfigCommands.DiffAsync(call, FileWords.PathOf(parsed.GetRequiredValue(diff))));
        Act(applyCommand, (call, parsed) =>
            ConfigCommands.ApplyAsync(call, FileWords.PathOf(parsed.GetRequiredValue(apply)), parsed.GetValue(yes), parsed.GetValue(old) ?? []));
        Act(showCommand, (call, _) => ConfigCommands.ShowAsync(call));
        return new("config", "The one configuration of the cluster") { checkCommand, diffCommand, applyCommand, showCommand };
    }

    private Command Vm()
    {
        var group = new Command("vm", "Starts, stops and moves virtual machines");
        foreach (var (word, action, description) in new[]
        {
            ("start", VmAction.Start, "It is wanted: started where it fits"),
            ("stop", VmAction.Stop, "It is stopped and stays so"),
            ("move", VmAction.Move, "To another host"),
        })
        {
            var vm = new Argument<string>("VM") { Description = "Its name" };
            var host = new Argument<string?>("HOST") { Description = "Where to; without it, where it fits best", Arity = ArgumentArity.ZeroOrOne };
            var command = new Command(word, description) { vm };
            if (action == VmAction.Move) command.Arguments.Add(host);
            Act(command, (call, parsed) => call.SendAsync(ApiContract.Vm,
                new VmCommand(parsed.GetRequiredValue(vm), action, action == VmAction.Move ? parsed.GetValue(host) : null, terminal.Operator)));
            group.Subcommands.Add(command);
        }
        return group;
    }

    private Command Maintenance()
    {
        var length = new Option<string?>("--for") { Description = "It ends by itself after this: 30m, 2h", HelpName = "DURATION" };
        CheckDuration(length, TimeSpan.FromSeconds(1)); // it is sent in whole seconds
        var on = new Command("on", "Hands off: nothing is started, stopped or fenced") { length };
        var off = new Command("off", "Hands on again");
        Act(on, (call, parsed) => call.SendAsync(ApiContract.Maintenance,
            new MaintenanceCommand(true, parsed.GetValue(length) is { } text && Units.TryDuration(text, out var d) ? (long)d.TotalSeconds : null, terminal.Operator)));
        Act(off, (call, _) => call.SendAsync(ApiContract.Maintenance, new MaintenanceCommand(false, null, terminal.Operator)));
        return new("maintenance", "Keeps the cluster's hands off while people work") { on, off };
    }

    private Command Standby()
    {
        var group = new Command("standby", "Empties a host for planned work");
        foreach (var (word, on, description) in new[]
        {
            ("on", true, "Its virtual machines move away one by one; it takes one only where no other host can"),
            ("off", false, "It takes virtual machines again; none comes back by itself"),
        })
        {
            var host = new Argument<string>("HOST") { Description = "Its name" };
            var command = new Command(word, description) { host };
            Act(command, (call, parsed) => call.SendAsync(ApiContract.Standby, new StandbyCommand(parsed.GetRequiredValue(host), on, terminal.Operator)));
            group.Subcommands.Add(command);
        }
        return group;
    }

    private Command Power()
    {
        var group = new Command("power", "Switches a host by its fence device");
        foreach (var (word, action, description) in new[]
        {
            ("off", PowerAction.Off, "Forced off, without asking the host"),
            ("on", PowerAction.On, "On"),
        })
        {
            var host = new Argument<string>("HOST") { Description = "Its name" };
            var yes = Yes("Switch without asking");
            var force = new Option<bool>("--force") { Description = "Also when it owns virtual machines; what they have not written is lost" };
            var command = new Command(word, description) { host, yes };
            if (action == PowerAction.Off) command.Options.Add(force);
            Act(command, async (call, parsed) =>
            {
                var name = parsed.GetRequiredValue(host);
                if (!parsed.GetValue(yes) && !terminal.Confirm(action == PowerAction.Off ? $"Cut the power of {name}, with all that runs there?" : $"Switch {name} on?")) return ExitCodes.Bad;
                return await call.SendAsync(ApiContract.Power, new PowerCommand(name, action, terminal.Operator, action == PowerAction.Off && parsed.GetValue(force)));
            });
            group.Subcommands.Add(command);
        }
        return group;
    }

    private Command Host()
    {
        var host = new Argument<string>("HOST") { Description = "Its name" };
        var release = new Command("release", "Forgets its fences: a host in quarantine is admitted again") { host };
        Act(release, (call, parsed) => call.SendAsync(ApiContract.HostRelease, new HostReleaseCommand(parsed.GetRequiredValue(host), terminal.Operator)));
        return new("host", "Hosts as a whole") { release };
    }

    private Command Fence()
    {
        var host = new Argument<string>("HOST") { Description = "Its name" };
        var confirm = new Command("confirm", "States that the power of a host is physically removed; its virtual machines then start elsewhere") { host };
        Act(confirm, (call, parsed) => FenceConfirmCommands.RunAsync(call, parsed.GetRequiredValue(host)));
        var drilled = new Argument<string>("HOST") { Description = "Its name; it must own no virtual machines" };
        var yes = Yes("Drill without asking");
        var drill = new Command("drill", "Switches a host without virtual machines off and on again, proves and measures it") { drilled, yes };
        Act(drill, async (call, parsed) =>
        {
            var name = parsed.GetRequiredValue(drilled);
            if (!parsed.GetValue(yes) && !terminal.Confirm($"Cut the power of {name} and switch it on again?")) return ExitCodes.Bad;
            return await FenceDrillCommands.RunAsync(call, name);
        });
        return new("fence", "Shows that fencing works, or stands in for it") { confirm, drill };
    }

    private Command Notify()
    {
        var test = new Command("test", "Sends a notice by each way of cluster.notify, from this member, and says who took it");
        Act(test, (call, _) => call.SendAsync(ApiContract.NotifyTest, new NotifyTestCommand(terminal.Operator)));
        return new("notify", "Tells people of alarms and recoveries") { test };
    }

    private Command Import()
    {
        var group = new Command("import", "Configurations of other programs as one of ActorHa's; needs no agent");
        var file = FileWords.One("A cluster.conf");
        const string cman = "Hosts, fencing and virtual machines of cman and rgmanager (Red Hat Cluster, Proxmox VE 2 and 3)";
        Source("cluster-conf", cman, file, false,
            (call, parsed, wish) => ImportCommands.ClusterConf(call, FileWords.PathOf(parsed.GetRequiredValue(file)), wish));
        var domains = FileWords.Several("Domains as virsh dumpxml --inactive writes them (- out of a pipe), or /etc/libvirt/qemu");
        Source("libvirt", "Virtual machines of libvirt", domains, true,
            (call, parsed, wish) => ImportCommands.Libvirt(call, [.. parsed.GetRequiredValue(domains).Select(FileWords.PathOf)], wish));
        var configs = FileWords.Several("/etc/pve or a copy, or files as 101.conf, storage.cfg, corosync.conf");
        Source("proxmox", "Virtual machines of Proxmox VE", configs, true,
            (call, parsed, wish) => ImportCommands.Proxmox(call, parsed.GetRequiredValue(configs), wish));
        return group;

        void Source(string name, string description, Argument sources, bool hasVms, Func<Call, ParseResult, ImportWish, int> import)
        {
            var output = FileWords.Option("--output", "FILE", "A new file for the configuration, in place of standard output");
            var secrets = FileWords.Option(
                "--secrets", "DIR", "Folder for passwords, each in a file of its own; without it they are left out");
            var clusterConf = FileWords.Option("--cluster-conf", "FILE", "A cluster.conf that knows the hosts");
            var vmsOnly = new Option<bool>("--vms-only") { Description = "Only the virtual machines, for a cluster that there is" };
            var command = new Command(name, description) { output, secrets };
            command.Arguments.Add(sources);
            if (hasVms)
            {
                command.Options.Add(clusterConf);
                command.Options.Add(vmsOnly);
            }
            Act(command, (call, parsed) => Task.FromResult(import(call, parsed, new(
                parsed.GetValue(output),
                parsed.GetValue(secrets),
                hasVms ? parsed.GetValue(clusterConf) : null,
                hasVms && parsed.GetValue(vmsOnly)))));
            group.Subcommands.Add(command);
        }
    }

    private Command Journal()
    {
        var accept = new Command("accept", "States that the journal was put back to an older state, and that what it lacks is lost for good");
        Act(accept, (call, _) => JournalAcceptCommands.RunAsync(call));
        return new("journal", "The journal itself") { accept };
    }

    private static Option<bool> Yes(string description) => new("--yes") { Description = description };

    private static void CheckDuration<T>(Option<T> option, TimeSpan least, TimeSpan? most = null) => option.Validators.Add(result =>
    {
        if (result.Tokens.Count == 1 && (!Units.TryDuration(result.Tokens[0].Value, out var duration) || duration < least || duration > most))
            result.AddError($"{option.Name}: found {result.Tokens[0].Value}, expected {Units.DurationForm} of at least {Units.Print(least)}{(most is { } m ? $" and at most {m.TotalHours:0}h" : "")}");
    });

    // On a thread of its own: whatever it waits for (a pipe, an answer typed by a person), the first interruption ends it.
    private void Act(Command command, Func<Call, ParseResult, Task<int>> act) => command.SetAction((parsed, cancel) => Task.Run(async () =>
    {
        var ofShell = terminal.Variable("ACTORHA_SOCKET") is { Length: > 0 } named ? named : null;
        var path = parsed.GetValue(socket) ?? ofShell ?? ApiContract.DefaultSocket;
        Units.TryDuration(parsed.GetRequiredValue(timeout), out var patience);
        var agent = new AgentClient(path, patience);
        return await act(new Call(terminal, agent, cancel), parsed);
    }, CancellationToken.None));

    // One place where failures become exit codes.
    private async Task<int> FailAsync(Exception failure)
    {
        var (code, why) = failure switch
        {
            NoAnswerException e => (ExitCodes.NoAnswer, e.Message),
            BadRequestException e => (ExitCodes.Bad, e.Message),
            IOException { HResult: BrokenPipe } => (ExitCodes.Ok, ""), // head, grep -m1: who reads has seen enough
            // A full disk, a closed output.
            IOException or UnauthorizedAccessException => (ExitCodes.NoAnswer,
                $"the output cannot be written: {failure.Message}; {MayBeTaken}"),
            OperationCanceledException => (ExitCodes.NoAnswer, $"interrupted; {MayBeTaken}"),
            // An answer that lacks what every agent says: somebody else has that socket, or a version that nobody thought of.
            _ => (ExitCodes.NoAnswer,
                $"the agent's answer cannot be understood ({failure.GetType().Name}: {Terminal.Plain(failure.Message)}); {MayBeTaken}"),
        };
        try
        {
            if (why.Length > 0) await terminal.Error.WriteLineAsync($"actorha: {why}");
        }
        catch (IOException)
        {
            // Nobody can be told; the code still says it.
        }
        return code;
    }
}
