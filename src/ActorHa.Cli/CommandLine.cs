using System.CommandLine;
using System.CommandLine.Completions;
using ActorHa.Cli.Commands;
using ActorHa.Cli.Procedures;
using ActorHa.Cli.Witness;
using ActorHa.Hocon;
using ActorHa.Import;
using ActorHa.Ports.Api;

namespace ActorHa.Cli;

/// <summary>Defines the commands of <c>actorha</c>, and turns every failure into an exit code.</summary>
public sealed class CommandLine
{
    private const int BrokenPipe = 32; // EPIPE
    private const string MayBeTaken = "a command may still have been accepted";

    /// <summary>
    /// The time that a command gets after Ctrl-C to print its last message. A command that is blocked, as on a silent pipe, is then
    /// abandoned.
    /// </summary>
    private static readonly TimeSpan InterruptGrace = TimeSpan.FromSeconds(0.5);

    private readonly Terminal _terminal;
    private readonly RootCommand _root = new($"""
        Inspect and operate an ActorHa high-availability cluster through the agent on this machine.

        {ExitCodes.Help}
        """);

    private readonly Option<string?> _socket = FileArguments.Option(
        "--socket", "PATH", $"Socket of the agent (default: ACTORHA_SOCKET, else {ApiContract.DefaultSocket})");

    private readonly Option<string> _timeout = new("--timeout")
    {
        Description = "Timeout for each request to the agent",
        HelpName = "DURATION",
        Recursive = true,
        DefaultValueFactory = _ => $"{AgentClient.DefaultTimeoutSeconds}s",
    };

    /// <param name="terminal">Where results go and answers come from.</param>
    public CommandLine(Terminal terminal)
    {
        _terminal = terminal;
        CheckDuration(_timeout, TimeSpan.FromMilliseconds(100), TimeSpan.FromHours(1));
        _socket.Recursive = true;
        _root.Options.Add(_socket);
        _root.Options.Add(_timeout);
        _root.Subcommands.Add(Status());
        _root.Subcommands.Add(Alarm());
        _root.Subcommands.Add(Protection());
        _root.Subcommands.Add(ForecastCommand.Make(Act));
        foreach (var command in ObserveCommands.Make(Act)) _root.Subcommands.Add(command);
        _root.Subcommands.Add(HistoryOptions.Make(Act, terminal.Clock));
        _root.Subcommands.Add(ConfigCommands.Make(Act));
        _root.Subcommands.Add(BackupCommand.Make(Act));
        _root.Subcommands.Add(VmCommands.Make(Act, For("Resume them after this time (default: 1h)")));
        _root.Subcommands.Add(ReplicaCommands.Make(Act));
        _root.Subcommands.Add(Maintenance());
        _root.Subcommands.Add(StandbyCommands.Make(Act));
        _root.Subcommands.Add(ClusterCommands.Make(Act, For("Start again after this time, even if no host has rebooted: 30m, 2h")));
        _root.Subcommands.Add(Power());
        _root.Subcommands.Add(Fence());
        _root.Subcommands.Add(Journal());
        _root.Subcommands.Add(Host());
        _root.Subcommands.Add(Notify());
        _root.Subcommands.Add(DashboardCommands.Make(Act));
        _root.Subcommands.Add(ImportCommands.Make(Act));
        _root.Subcommands.Add(HookCommands.Make(Act));
        var setup = new Setup.SetupCommands(Act);
        foreach (var command in new[] { setup.Init(), setup.Join(), setup.Member(), setup.Secrets(), setup.Watchdog() })
            _root.Subcommands.Add(command);
        _root.Subcommands.Add(WitnessCommands.Make(Act));
        _root.Subcommands.Add(Doctor.DoctorCommand.Make(Act));
        _root.Subcommands.Add(new SelfTestCommand().Make(Act));
    }

    /// <summary>Runs one command line and gives the exit code.</summary>
    public async Task<int> RunAsync(IReadOnlyList<string> args, CancellationToken cancel = default)
    {
        if (args is [ManPage.Directive]) return ManPage.Write(_root, _terminal.Out);
        // People often try "help COMMAND" first.
        if (args is ["help", ..]) args = [.. args.Skip(1), "--help"];
        var parsed = _root.Parse(args, new ParserConfiguration { ResponseFileTokenReplacer = null });
        if (parsed.Errors.Count > 0)
        {
            var meant = UsageHints.Explain(parsed, _root);
            foreach (var why in meant is null ? parsed.Errors.Select(e => e.Message) : [meant])
                await _terminal.Error.WriteLineAsync($"actorha: {Terminal.Plain(why)}", CancellationToken.None);
            await _terminal.Error.WriteLineAsync("actorha: run with --help for usage", CancellationToken.None);
            return ExitCodes.Bad;
        }
        var how = new InvocationConfiguration
        {
            Output = _terminal.Out,
            Error = _terminal.Error,
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = parsed.CommandResult.Command.Name switch
            {
                SelfTestCommand.Name => SelfTestCommand.CleanUpTime,
                // It handles the signals itself.
                WitnessCommands.Run => null,
                _ => InterruptGrace,
            },
        };
        try
        {
            return await parsed.InvokeAsync(how, cancel);
        }
        catch (Exception e)
        {
            return await FailAsync(_terminal, e);
        }
    }

    private Command Status()
    {
        var json = new Option<bool>("--json") { Description = "Print JSON" };
        var watch = new Option<bool>("--watch") { Description = "Refresh every 2 s until interrupted" };
        var command = new Command("status", "Show members, VMs and alarms; for exit code 4 see actorha --help") { json, watch };
        Act(command, (call, parsed) => StatusCommand.RunAsync(call, parsed.GetValue(json), parsed.GetValue(watch)));
        return command;
    }

    private Command Alarm()
    {
        var name = new Argument<string?>("NAME")
        {
            Description = "Alarm name, or recover for the page on recovery; omit it for the troubleshooting guide",
            Arity = ArgumentArity.ZeroOrOne,
            HelpName = "NAME",
        };
        name.CompletionSources.Add(_ => AlarmCommand.Names.Select(n => new CompletionItem(n)));
        var command = new Command("alarm", "Show an alarm's runbook (needs no agent)") { name };
        Act(command, (call, parsed) => Task.FromResult(AlarmCommand.Run(call, parsed.GetValue(name))));
        return command;
    }

    private Command Protection()
    {
        var json = new Option<bool>("--json") { Description = "Print JSON" };
        var command = new Command("protection", "Show whether each host can be fenced now; exits with code 4 if one cannot") { json };
        Act(command, (call, parsed) => ProtectionCommand.RunAsync(call, parsed.GetValue(json)));
        return command;
    }

    private static Option<string?> For(string description)
    {
        var length = new Option<string?>("--for") { Description = description, HelpName = "DURATION" };
        CheckDuration(length, TimeSpan.FromSeconds(1)); // it is sent in whole seconds
        return length;
    }

    private Command Maintenance()
    {
        var length = For("End maintenance automatically after this time: 30m, 2h");
        var on = new Command("on", "Begin maintenance: nothing is started, stopped or fenced") { length };
        var off = new Command("off", "End maintenance");
        Act(on, (call, parsed) => MaintenanceCommands.BeginAsync(
            call, parsed.GetValue(length) is { } text && Units.TryDuration(text, out var d) ? (long)d.TotalSeconds : null));
        Act(off, (call, _) => call.SendAsync(ApiContract.Maintenance, new MaintenanceCommand(false, null, _terminal.Operator)));
        return new("maintenance", "Suspend automatic actions in the whole cluster") { on, off };
    }

    private Command Power()
    {
        var group = new Command("power", "Power a host on or off through its fence device");
        foreach (var (word, action, description) in new[]
        {
            ("off", PowerAction.Off, "Force the power off, without a shutdown"),
            ("on", PowerAction.On, "Power a host on through its fence device, if need be without quorum"),
        })
        {
            var host = new Argument<string>("HOST") { Description = "Host name" };
            var yes = Yes("Do not ask for confirmation");
            var force = new Option<bool>("--force") { Description = "Even if guests run on the host; their unwritten data is lost" };
            var command = new Command(word, description) { host, yes };
            if (action == PowerAction.Off) command.Options.Add(force);
            Act(command, async (call, parsed) =>
            {
                var name = parsed.GetRequiredValue(host);
                var question = action == PowerAction.Off ? $"Cut the power of {name}, and everything running on it?" : $"Switch {name} on?";
                if (!parsed.GetValue(yes) && action == PowerAction.Off) await PowerWarnings.OfPowerOffAsync(call, name);
                if (action == PowerAction.On) await PowerWarnings.OfPowerOnAsync(call, name);
                var order = new PowerCommand(name, action, _terminal.Operator, action == PowerAction.Off && parsed.GetValue(force));
                if (!parsed.GetValue(yes) && await call.ConfirmAsync(ApiContract.Power, order, question) is { } end) return end;
                return await call.TellAsync(await call.PostWhenPossibleAsync(ApiContract.Power, order));
            });
            group.Subcommands.Add(command);
        }
        return group;
    }

    private Command Host()
    {
        var host = new Argument<string>("HOST") { Description = "Host name" };
        var release = new Command("release", "Reset a host's fence count and end its quarantine") { host };
        Act(release, (call, parsed) =>
            call.SendAsync(ApiContract.HostRelease, new HostReleaseCommand(parsed.GetRequiredValue(host), _terminal.Operator)));
        var evacuate = new Command("evacuate", "Run by systemd at shutdown: with shutdown = migrate, wait until this host's VMs have left");
        Act(evacuate, (call, _) => EvacuateCommands.RunAsync(call));
        return new("host", "Manage hosts") { release, evacuate };
    }

    private Command Fence()
    {
        var host = new Argument<string>("HOST") { Description = "Host name" };
        var confirm =
            new Command("confirm", "Confirm that a host is physically disconnected from power, so that its VMs fail over") { host };
        Act(confirm, (call, parsed) => FenceConfirmCommands.RunAsync(call, parsed.GetRequiredValue(host)));
        var drilled = new Argument<string>("HOST") { Description = "Host name; it must have no VMs" };
        var yes = Yes("Do not ask for confirmation");
        var watchdog = new Option<bool>("--watchdog") { Description = "Test the host's watchdog instead: let it reset the host" };
        var force = new Option<bool>("--force") { Description = "Even under unmanaged guests, or if an untested plug may cut others" };
        var drill = new Command("drill", "Test fencing: power an empty host off and on again, and time each step")
        {
            drilled, watchdog, force, yes,
        };
        Act(drill, async (call, parsed) =>
        {
            var name = parsed.GetRequiredValue(drilled);
            var question = parsed.GetValue(watchdog)
                ? $"Let the watchdog of {name} reset it, without a shutdown?"
                : $"Cut the power of {name} and switch it on again?";
            if (!parsed.GetValue(yes)) await PowerWarnings.OfPowerOffAsync(call, name);
            var path = parsed.GetValue(watchdog) ? ApiContract.WatchdogDrill : ApiContract.FenceDrill;
            var order = new FenceDrillCommand(name, _terminal.Operator) { Force = parsed.GetValue(force) };
            if (!parsed.GetValue(yes) && await call.ConfirmAsync(path, order, question) is { } end) return end;
            return await FenceDrillCommands.RunAsync(call, path, order);
        });
        var probed = new Argument<string>("HOST") { Description = "Host name" };
        var record = new Option<string>("--record") { Description = "Save the whole answers, without passwords", HelpName = "FILE" };
        var probe = new Command("probe", "Show what a host's fence devices answer this member; nothing is switched") { probed, record };
        Act(probe, (call, parsed) => FenceProbeCommand.RunAsync(call, parsed.GetRequiredValue(probed), parsed.GetValue(record)));
        return new("fence", "Test fencing, or confirm a power-off manually") { confirm, drill, probe };
    }

    private Command Notify()
    {
        var test = new Command("test", "Send a test notification from this member to every channel in cluster.notify");
        Act(test, (call, _) => call.SendAsync(ApiContract.NotifyTest, new NotifyTestCommand(_terminal.Operator)));
        return new("notify", "Manage notifications of alarms and failovers") { test };
    }

    private Command Journal()
    {
        var accept = new Command("accept", "Accept a journal restored from a backup; newer entries are lost permanently");
        Act(accept, (call, _) => JournalAcceptCommands.RunAsync(call));
        return new("journal", "Manage the journal") { accept };
    }

    private static Option<bool> Yes(string description) => new("--yes") { Description = description };

    private static void CheckDuration<T>(Option<T> option, TimeSpan least, TimeSpan? most = null) => option.Validators.Add(result =>
    {
        if (result.Tokens.Count == 1
            && (!Units.TryDuration(result.Tokens[0].Value, out var duration) || duration < least || duration > most))
            result.AddError($"{option.Name}: found {result.Tokens[0].Value}, expected {Units.DurationForm} "
                + $"of at least {Units.Print(least)}{(most is { } m ? $" and at most {m.TotalHours:0}h" : "")}");
    });

    // The action runs on another thread, so that the first Ctrl-C ends the program even while it blocks on a pipe or a prompt.
    private void Act(Command command, Func<CommandContext, ParseResult, Task<int>> act) =>
        command.SetAction((parsed, cancel) => Task.Run(async () =>
    {
        var path = parsed.GetValue(_socket) ?? _terminal.DefaultSocket;
        Units.TryDuration(parsed.GetRequiredValue(_timeout), out var requestTimeout);
        var agent = new AgentClient(path, requestTimeout) { StartWait = WaitsForAgent(command) ? new(_terminal, requestTimeout) : null };
        return await act(new CommandContext(_terminal, agent, cancel), parsed);
    }, CancellationToken.None));

    /// <summary>Monitoring systems, hooks and systemd need their answer at once. init and join start the agent themselves.</summary>
    private bool WaitsForAgent(Command command) => command.Name switch
    {
        "status" => _terminal.OutputIsTerminal,
        "request" or "fence-peer" or "evacuate" or "init" or "join" => false,
        _ => true,
    };

    // This is the only place where failures become exit codes.
    internal static async Task<int> FailAsync(Terminal terminal, Exception failure)
    {
        var (code, why) = failure switch
        {
            NoAnswerException e => (ExitCodes.NoAnswer, e.Message),
            ProcedureException e => (ExitCodes.Refused, Terminal.Plain(e.Message)),
            BadRequestException or InvalidChangeException => (ExitCodes.Bad, failure.Message),
            IOException { HResult: BrokenPipe } => (ExitCodes.Ok, ""), // The reader, such as head, has seen enough.
            // The disk is full, or the output is closed.
            IOException or UnauthorizedAccessException => (ExitCodes.NoAnswer,
                $"the output cannot be written: {failure.Message}; {MayBeTaken}"),
            OperationCanceledException => (ExitCodes.NoAnswer, $"interrupted; {MayBeTaken}"),
            // The answer lacks required fields: another program owns the socket, or the agent's version is incompatible.
            _ => (ExitCodes.NoAnswer, $"the agent's answer cannot be understood (internal error {failure.GetType().Name}); {MayBeTaken}"),
        };
        try
        {
            if (why.Length > 0) await terminal.Error.WriteLineAsync($"actorha: {why}");
        }
        catch (IOException)
        {
            // The message cannot be printed, but the exit code still reports the failure.
        }
        return code;
    }
}
