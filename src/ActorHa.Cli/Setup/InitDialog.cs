using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;
using ActorHa.Setup;
using ActorHa.Setup.Checks;

namespace ActorHa.Cli.Setup;

/// <summary>All that was chosen for a new cluster.</summary>
/// <param name="Plan">The cluster's configuration and members.</param>
/// <param name="Self">This machine.</param>
/// <param name="InstallsHook">The agents install Proxmox VE's hook.</param>
/// <param name="HasDashboard">The members serve the dashboard.</param>
/// <param name="DisablesSleep">The hosts mask systemd's sleep targets.</param>
internal sealed record InitChoices(InitPlan Plan, MemberAddress Self, bool InstallsHook, bool HasDashboard, bool DisablesSleep)
{
    /// <summary>The fence devices' passwords, by their names in <c>member.secrets</c>.</summary>
    public Dictionary<string, string> Passwords { get; init; } = [];

    /// <summary>The fence devices that did not answer.</summary>
    public IReadOnlyList<FindingDto> DeviceFaults { get; init; } = [];

    public bool IsWitness => Plan.Config.Witnesses.Contains(new(Self.Name));
}

/// <summary>The questions and checks of <c>actorha init</c>. What has a good default is shown in the plan, and asked on request.</summary>
internal sealed class InitDialog(Terminal terminal, InitOptions options, InitAnswers answers)
{
    private const int MinSnmpPassword = 8;

    private readonly SetupFiles _files = new(terminal.Host);
    private string? _typed;

    /// <summary>Returns the reasons why this machine cannot become the chosen member.</summary>
    public required Func<InitChoices, IEnumerable<string>> Obstacles { get; init; }

    /// <summary>Tries the fence devices, as <see cref="FenceDeviceTrial"/> does.</summary>
    public required Func<ClusterConfig, MemberName, Dictionary<string, Secret>, Task<IReadOnlyList<FindingDto>>> TryDevices { get; init; }

    /// <summary>Null if the person has not confirmed. It changes nothing.</summary>
    /// <exception cref="BadRequestException">A value is missing or wrong.</exception>
    /// <exception cref="SetupException">There are obstacles.</exception>
    public async Task<InitChoices?> RunAsync()
    {
        while (true)
        {
            var choices = Ask();
            var passwords = Passwords(choices.Plan.Config);
            SetupMachine.Refuse(Obstacles(choices));
            choices = choices with { Passwords = passwords, DeviceFaults = await TryPasswordsAsync(choices, passwords) };
            Show(choices);
            Say(InitPlanText.ObserveMode);
            if (options.Yes) return choices;
            if (!answers.Asks) return terminal.Confirm("Set it up in observe mode?") ? choices : null;
            terminal.Out.Write("Set it up in observe mode? [y/N, or c to change something] ");
            terminal.Out.Flush();
            var answer = terminal.In.ReadLine()?.Trim().ToLowerInvariant();
            if (answer is "y" or "yes") return choices;
            if (answer is not ("c" or "change")) break;
            answers.AsksAll = true;
        }

        await terminal.Error.WriteLineAsync("actorha: not confirmed, nothing was done");
        return null;
    }

    private InitChoices Ask()
    {
        var plan = InitPlan.Make(terminal.Host, options, answers);
        var self = plan.Members.FirstOrDefault(m => answers.Network.IsOwn(m.Address)) ?? plan.Members[0];
        const string offer = "Install the hook when observe mode ends, so that Proxmox VE asks the cluster before it starts a VM";
        var isProxmox = Directory.Exists(terminal.Host.At("/etc/pve/nodes"));
        var hook = !isProxmox || answers.AssumeYesOrNo(options.Hook, "--hook", offer, usual: true);
        var serve = $"Serve a read-only dashboard on each member, with TLS and a password, on port {DashboardSettings.UsualPort}";
        var dashboard = answers.AssumeYesOrNo(options.Dashboard, "--dashboard", serve, usual: answers.Asks);
        const string disable = "Disable sleep on the hosts, which cannot be fenced while they can sleep";
        return new(plan, self, hook, dashboard, answers.AssumeYesOrNo(options.DisableSleep, "--disable-sleep", disable, answers.Asks));
    }

    private void Show(InitChoices choices)
    {
        var (config, members) = (choices.Plan.Config, choices.Plan.Members);
        foreach (var line in InitPlanText.Lines(terminal.Host, choices)) Say(line);
        var machine = new CheckedMachine(terminal.Host, new(choices.Self.Name), config)
        {
            Address = choices.Self.Address,
            DashboardPort = choices.HasDashboard ? DashboardSettings.UsualPort : null,
            Peers = [.. members.Where(member => member != choices.Self)],
        };
        var findings = MachineChecks.OfSetup(machine).Where(finding => !IsFixedByPlan(finding));
        RemainingSetupSteps.Print(terminal, "Problems on this machine:", findings.Concat(choices.DeviceFaults));

        bool IsFixedByPlan(FindingDto finding) => choices.DisablesSleep && finding.Check == FenceChecks.SleepName;
    }

    /// <summary>A person may correct a password for as long as its device fails.</summary>
    private async Task<IReadOnlyList<FindingDto>> TryPasswordsAsync(InitChoices choices, Dictionary<string, string> passwords)
    {
        var config = choices.Plan.Config;
        while (true)
        {
            var faults = await TryDevices(config, new(choices.Self.Name), passwords.ToDictionary(p => p.Key, p => new Secret(p.Value)));
            var isChanged = false;
            foreach (var fault in answers.Asks ? faults : [])
            {
                Say($"{char.ToUpperInvariant(fault.Problem[0])}{fault.Problem[1..]}");
                foreach (var name in DeviceSecrets.Of(fault.Subject, config.Devices[fault.Subject]))
                {
                    if (answers.Password($"Another password ({name}), or nothing to go on", "") is not { Length: > 0 } again) continue;
                    Replace(name, Checked(name, again, config.Devices[fault.Subject]));
                    isChanged = true;
                }
            }

            if (!isChanged) return faults;
        }

        // This host's own device is not tried, and most likely has the same password as the others.
        void Replace(string name, string password)
        {
            var own = config.Hosts.GetValueOrDefault(new(choices.Self.Name))?.Fencing.SelectMany(level => level.Plugs) ?? [];
            var untried = options.Config is null ? own.SelectMany(plug => DeviceSecrets.Of(plug.Device, config.Devices[plug.Device])) : [];
            foreach (var same in untried.Where(other => passwords[other] == passwords[name]).ToList()) passwords[same] = password;
            passwords[name] = password;
            _typed = password;
        }
    }

    private Dictionary<string, string> Passwords(ClusterConfig cluster)
    {
        Dictionary<string, string> passwords = [];
        var named = NamedFiles(cluster);
        foreach (var (device, config) in cluster.Devices)
        {
            foreach (var name in DeviceSecrets.Of(device, config))
            {
                var kept = _files.PasswordFile(name);
                // The password that is given is that of all devices, except further ones of a configuration that have their own file.
                var hasOwn = passwords.Count > 0 && options.Config is not null && File.Exists(kept);
                var file = named.GetValueOrDefault(name) ?? (options.PasswordFile is { } given && !hasOwn ? given : kept);
                var option = named.ContainsKey(name) ? "--secret-file" : "--fence-password-file";
                if (file != kept && !File.Exists(file)) throw new BadRequestException($"{option}: there is no file {file}");
                passwords[name] = Checked(name, File.Exists(file) ? File.ReadAllText(file).TrimEnd('\r', '\n') : Typed(name, kept), config);
            }
        }

        return passwords;
    }

    /// <summary>The files of <c>--secret-file</c>, by the names of their passwords.</summary>
    private Dictionary<string, string> NamedFiles(ClusterConfig cluster)
    {
        var names = cluster.Devices.SelectMany(device => DeviceSecrets.Of(device.Key, device.Value)).ToList();
        Dictionary<string, string> files = new(StringComparer.OrdinalIgnoreCase);
        foreach (var given in options.SecretFiles)
        {
            if (given.Split('=', 2) is not [var name, var file] || !names.Contains(name, files.Comparer))
                throw new BadRequestException($"--secret-file: expected NAME=FILE, with one of the names {string.Join(", ", names)}");
            files[name] = file;
        }

        return files;
    }

    /// <summary>Generated devices share one answer, unless the person has asked for all questions.</summary>
    private string Typed(string name, string file)
    {
        if (options.Config is not null) return answers.Password($"Password ({name})", file);
        if (_typed is null) return _typed = answers.Password("Password of the fence device", file);
        if (!answers.AsksAll) return _typed;
        return answers.Password($"Password ({name}), or nothing for the same as before", file) is { Length: > 0 } other ? other : _typed;
    }

    private static string Checked(string name, string password, DeviceConfig device)
    {
        var least = device.Driver == "modular-server" ? MinSnmpPassword : 1;
        return password.Length < least || password.Any(char.IsControl)
            ? throw new BadRequestException($"the password {name} must be one line of at least {least} characters")
            : password;
    }

    private void Say(string line) => terminal.Out.WriteLine(Terminal.Plain(line));
}
