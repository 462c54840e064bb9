using System.Security.Cryptography;
using ActorHa.Cli.Commands;
using ActorHa.Cli.Recovery;
using ActorHa.Configuration;
using ActorHa.Configuration.Proxmox;
using ActorHa.Ports.Api;
using ActorHa.Setup;
using ActorHa.Setup.Services;

namespace ActorHa.Cli.Setup;

/// <summary><c>actorha init</c>. Once the member's files are written, the same command continues with them.</summary>
internal sealed class InitCommand(CommandContext call, SetupMachine machine)
{
    private readonly SetupFiles _files = machine.Files;
    private IReadOnlyList<FindingDto>? _deviceFaults;
    private string? _dashboardPassword;
    private bool _hasApplied;

    /// <summary>Null if the operator does not confirm.</summary>
    public async Task<SetupResult?> RunAsync(InitOptions options)
    {
        using var held = machine.Lock();
        if (File.Exists(_files.Member)) Continue();
        else if (!await InstallAsync(options)) return null;
        var settings = machine.Settings();
        var wasRunning = machine.Services.IsActive(MemberServices.Etcd) && machine.Services.IsActive(MemberServices.Agent);
        var hasMasked = settings.Role == MemberRole.Host && RemainingSetupSteps.DisableSleep(call.Terminal, mayAsk: false);
        if (File.Exists(_files.Founding)) SetUpWatchdog(settings);
        using var etcd = EtcdAdmin.Of(settings);
        var members = await StartEtcdAsync(etcd, MemberAddress.AllOf(settings)[0]);
        machine.Print("Starting the agent.");
        await machine.StartAgentAsync();
        var config = await machine.RetryAsync("the configuration cannot be applied", ApplyAsync);
        await RestoreUsersAsync();
        await machine.EnableHookAsync(settings);
        File.Delete(_files.At(BackupGuestsFile.Name));
        var nfs = new NfsKeyStep(call.Terminal);
        var undone = nfs.CatchUp(settings, config, mayLogIn: IsAttended(options), again: "actorha init");
        var missing = MemberAddress.AllOf(settings).Where(m => members.All(voter => voter.IsLearner || voter.Name != m.Name)).ToList();
        var isChanged = !wasRunning || hasMasked || _hasApplied || nfs.HasInstalled || missing.Count > 0;
        var result = new SetupResult(settings.Cluster, settings.Name.Value, isChanged) { DashboardPassword = _dashboardPassword };
        if (missing.Count == 0)
        {
            machine.Print($"All members of {settings.Cluster} have joined: see actorha status.");
            RemainingSetupSteps.Print(call.Terminal, $"Left to do on {settings.Name}:", undone);
            return result;
        }

        machine.Print($"{settings.Cluster} is set up in observe mode, which touches no guest. Its configuration is {_files.Cluster}.");
        if (settings.Dashboard?.Url is { } url) machine.Print($"The dashboard is at {url}");
        List<IssuedToken> tokens = [];
        foreach (var member in missing)
            tokens.Add(await machine.IssueTokenAsync(settings, member, config.Witnesses.Contains(new(member.Name))));
        if (!options.Json) tokens.ForEach(PrintToken);
        call.Terminal.Out.WriteLine();
        machine.Print("Then run actorha doctor. When you are ready, actorha protect ends observe mode and protects the guests.");
        if (InitWatchdogQuestion.NextStep(config) is { } step) machine.Print(step);
        AdviseOnProxmox(missing.Find(member => config.Witnesses.Contains(new(member.Name))));
        await machine.PrintRemainingAsync(settings, config, _deviceFaults, undone);
        return result with { Tokens = tokens };
    }

    private bool IsAttended(InitOptions options) => call.Terminal.InputIsTerminal && !options.Yes;

    private void PrintToken(IssuedToken token)
    {
        machine.Print(token);
        // etcd joins a cluster of its own version, or of the one before. Debian 12 has 3.4, and Debian 13 has 3.5.
        if (token.IsWitness && machine.EtcdVersion() is { } etcd)
            machine.Print($"With the package, the witness needs Debian {(etcd.Minor < 5 ? "12 or 13" : "13")}.");
    }

    /// <summary>Only until the cluster is founded: a later init, for new tokens, must not undo <c>watchdog release</c>.</summary>
    private void SetUpWatchdog(MemberSettings settings)
    {
        if (ClusterConfigReader.Load(_files.Cluster).Config is { } config) WatchdogStep.Run(call.Terminal, config, settings.Name);
    }

    private void Continue()
    {
        var settings = machine.Settings();
        if (!File.Exists(_files.Cluster) || !File.Exists(_files.Peers) || !File.Exists(_files.AuthorityKey))
            throw new SetupException(
                $"this machine is already {settings.Name} of {settings.Cluster}: see actorha member --help, "
                + "or actorha init --adopt for an installation by hand");
        machine.Print($"Continuing with {settings.Cluster}, as it is in {_files.Cluster}.");
    }

    /// <summary>
    /// Asks all questions, runs the checks, and writes this member's files. Returns false if the operator does not confirm.
    /// </summary>
    private async Task<bool> InstallAsync(InitOptions options)
    {
        var saved = options.Config is { } file ? BackupGuestsFile.Beside(file) : null;
        var users = options.Config is null ? null : BackupFile.Read<DashboardUserCommand>(options.Config, BackupFile.Users);
        foreach (var line in BackupGuestsFile.Describe(saved ?? [])) machine.Print(line);
        var dialog = new InitDialog(call.Terminal, options, new InitAnswers(call.Terminal, IsAttended(options)))
        {
            Obstacles = chosen => machine.Obstacles(chosen.Self, chosen.IsWitness, chosen.HasDashboard),
            TryDevices = (config, self, secrets) => FenceDeviceTrial.RunAsync(call.Terminal.Host, config, self, secrets, call.Cancel),
        };
        if (await dialog.RunAsync() is not { Plan: var plan, Self: var self } choices) return false;
        var dashboard = choices.HasDashboard ? PasswordHash.NewPassword() : null;
        var now = call.Terminal.Clock.GetUtcNow();
        var setup = new MemberSetup(
            plan.Config.Name,
            self,
            choices.IsWitness,
            [.. plan.Members.Where(member => member != self)],
            Certificates.NewAuthority(plan.Config.Name, now, isHostsOnly: !choices.IsWitness),
            RandomNumberGenerator.GetHexString(64, lowercase: true),
            choices.Passwords)
        {
            InstallsHook = choices.InstallsHook,
            DisablesSleep = choices.DisablesSleep,
            DashboardPassword = dashboard is null ? null : $"{PasswordHash.Of(dashboard)}",
        };
        var text = ConfigVersionHeader.Without(plan.Text) + new NfsKeyStep(call.Terminal).SettingFor(plan, self);
        SetupFiles.WritePrivate(_files.Cluster, $"{ConfigVersionHeader.For(1, text)}\n{text}");
        if (saved is null) File.Delete(_files.At(BackupGuestsFile.Name));
        else SetupFiles.WritePrivate(_files.At(BackupGuestsFile.Name), BackupFile.Print(saved));
        if (users is null) File.Delete(_files.At(BackupFile.Users));
        else SetupFiles.WritePrivate(_files.At(BackupFile.Users), BackupFile.Print(users));
        SetupFiles.WritePublic(_files.Founding, "");
        _files.Install(setup, Certificates.NewMember(setup.Authority, self.Name, self.Address, now));
        _dashboardPassword = dashboard;
        if (dashboard is not null && !options.Json)
            machine.Print($"The dashboard's password is {dashboard}. Only its hash is kept, so note it now.");
        _deviceFaults = choices.DeviceFaults;
        return true;
    }

    private async Task<IReadOnlyList<EtcdMember>> StartEtcdAsync(EtcdAdmin etcd, MemberAddress self)
    {
        machine.Print("Starting etcd.");
        string[] alone = [$"{self.Name}={self.EtcdPeer}"];
        if (File.Exists(_files.Founding)) _files.WriteEtcd(self, alone, foundsCluster: true);
        machine.Services.Enable(MemberServices.Etcd);
        var members = await machine.RetryAsync($"etcd does not start ({machine.EtcdLog})", () => etcd.ListAsync(call.Cancel));
        if (!File.Exists(_files.Founding)) return members;
        _files.WriteEtcd(self, alone, foundsCluster: false);
        File.Delete(_files.Founding);
        return members;
    }

    private async Task<Core.ClusterConfig> ApplyAsync()
    {
        var current = await call.Agent.GetAsync<ConfigDto>(ApiContract.Config, call.Cancel);
        if (current.Number > 0) return ClusterConfigReader.Parse(current.Text).Whole();
        var read = ClusterConfigReader.Load(_files.Cluster);
        var config = read.Whole();
        var command = new ApplyConfigCommand(ConfigVersionHeader.Without(read.Text), 0, call.Terminal.Operator)
        {
            SavedGuests = BackupGuestsFile.Beside(_files.Cluster),
        };
        var result = await call.Agent.PostAsync(ApiContract.ConfigApply, command, call.Cancel);
        _hasApplied = true;
        return result.Accepted ? config : throw new SetupException(result.Because);
    }

    private async Task RestoreUsersAsync()
    {
        foreach (var user in BackupFile.Read<DashboardUserCommand>(_files.Cluster, BackupFile.Users) ?? [])
        {
            var command = user with { Operator = call.Terminal.Operator };
            var result = await call.Agent.PostAsync(ApiContract.DashboardUsers, command, call.Cancel);
            machine.Print($"The dashboard's user {user.Name} {(result.Accepted ? "is restored" : $"is not restored: {result.Because}")}.");
        }

        File.Delete(_files.At(BackupFile.Users));
    }

    private void AdviseOnProxmox(MemberAddress? witness)
    {
        if (!machine.IsProxmox) return;
        if (!machine.Settings().Proxmox.InstallsHook)
            machine.Print("Without the hook, Proxmox VE can start a VM that runs elsewhere. Install it on each host: actorha hook on");
        var corosync = call.Terminal.Host.At("/etc/pve/corosync.conf");
        if (witness is null || !File.Exists(corosync) || !new CorosyncFile(File.ReadAllText(corosync)).NeedsBothNodes) return;
        machine.Print("Proxmox VE loses its own quorum with one host. To give it a third vote on the witness:");
        machine.Print($"  on {witness.Name}: apt-get install corosync-qnetd");
        machine.Print("  on each host: apt-get install corosync-qdevice");
        machine.Print($"  on one host: pvecm qdevice setup {witness.Address}");
    }
}
