using System.CommandLine;
using System.Text.Json;
using ActorHa.Cli.Commands;
using ActorHa.Hocon;
using ActorHa.Import;
using ActorHa.Setup;

namespace ActorHa.Cli.Setup;

/// <summary>The commands that create a cluster and change its members.</summary>
/// <param name="act">Sets a command's action.</param>
internal sealed class SetupCommands(Action<Command, Func<CommandContext, ParseResult, Task<int>>> act)
{
    public Command Init()
    {
        var name = Text("--name", "NAME", "Name of the cluster");
        var hosts = Texts("--host", "NAME=ADDRESS", "A host, also as a host name; repeat it for each. Proxmox VE's nodes are found");
        var witness = Text("--witness", "NAME=ADDRESS", "The witness, which may be a third Proxmox VE node; two hosts need one");
        var memory = Text("--memory", "SIZE", "Memory for VMs on each host (default: this host's, less 2G and ZFS's cache)");
        var fence = Text("--fence", "KIND", $"The fence device: {string.Join(", ", InitFenceQuestions.Kinds)}");
        var watchdog = Text("--watchdog", "ANSWER", "Use the hosts' watchdogs beside the fence device: yes, or no (default with --yes)");
        var address = Text("--fence-address", "ADDRESS", "IP address of a Modular Server's chassis");
        var user = Text("--fence-user", "USER", "The fence device's user");
        var password = FileArguments.Option("--fence-password-file", "FILE", "File with that user's password");
        var plugs = Texts("--plug", "HOST=PLUG", "Each host's slot, its BMC's ADDRESS[,FINGERPRINT], or its smart plug's ADDRESS,MAC");
        var config = FileArguments.Option("--config", "FILE", "Use this cluster section instead of generating one");
        var noVms = new Option<bool>("--no-vms") { Description = "Do not add the VMs that are found" };
        var hook = Text("--hook", "ANSWER", "Install Proxmox VE's hook on the hosts when observe mode ends: yes (default) or no");
        var dashboard = Text("--dashboard", "ANSWER", "Serve the dashboard on every member: yes, or no (default with --yes)");
        var sleep = Text("--disable-sleep", "ANSWER", "Mask systemd's sleep targets on each host: yes, or no (default with --yes)");
        var fences = Text("--witness-fences", "ANSWER", "Give the witness the fence passwords: yes, or no (default)");
        var notify = Text("--notify", "TARGET", $"Where notifications go: {InitNotifyQuestion.Form} (default on Proxmox VE: local-mail)");
        var server = Text("--mail-server", "HOST:PORT", "The mail server for that address");
        var clearMmp = Text("--clear-mmp", "ANSWER", "Let containers fail over without ext4's wait: yes, or no (default)");
        var secrets = Texts("--secret-file", "NAME=FILE", "File with one device's own password, such as bmc-pve2-password=FILE");
        var json = Json();
        var adopt = new Option<bool>("--adopt") { Description = "Move this member from an installation by hand to the package" };
        var key = FileArguments.Option("--ca-key", "FILE", "With --adopt: the CA's key, to renew certificates and add members");
        var yes = Yes();
        var command = new Command("init", "Create a cluster on its first host, and print a join command for each other member")
        {
            name, hosts, witness, memory, fence, watchdog, address, user, password, plugs, config, noVms, hook, dashboard, sleep,
            fences, notify, server, clearMmp, secrets, adopt, key, yes, json,
        };
        command.Validators.Add(result =>
        {
            bool Has(Option option) => result.GetResult(option) is { Implicit: false };
            if (Has(key) && !Has(adopt)) result.AddError("--ca-key needs --adopt");
            if (Has(json) && Has(adopt)) result.AddError("--json cannot be used with --adopt");
            Option[] generated = [name, memory, fence, watchdog, address, user, plugs, noVms, fences, notify, server, clearMmp];
            if (Has(config) && generated.FirstOrDefault(Has) is { } ignored)
                result.AddError($"{ignored.Name} cannot be used with --config");
        });
        Act(command, (call, machine, parsed) => parsed.GetValue(adopt)
            ? new AdoptCommand(call, machine).RunAsync(parsed.GetValue(key), parsed.GetValue(yes))
            : ReportAsync(call, parsed.GetValue(json), inner => new InitCommand(inner, new(inner)).RunAsync(new InitOptions
            {
                Name = parsed.GetValue(name),
                Hosts = parsed.GetValue(hosts) ?? [],
                Witness = parsed.GetValue(witness),
                Memory = parsed.GetValue(memory),
                Fence = parsed.GetValue(fence),
                Watchdog = parsed.GetValue(watchdog),
                FenceAddress = parsed.GetValue(address),
                FenceUser = parsed.GetValue(user),
                PasswordFile = parsed.GetValue(password),
                Plugs = parsed.GetValue(plugs) ?? [],
                Config = parsed.GetValue(config),
                NoVms = parsed.GetValue(noVms),
                Hook = parsed.GetValue(hook),
                Dashboard = parsed.GetValue(dashboard),
                DisableSleep = parsed.GetValue(sleep),
                WitnessFences = parsed.GetValue(fences),
                Notify = parsed.GetValue(notify),
                MailServer = parsed.GetValue(server),
                ClearMmp = parsed.GetValue(clearMmp),
                SecretFiles = parsed.GetValue(secrets) ?? [],
                Json = parsed.GetValue(json),
                Yes = parsed.GetValue(yes),
            })));
        return command;
    }

    public Command Join()
    {
        var token = new Argument<string?>("TOKEN")
        {
            Description = "As actorha init or actorha member add has printed it",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var file = FileArguments.Option("--token-file", "FILE", "Read the token from this file; - is standard input");
        var sleep = Text("--disable-sleep", "ANSWER", "Mask systemd's sleep targets on this host: yes or no (default: as chosen at init)");
        var addVms = Text("--add-vms", "ANSWER", "Add this host's running libvirt domains: yes, or no (default without a terminal)");
        var json = Json();
        var command = new Command("join", "Make this machine a member of a cluster") { token, file, sleep, addVms, json };
        command.Validators.Add(result =>
        {
            var hasToken = result.GetResult(token) is { Tokens.Count: > 0 };
            var hasFile = result.GetResult(file) is not null;
            if (hasToken == hasFile) result.AddError("give either TOKEN or --token-file FILE");
        });
        Act(command, (call, _, parsed) => ReportAsync(call, parsed.GetValue(json), inner =>
        {
            var answers = new InitAnswers(inner.Terminal, asks: false);
            bool? AnswerOf(Option<string?> option) =>
                parsed.GetValue(option) is { } given ? answers.YesOrNo(given, option.Name, "", usual: false) : null;
            var join = new JoinCommand(inner, new(inner)) { DisablesSleep = AnswerOf(sleep), AddsVms = AnswerOf(addVms) };
            return join.RunAsync(parsed.GetValue(token) ?? ImportFile.Read(FileArguments.PathOf(parsed.GetValue(file)!)).ReadText());
        }));
        return command;
    }

    public Command Member()
    {
        var name = new Argument<string>("NAME") { Description = "Member name" };
        var address = new Argument<string?>("ADDRESS") { Description = "Its address, if that is new", Arity = ArgumentArity.ZeroOrOne };
        var json = new Option<bool>("--json") { Description = "Print JSON" };
        var witness = new Option<bool>("--witness") { Description = "The new member is a witness" };
        var memory = Text("--memory", "SIZE", "Memory for VMs on a new host");
        var plug = Text("--plug", "PLUG", "A new host's plug of the cluster's fence device");
        var yes = Yes();
        var force = new Option<bool>("--force") { Description = "Take this machine out although the cluster has no majority" };
        var othersOff = new Option<bool>("--others-are-off")
        {
            Description = "With --force: confirm that all other hosts are disconnected from power, so that autostart comes back",
        };
        var list = new Command("list", "Show the members, their votes and their versions") { json };
        var add =
            new Command("add", "Add a member, or issue a new token for one that has not joined") { name, address, witness, memory, plug };
        var replace = new Command("replace", "Let a new machine join in place of one that is gone") { name, address, yes };
        var remove = new Command("remove", "Take a member out of the cluster; run it on that member if it is running")
        {
            name, force, othersOff, yes,
        };
        remove.Validators.Add(result =>
        {
            if (result.GetValue(othersOff) && !result.GetValue(force)) result.AddError("--others-are-off needs --force");
        });
        var uninstall = new Command("can-uninstall", "Run by the package before it is removed") { Hidden = true };
        Act(list, (call, machine, parsed) => MemberListCommand.RunAsync(call, machine, parsed.GetValue(json)));
        Act(add, (call, machine, parsed) => new MemberChanges(call, machine).AddAsync(
            NameIn(parsed),
            parsed.GetValue(address),
            new NewMember(parsed.GetValue(witness), parsed.GetValue(memory), parsed.GetValue(plug))));
        Act(replace, (call, machine, parsed) =>
            new MemberChanges(call, machine).ReplaceAsync(NameIn(parsed), parsed.GetValue(address), parsed.GetValue(yes)));
        Act(remove, (call, machine, parsed) => parsed.GetValue(force)
            ? new Recovery.ForcedMemberRemoval(call, machine, parsed.GetValue(othersOff)).RunAsync(NameIn(parsed), parsed.GetValue(yes))
            : new MemberChanges(call, machine).RemoveAsync(NameIn(parsed), parsed.GetValue(yes)));
        Act(uninstall, (call, machine, _) => Task.FromResult(new MemberChanges(call, machine).CanUninstall()));
        return new("member", "List, add, replace or remove members") { list, add, replace, remove, uninstall };

        string NameIn(ParseResult parsed) => parsed.GetRequiredValue(name).ToLowerInvariant();
    }

    public Command Recover()
    {
        var command = new Command("recover", "Go on with this host alone after all other members are lost, and start the guests");
        Act(command, (call, machine, _) => new Recovery.RecoverCommand(call, machine).RunAsync());
        return command;
    }

    public Command Secrets()
    {
        var name = new Argument<string>("NAME") { Description = "The fence device, or a name in member.secrets" };
        var yes = Yes();
        var rotate = new Command("rotate", "Replace the CA and the heartbeat key; only hosts get the new CA's key") { yes };
        var set = new Command("set", "Change a fence password; it is asked, or read from standard input") { name };
        Act(rotate, (call, machine, parsed) => new SecretCommands(call, machine).RotateAsync(parsed.GetValue(yes)));
        Act(set, (call, machine, parsed) => new SecretCommands(call, machine).SetAsync(parsed.GetRequiredValue(name).ToLowerInvariant()));
        return new("secrets", "Replace secrets on all members; run it on a host") { rotate, set };
    }

    public Command Watchdog()
    {
        var driver = Text("--driver", "MODULE", "Its kernel module (default: the loaded one, or the chipset's)");
        var yes = Yes();
        var setup = new Command("setup", "Load the hardware watchdog's driver, and free the device from Proxmox VE") { driver, yes };
        var release = new Command("release", "Undo the setup, and give the watchdog back to Proxmox VE") { yes };
        Act(setup, (call, machine, parsed) =>
            Task.FromResult(new WatchdogCommands(call, machine).SetUp(parsed.GetValue(driver), parsed.GetValue(yes))));
        Act(release, (call, machine, parsed) => new WatchdogCommands(call, machine).ReleaseAsync(parsed.GetValue(yes)));
        return new("watchdog", "Prepare this host's watchdog; exits with code 4 if a reboot is needed") { setup, release };
    }

    private static Option<string?> Text(string name, string form, string description) =>
        new(name) { Description = description, HelpName = form };

    private static Option<string[]> Texts(string name, string form, string description) =>
        new(name) { Description = description, HelpName = form };

    private static Option<bool> Yes() => new("--yes") { Description = "Do not ask; use defaults for what is not given" };

    private static Option<bool> Json() => new("--json") { Description = "Print the result as JSON, and all messages to standard error" };

    /// <summary>Runs <c>init</c> or <c>join</c>, and prints its result.</summary>
    private static async Task<int> ReportAsync(CommandContext call, bool json, Func<CommandContext, Task<SetupResult?>> run)
    {
        var terminal = call.Terminal;
        var result = await run(json ? call with { Terminal = terminal with { Out = terminal.Error } } : call);
        if (result is null) return ExitCodes.Bad;
        if (json) await terminal.Out.WriteLineAsync(JsonSerializer.Serialize(result, SetupJson.Default.SetupResult));
        else if (!result.Changed) await terminal.Out.WriteLineAsync("Nothing was changed.");
        return ExitCodes.Ok;
    }

    private void Act(Command command, Func<CommandContext, SetupMachine, ParseResult, Task<int>> run) =>
        act(command, async (call, parsed) =>
    {
        int Fail(int code, IEnumerable<string> lines)
        {
            foreach (var line in lines) call.Terminal.Error.WriteLine($"actorha: {Terminal.Plain(line)}");
            return code;
        }

        // The cancellation callback prints the message, because a step that waits for another program may never return. A step may also
        // return before the callback runs, so Lazy ensures that the message is printed exactly once.
        var interrupted = new Lazy<int>(() => Fail(ExitCodes.NoAnswer, ["interrupted: run the same command again to continue"]));
        using var atOnce = call.Cancel.Register(() => _ = interrupted.Value);
        try
        {
            return await run(call, new SetupMachine(call), parsed);
        }
        catch (Exception) when (call.Cancel.IsCancellationRequested)
        {
            return interrupted.Value;
        }
        catch (Exception e) when (e is SetupException or IOException or UnauthorizedAccessException)
        {
            return Fail(ExitCodes.Refused, e.Message.Split('\n'));
        }
        catch (HoconException e)
        {
            return Fail(ExitCodes.Bad, ConfigErrorList.Once(e.Errors).Select(error => $"{error}"));
        }
    });
}
