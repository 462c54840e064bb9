using System.Diagnostics;
using System.Security.Cryptography;
using ActorHa.Cli.Commands;
using ActorHa.Configuration;
using ActorHa.Ports.Api;
using ActorHa.Setup;
using ActorHa.Setup.Checks;
using ActorHa.Setup.Joining;
using ActorHa.Setup.Services;

namespace ActorHa.Cli.Setup;

/// <summary><c>actorha join</c>. Each step can be repeated, so the same command continues a join that was interrupted.</summary>
internal sealed class JoinCommand(CommandContext call, SetupMachine machine)
{
    private static readonly TimeSpan MaxClockDifference = TimeSpan.FromMinutes(5);

    /// <summary>etcd takes one learner at a time. One that does not start within this time was left by an interrupted join.</summary>
    private static readonly TimeSpan LearnerStartsWithin = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan ReportsWithin = TimeSpan.FromSeconds(20);

    private readonly SetupFiles _files = machine.Files;
    private (string Id, long Since) _otherLearner = ("", 0);

    /// <summary>The answer to the question about sleep; null = as chosen for the cluster, or ask.</summary>
    public bool? DisablesSleep { get; init; }

    /// <summary>Whether this host's running libvirt domains are added; null = ask.</summary>
    public bool? AddsVms { get; init; }

    public async Task<SetupResult?> RunAsync(string text)
    {
        // init issues no token for a member that has its vote, so a script has none with which to finish that join.
        var hasItsFiles = File.Exists(_files.Member) && File.Exists(_files.Joining) && !File.Exists(_files.Rejoining);
        var token = hasItsFiles && string.IsNullOrWhiteSpace(text) ? null : JoinToken.Parse(text);
        using var held = machine.Lock();
        var former = File.Exists(_files.Member) ? machine.Settings() : null;
        if (token is not null && (former is null || !Belongs(former, token))) await InstallAsync(new JoinClient(token), former);
        var settings = machine.Settings();
        if (!File.Exists(_files.Joining))
        {
            machine.Print($"This machine is already {settings.Name} of {settings.Cluster}.");
            return new(settings.Cluster, settings.Name.Value, Changed: await RetryNfsKeyAsync(settings));
        }

        if (settings.Role == MemberRole.Host) RemainingSetupSteps.DisableSleep(call.Terminal, mayAsk: true, DisablesSleep);
        WarnOfFirewall(settings);
        using var etcd = EtcdAdmin.Of(settings);
        var voters = await JoinEtcdAsync(etcd, MemberAddress.AllOf(settings)[0]);
        machine.Print("Starting the agent.");
        await machine.StartAgentAsync();
        var status = await machine.RetryAsync("the cluster has no configuration: finish actorha init", ConfiguredStatusAsync);
        var config = await machine.RetryAsync("the agent does not answer", ConfigAsync);
        var undone = config is null ? [] : InstallNfsKey(new(call.Terminal), settings, config);
        var hasNewWatchdog = config is not null && WatchdogStep.Run(call.Terminal, config, settings.Name);
        await WaitForReportsAsync(voters, hasNewWatchdog ? settings.Name.Value : null);
        await machine.EnableHookAsync(settings);
        File.Delete(_files.Joining);
        machine.Print($"{settings.Name} has joined {settings.Cluster}.");
        var issuer = MemberAddress.AllOf(settings).FirstOrDefault(member => member.Address.Equals(token?.Server))?.Name ?? "the others";
        if (settings.Dashboard?.Url is { } url) machine.Print($"Its dashboard is at {url} and has the same password as that of {issuer}.");
        if (settings.Role == MemberRole.Host) await Guests.JoinDomainOffer.MakeAsync(call, settings.Name.Value, AddsVms);
        var missing = status.Members.Select(m => m.Name).Except(voters.Select(m => m.Name)).ToList();
        if (missing.Count > 0) machine.Print($"Still to join: {string.Join(", ", missing)}.");
        else if (status.Observing)
            machine.Print(
                "All members have joined. The cluster only observes: run actorha doctor, and actorha protect when you are ready.");
        if (config is not null) await machine.PrintRemainingAsync(settings, config, null, undone);
        return new(settings.Cluster, settings.Name.Value, Changed: true);
    }

    private async Task<Core.ClusterConfig?> ConfigAsync() =>
        ClusterConfigReader.Parse((await call.Agent.GetAsync<ConfigDto>(ApiContract.Config, call.Cancel)).Text).Config;

    private IReadOnlyList<FindingDto> InstallNfsKey(NfsKeyStep step, MemberSettings settings, Core.ClusterConfig config) =>
        step.CatchUp(settings, config, mayLogIn: call.Terminal.InputIsTerminal, again: "the same actorha join");

    /// <summary>The only step that a finished join may have left for a person at a terminal.</summary>
    /// <returns>Whether the key was installed.</returns>
    private async Task<bool> RetryNfsKeyAsync(MemberSettings settings)
    {
        if (settings.Role != MemberRole.Host || !call.Terminal.InputIsTerminal) return false;
        if (await machine.StatusAsync() is not { ConfigNumber: > 0 } || await ConfigAsync() is not { } config) return false;
        var step = new NfsKeyStep(call.Terminal);
        RemainingSetupSteps.Print(call.Terminal, $"Left to do on {settings.Name}:", InstallNfsKey(step, settings, config));
        return step.HasInstalled;
    }

    /// <summary>Before etcd starts, which would wait for minutes behind a firewall. The configuration is not known yet.</summary>
    private void WarnOfFirewall(MemberSettings settings)
    {
        var findings = MachineChecks.OfSetup(CheckedMachine.Of(call.Terminal.Host, settings, Core.ClusterConfig.None));
        RemainingSetupSteps.Print(call.Terminal, "If the join does not go on, do this in another terminal:", findings);
    }

    /// <summary>
    /// The agents connect within seconds. Until then <c>actorha doctor</c>, the next command, would say that they have not.
    /// It would also miss a watchdog that has just been set up, until that host's agent has checked its machine again.
    /// </summary>
    private async Task WaitForReportsAsync(IReadOnlyList<EtcdMember> voters, string? withNewWatchdog)
    {
        for (var began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began) < ReportsWithin; await Task.Delay(500, call.Cancel))
        {
            var reports = (await MemberReportQuery.WithStatusAsync(call)).Site?.Members ?? [];
            var findings = reports.FirstOrDefault(member => member.Name == withNewWatchdog)?.Word?.Findings ?? [];
            if (findings.Any(finding => finding.Check == WatchdogChecks.Name)) continue;
            if (voters.All(voter => reports.Any(member => member.Name == voter.Name && member.Word?.Findings is not null))) return;
        }
    }

    private async Task<StatusDto> ConfiguredStatusAsync() =>
        await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel) is { ConfigNumber: > 0 } status
            ? status
            : throw new SetupException("none is in the journal");

    /// <summary>Runs all checks, and then writes this member's files.</summary>
    private async Task InstallAsync(JoinClient server, MemberSettings? former)
    {
        var offer = await server.AskAsync(call.Cancel);
        var now = call.Terminal.Clock.GetUtcNow();
        if (former is not null) await RetireAsync(former, offer);
        SetupMachine.Refuse([.. ClockObstacle(now, offer.Now), .. machine.Obstacles(offer.Member, offer.IsWitness, offer.HasDashboard)]);
        if (!File.Exists(_files.Joining)) SetupFiles.WritePrivate(_files.Joining, RandomNumberGenerator.GetHexString(64));
        var setup = await server.ClaimAsync(await File.ReadAllBytesAsync(_files.Joining, call.Cancel), call.Cancel);
        var own = setup.Own ?? Certificates.NewMember(setup.Authority, setup.Self.Name, setup.Self.Address, now);
        using var etcd = new EtcdAdmin(setup.Peers, setup.Authority.Certificate, own);
        var members = await machine.RetryAsync("the other members' etcd cannot be asked", () => etcd.ListAsync(call.Cancel));
        var version = await machine.RetryAsync("etcd does not say its version", () => etcd.VersionAsync(call.Cancel));
        SetupMachine.Refuse(MembershipChecks.WhyNotJoin(setup.Self, members, version, machine.EtcdVersion()!));
        machine.Print($"Joining {setup.Cluster} as {setup.Self.Name}.");
        _files.Install(setup, own);
        File.Delete(_files.Rejoining);
    }

    /// <summary>Whether this machine's files are those of the token's cluster as it is now.</summary>
    private bool Belongs(MemberSettings settings, JoinToken token)
    {
        if (File.Exists(_files.Rejoining) || settings.Etcd.Tls is not { } tls) return false;
        var hasSameAuthority = Certificates.Fingerprint(File.ReadAllText(tls.CaFile)).AsSpan().SequenceEqual(token.Fingerprint);
        return hasSameAuthority && (File.Exists(_files.Joining) || !MachineDeparture.IsExcluded(settings));
    }

    /// <summary>
    /// The machine was this member before the cluster replaced it. Its hook stays in place throughout, and refuses every managed guest
    /// while no agent answers.
    /// </summary>
    private async Task RetireAsync(MemberSettings former, JoinOffer offer)
    {
        var isSameMember = offer.Cluster == former.Cluster && offer.Member.Name == former.Name.Value && _files.AreUsedBy(former);
        if (!isSameMember || await IsInServiceAsync(former))
            throw new SetupException(
                $"this machine is {former.Name} of another cluster, {former.Cluster}: first run actorha member remove {former.Name}");
        var departure = new MachineDeparture(call, machine);
        await departure.CheckAsync();
        machine.Print($"{former.Cluster} has gone on without this machine. It keeps its hook, its own settings and its history.");
        SetupFiles.WritePublic(_files.Rejoining, "");
        departure.RetireJournal(former);
    }

    /// <summary>
    /// Another cluster may have the same names. Lost members that have a majority of their own soon notice their exclusion.
    /// </summary>
    private async Task<bool> IsInServiceAsync(MemberSettings former)
    {
        for (var began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began) < ReportsWithin; await Task.Delay(500, call.Cancel))
            if (MachineDeparture.IsExcluded(former) || await machine.StatusAsync() is not { Quorate: true }) return false;
        return true;
    }

    internal static IEnumerable<string> ClockObstacle(DateTimeOffset own, DateTimeOffset cluster)
    {
        if ((own - cluster).Duration() <= MaxClockDifference) yield break;
        yield return $"this machine's clock says {own.UtcDateTime:yyyy-MM-dd HH:mm}Z, "
            + $"the cluster's {cluster.UtcDateTime:yyyy-MM-dd HH:mm}Z: correct the wrong one (timedatectl set-ntp true)";
    }

    /// <summary>Joins as a learner, which cannot cost the others their majority, and takes a vote when it has caught up.</summary>
    /// <returns>The voters.</returns>
    private async Task<IReadOnlyList<EtcdMember>> JoinEtcdAsync(EtcdAdmin etcd, MemberAddress self)
    {
        machine.Print("Starting etcd.");
        var isStarted = false;
        return await machine.RetryAsync<IReadOnlyList<EtcdMember>>($"etcd cannot join ({machine.EtcdLog})", async () =>
        {
            var members = await etcd.ListAsync(call.Cancel);
            var own = members.FirstOrDefault(m => m.PeerUrl == self.EtcdPeer);
            if (own is null)
            {
                isStarted = false;
                await AddAsync(etcd, self, members);
                throw new SetupException("it has only just been added");
            }

            if (!isStarted)
            {
                _files.WriteEtcd(self, members.Select(m => $"{(m == own ? self.Name : m.Name)}={m.PeerUrl}"), foundsCluster: false);
                machine.Services.Enable(MemberServices.Etcd);
                isStarted = true;
            }

            if (own is { IsLearner: false, Name.Length: > 0 }) return [.. members.Where(m => !m.IsLearner)];
            // A learner that has never answered counts as caught up while the log is short.
            if (own.Name.Length > 0) await etcd.PromoteAsync(own, call.Cancel);
            throw new SetupException($"it has not caught up: check that TCP port {MemberAddress.EtcdPeerPort} is open between the members");
        });
    }

    private async Task AddAsync(EtcdAdmin etcd, MemberAddress self, IReadOnlyList<EtcdMember> members)
    {
        if (members.FirstOrDefault(m => m.IsLearner) is { } other)
        {
            if (_otherLearner.Id != other.Id) _otherLearner = (other.Id, Stopwatch.GetTimestamp());
            // A learner has no vote, so its removal is harmless. Its own join adds it again.
            if (Stopwatch.GetElapsedTime(_otherLearner.Since) > LearnerStartsWithin) await etcd.RemoveAsync(other, call.Cancel);
            throw new SetupException($"another member is joining from {other.PeerUrl}");
        }

        // The directory did not exist when this join began: what it holds belongs to a learner that was removed.
        machine.Services.Halt(MemberServices.Etcd);
        if (Directory.Exists(_files.EtcdData)) Directory.Delete(_files.EtcdData, recursive: true);
        await etcd.AddLearnerAsync(self.EtcdPeer, call.Cancel);
    }
}
